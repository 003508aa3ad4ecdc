// SPDX-License-Identifier: MIT

package dtss

import "time"

// An assignment that finds no free slot waits in worker.prefetched. The scheduler decides how many there are; see the man page
// dtss_scheduling(7). The callers of these functions hold the lock.

const prefetchPoll = 20 * time.Millisecond // between heartbeats, because the scheduler recalls attempts in response to them

// prefetchLong is the duration from which an attempt's end does not wait for other reports, because a crash would repeat its work.
const prefetchLong = 4 * time.Millisecond

// prefetchLimit returns how many attempts the worker offers to hold beyond its slots.
func (j *Jobs) prefetchLimit() int {
	switch n := j.options.Prefetch; {
	case n > 0:
		return n
	case n < 0:
		return 0
	}
	return prefetchDefault
}

// fill gives the free slots to the oldest prefetched attempts. It checks their time limits, because the process may have been
// suspended, and Work's context, because Work may not have noticed its end yet.
func (w *worker) fill(now time.Time) {
	for len(w.prefetched) > 0 {
		a := w.prefetched[0]
		if !now.Before(a.returnAt) || !now.Before(w.term(a)) || w.working.Err() != nil {
			w.recall()
		} else if len(w.active) < w.slots {
			w.dequeue(a)
			w.launch(a)
		} else {
			return
		}
	}
}

// recall returns all prefetched attempts, so that their tasks keep their order.
func (w *worker) recall() {
	for len(w.prefetched) > 0 {
		w.halt(w.prefetched[0], causeReleased)
	}
}

func (w *worker) dequeue(a *Attempt) {
	i := 0
	for w.prefetched[i] != a {
		i++
	}
	copy(w.prefetched[1:], w.prefetched[:i])
	w.prefetched[0] = nil
	w.prefetched, a.returnAt = w.prefetched[1:], time.Time{}
}

// returned is the outcome that does not use up the number of a prefetched attempt.
var returned = outcome{cause: causeReleased, circumstance: circumstancePrefetched, message: "the worker returned the task without starting it"}
