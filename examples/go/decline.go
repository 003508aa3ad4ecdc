// SPDX-License-Identifier: MIT

package dtss

import (
	"log"
	"sync"
	"time"
)

const (
	declineQuiet    = time.Minute      // Declines are ordinary during a deploy, so the first ones are silent.
	declineForget   = 10 * time.Minute // If a task has not come back in this time, another worker has probably run it.
	declineTasksMax = 1000
)

// A declineLog remembers when a worker first declined each task because of its values. The zero value is ready for use.
type declineLog struct {
	mu     sync.Mutex
	since  map[uint64]time.Time
	warned map[string]bool
}

// note counts a decline. It warns once for each task name, when a task has been declined for declineQuiet.
func (l *declineLog) note(a *Attempt, reason string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.warned[a.Name] {
		return
	}
	if l.since == nil {
		l.since, l.warned = map[uint64]time.Time{}, map[string]bool{}
	}
	if since, isKnown := l.since[a.Task]; isKnown {
		if now.Sub(since) >= declineQuiet {
			l.warned[a.Name] = true
			log.Printf("dtss: warning: task %d (%s) has waited over a minute for a worker with other code: %s", a.Task, a.Name, reason)
		}
		return
	}
	for task, since := range l.since {
		if now.Sub(since) >= declineForget {
			delete(l.since, task)
		}
	}
	if len(l.since) < declineTasksMax {
		l.since[a.Task] = now
	}
}
