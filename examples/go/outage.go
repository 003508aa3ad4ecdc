// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// An outage is an error that the scheduler or its store has caused. An attempt that fails with it uses no retry.
type outage struct{ error }

func (o outage) Unwrap() error { return o.error }

// isOutage reports whether err is marked as an outage, or wraps an error that is.
func isOutage(err error) bool {
	var e *Error
	return errors.As(err, &outage{}) || (errors.As(err, &e) && e.outage)
}

// classify marks such an error of a handler's request. An outage of another store is an ordinary failure of the task.
func (j *Jobs) classify(ctx context.Context, err error) error {
	if e, ok := err.(*Error); ok && mayPass(e) && Current(ctx) != nil {
		a := Current(ctx)
		e.outage = a.jobs != nil && a.jobs.path == j.path
	}
	return err
}

// persist repeats store while an outage keeps it from storing finished work. It gives up when ctx ends, or after a day.
func persist(ctx context.Context, store func() error) error {
	for until := time.Now().Add(outageMax * time.Millisecond); ; {
		err := store()
		if !isTemporary(err) {
			return err
		}
		if time.Now().After(until) {
			return errors.New(err.Error()) // The wait is over, so the attempt fails.
		}
		select {
		case <-time.After(againMax):
		case <-ctx.Done():
			return outage{err}
		}
	}
}

// stall is the duration from which a request for a step or an input has waited for an outage.
const stall = time.Second

// watch runs such a request, and notes whether an outage has used up part of the task's timeout. The deadline may end the
// request before it has taken that long, so its error counts too.
func (a *Attempt) watch(ctx context.Context, request func() error) error {
	began := time.Now()
	err := request()
	var absent *absence
	if deadline, ok := ctx.Deadline(); ok && began.Before(deadline) &&
		(time.Since(began) >= stall || isOutage(err) || (errors.As(err, &absent) && absent.away)) {
		atomic.StoreInt32(&a.stalled, 1)
	}
	return err
}
