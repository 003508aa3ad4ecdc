// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// A Decision is an error with which a handler decides what follows its attempt. Create one with Fatal, RetryAfter or
// Snooze. It also takes effect if the handler wraps it in another error.
type Decision struct {
	Kind  DecisionKind
	Delay time.Duration
	Err   error // the failure; may be nil
}

// A DecisionKind tells which function created a Decision.
type DecisionKind int

// The kinds of Decision.
const (
	DecideFatal DecisionKind = iota + 1
	DecideRetry
	DecideSnooze
)

// Fatal returns an error that fails the task without further attempts.
func Fatal(err error) error { return &Decision{Kind: DecideFatal, Err: err} }

// RetryAfter returns an error that fails the attempt. If the task has attempts left, the next one starts after delay instead
// of the usual backoff. The delay can be up to a year; a negative one counts as 0.
func RetryAfter(delay time.Duration, err error) error { return delayed(DecideRetry, delay, err) }

// Snooze returns an error that runs the task again after delay. The attempt does not count, and later backoffs do not grow
// because of it. A task can snooze 1,000,000 times. The delay can be up to a year; a negative one counts as 0.
func Snooze(delay time.Duration) error { return delayed(DecideSnooze, delay, nil) }

func delayed(kind DecisionKind, delay time.Duration, err error) error {
	if delay > durationMax*time.Millisecond {
		return fail(ErrTooBig.Code, "the delay of a retry or snooze is %v, but the limit is one year", delay)
	}
	if delay < 0 {
		delay = 0
	}
	return &Decision{kind, delay, err}
}

func (d *Decision) Error() string {
	switch {
	case d.Err != nil:
		return d.Err.Error()
	case d.Kind == DecideSnooze:
		return fmt.Sprintf("snoozed for %v", d.Delay)
	case d.Kind == DecideRetry:
		return fmt.Sprintf("retry after %v", d.Delay)
	}
	return "fatal error"
}

func (d *Decision) Unwrap() error { return d.Err }

// RetryOn returns middleware that makes every error fatal, unless errors.Is matches it with one of these. A Decision,
// ErrNoHandler and an outage of the scheduler are passed through, and so is any error after the handler's context is done.
func RetryOn(retryable ...error) Middleware {
	return func(next Handler) Handler {
		return func(ctx context.Context, a *Attempt) ([]byte, error) {
			result, err := next(ctx, a)
			if err == nil || decisionIn(err) != nil || errors.Is(err, ErrNoHandler) || isOutage(err) || ctx.Err() != nil {
				return result, err
			}
			for _, cause := range withCauses(err) {
				for _, target := range retryable {
					if errors.Is(cause, target) {
						return result, err
					}
				}
			}
			return result, Fatal(err)
		}
	}
}
