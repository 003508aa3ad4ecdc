// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"fmt"
	"log"
)

// This file handles a scheduler that is older than this package. There are no fallbacks: schedulers are upgraded first.

// lastRelease is the oldest release of a scheduler to which a client connects.
const lastRelease = release - 1

// tooOld returns the message about a scheduler of this release. subject is "client", "request" or "worker".
// advice says why the scheduler was not replaced, or is "".
func tooOld(scheduler uint32, subject, advice string) string {
	if advice != "" {
		subject += " (" + advice + ")"
	}
	return fmt.Sprintf("the scheduler runs release 0.%d, which is too old for this %s; upgrade the scheduler first",
		scheduler, subject)
}

// checkRelease returns ErrVersion if the scheduler is too old for any request.
func (j *Jobs) checkRelease(g greeting) error {
	if g.release >= lastRelease {
		return nil
	}
	err := fail(ErrVersion.Code, "%s", j.path)
	err.text = tooOld(g.release, "client", "")
	return err
}

// explainVersion names the fix if an older scheduler has rejected a request that it cannot read.
func (j *Jobs) explainVersion(err error) error {
	var e *Error
	if !errors.As(err, &e) || e.Code != ErrVersion.Code || e.cell {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.greeting.release < release {
		e.text = tooOld(j.greeting.release, "request", j.replacement.advice)
	}
	return err
}

// awaitsUpgrade reports whether the worker must take no tasks, because its scheduler is older. Here and below the caller
// holds the lock.
func (w *worker) awaitsUpgrade() bool {
	return w.j.greeting.release < release
}

// reportOldScheduler logs once per connection why the worker takes no tasks.
func (w *worker) reportOldScheduler() {
	if g := w.j.greeting; w.awaitsUpgrade() && w.reportedSession != g.session {
		w.reportedSession = g.session
		log.Printf("dtss: %s", tooOld(g.release, "worker", w.j.replacement.advice))
	}
}
