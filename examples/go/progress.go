// SPDX-License-Identifier: MIT

package dtss

import (
	"fmt"
	"time"
)

// Progress tells how far a running attempt is.
type Progress struct {
	Done    uint64
	Total   uint64 // 0 if unknown
	Message string
}

// Progress reports how far the attempt is. "dtss ls", "dtss show" and the web UI display it until the attempt ends. A total
// of 0 means unknown. The message is cut to 255 bytes.
//
// Progress never waits and causes no commit, so you can call it in a tight loop. On a nil Attempt, which Current returns
// outside a handler, or on one that you have built yourself, it only checks its arguments.
func (a *Attempt) Progress(done, total int, message string) error {
	if done < 0 || total < 0 || (total > 0 && done > total) || uint64(done|total) > progressMax {
		return fail(ErrInvalid.Code, "Progress: done is %d and total is %d, but 0 <= done <= total must hold; "+
			"if the total is unknown, pass 0", done, total)
	}
	if a == nil || (a.jobs == nil && a.offline == nil) || a.halted() != nil {
		return nil
	}
	if a.offline != nil {
		a.offline.Progress(uint64(done), uint64(total), cut(message))
		return nil
	}
	a.jobs.mu.Lock()
	defer a.jobs.mu.Unlock()
	a.progress = Progress{uint64(done), uint64(total), cut(message)}
	if a.progressEvery != progressGap*time.Millisecond {
		a.progressEvery = progressGap * time.Millisecond
		a.worker.wake()
	}
	return nil
}

// sendProgress sends the latest progress if it is due, and returns when to call it again, at the latest at next. It repeats
// unchanged progress, because a scheduler forgets progress when it restarts. The caller holds the lock.
func (a *Attempt) sendProgress(now, next time.Time) time.Time {
	if a.progressEvery == 0 || a.state == ended {
		return next
	}
	if now.Sub(a.progressSent) >= a.progressEvery {
		text := fmt.Sprintf("%d %d %s", a.progress.Done, a.progress.Total, a.progress.Message)
		a.jobs.token++ // Nobody waits for this token, so the response is dropped.
		a.jobs.send(a.jobs.request(a.jobs.token, askLogAppend, a.chunk(streamProgress, 0, []byte(text))))
		a.progressSent, a.progressEvery = now, progressRepeat*time.Millisecond
	}
	if due := a.progressSent.Add(a.progressEvery); due.Before(next) {
		return due
	}
	return next
}
