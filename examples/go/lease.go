// SPDX-License-Identifier: MIT

package dtss

import "time"

// Until when may an attempt run? This file is a port of lib/agent/lease.c, the worker's side of that rule. "Leases" in
// dtss_failure_model(7) shows why the worker's deadline always comes before the scheduler's. The caller holds the lock.

// A leaseDeadline is when the handler's context is cancelled, and when the handler must have returned.
type leaseDeadline struct {
	term, kill time.Time
}

// window returns the deadline of a grant. The last tenth of its length is a margin for clocks.
func (w *worker) window(start time.Time, length time.Duration) leaseDeadline {
	kill, term := length/10*9, length/2
	if kill-w.grace > term {
		term = kill - w.grace
	}
	return leaseDeadline{start.Add(term), start.Add(kill)}
}

func latest(x, y time.Time) time.Time {
	if x.After(y) {
		return x
	}
	return y
}

func earliest(x, y time.Time) time.Time {
	if x.Before(y) {
		return x
	}
	return y
}

// grantedDeadline returns the deadline that the scheduler is sure to wait for.
func (w *worker) grantedDeadline(a *Attempt) leaseDeadline {
	// The lease starts with the last acknowledged heartbeat, with the last proof that no scheduler was leading, or at the end
	// of a shutdown grace period.
	d := w.window(a.from, a.lease)
	if a.extended != 0 { // Only a response renews an extended lease.
		extended := w.window(a.extendedFrom, a.extended)
		d = leaseDeadline{latest(d.term, extended.term), latest(d.kill, extended.kill)}
	}
	if !w.stopBy.IsZero() { // The scheduler waits for one lease after the stop deadline or the last heartbeat.
		limit := w.window(latest(w.heardAt, w.stopBy), w.lease)
		d = leaseDeadline{earliest(d.term, limit.term), earliest(d.kill, limit.kill)}
	}
	return d
}

// term is when an attempt is told to stop unless its lease is renewed.
func (w *worker) term(a *Attempt) time.Time {
	return w.grantedDeadline(a).term
}

// renewLeaderless starts the lease at a time when no scheduler was leading, unless the task may have been reassigned before.
func (w *worker) renewLeaderless(a *Attempt, since time.Time) {
	if since.After(a.from) && time.Now().Before(w.grantedDeadline(a).kill) {
		a.from = since
	}
}

// learnTerms reads the extended leases in the response to a heartbeat that was sent at this time.
func (w *worker) learnTerms(r *reader, sent time.Time) {
	for n := r.u32(); n > 0 && !r.bad; n-- {
		a, length := w.held[r.u64()], time.Duration(r.u64())*time.Millisecond
		r.u64() // The scheduler does not change the time limit of a Go worker's attempt.
		if a != nil && !r.bad && length != 0 && !sent.Before(a.extendedFrom) {
			a.extendedFrom, a.extended = sent, length
		}
	}
}
