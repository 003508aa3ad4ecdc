// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"time"
)

// A Rate limits how often tasks with the same key start; see the man page dtss_limits(7).
type Rate struct {
	Count  int // starts per Period
	Period time.Duration
	Burst  int // starts that may happen at once after a pause; the default is 1
}

// Debounce merges a burst of submissions with the same key into one run; see the man page dtss_limits(7).
type Debounce struct {
	Key     string
	Wait    time.Duration // time without a further submission before the task starts
	MaxWait time.Duration // longest delay after the first submission; the default is 10 times Wait
}

func (t *Task) checkLimits() error {
	for key, n := range t.Concurrency {
		if n < 1 {
			return fail(ErrInvalid.Code, "Concurrency[%q] is %d, but must be at least 1", key, n)
		}
	}
	for key, rate := range t.Rates {
		if rate.Count < 1 || rate.Period <= 0 || rate.Burst < 0 {
			return fail(ErrInvalid.Code, "Rates[%q] is %+v, but needs a positive Count and Period, "+
				"and a Burst that is not negative", key, rate)
		}
	}
	if d := t.Debounce; d != (Debounce{}) && (d.Key == "" || d.Wait <= 0 || d.MaxWait < 0) {
		return fail(ErrInvalid.Code, "Debounce is %+v, but needs a Key, a positive Wait, and a MaxWait that is not negative", d)
	}
	return nil
}

// checkWait fails if the calling handler holds a limit that the awaited task or one of its dependencies needs.
func (j *Jobs) checkWait(ctx context.Context, awaited uint64) error {
	a := Current(ctx)
	if a == nil || a.jobs == nil || a.jobs.path != j.path {
		return nil
	}
	r, err := j.ask(ctx, askWaitCheck, func(w *writer) {
		w.u64(awaited)
		w.u64(a.Task)
		w.u64(a.Fence)
	})
	if err != nil { // The wait itself reports errors.
		return nil
	}
	if conflict := r.text(); conflict != "" {
		return fail(ErrState.Code, "%s", conflict)
	}
	return nil
}
