// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

const (
	stepRetriesMax  = 1000
	errorMessageMax = 4096 // A record keeps this many bytes of an error's message.
)

// StepFailed is the final error of a step in a Durable handler, or of a step with the option WithRetries.
//
// If the handler continues after it, the error is stored, and later runs get it without calling the step's function. They
// could not restore the original error, so StepFailed does not wrap it: errors.Is does not find it in any run. To branch on the
// kind of failure, return that kind as the step's result.
//
// If the handler returns the error instead, it is not stored, and a retry calls the function again. Fatal, RetryAfter and
// RetryOn then apply to the original error.
type StepFailed struct {
	Step    string // the step's name, after those of the enclosing steps
	Type    string // the type of the original error, such as "*url.Error"
	Message string // its message, cut to 4 KiB
	cause   error  // nil in a replay
}

func (e *StepFailed) Error() string { return fmt.Sprintf("step %q failed: %s", e.Step, e.Message) }

// withCauses returns err, followed by the original error of each StepFailed in it.
func withCauses(err error) (all []error) {
	for err != nil {
		all = append(all, err)
		var failed *StepFailed
		if !errors.As(err, &failed) || failed == nil {
			break
		}
		err = failed.cause
	}
	return all
}

// decisionIn returns the Decision that err or the original error of its step wraps, or nil.
func decisionIn(err error) *Decision {
	for _, cause := range withCauses(err) {
		var decision *Decision
		if errors.As(cause, &decision) {
			return decision
		}
	}
	return nil
}

// errorRecord returns a record with the type and the message of err.
func errorRecord(name string, kind uint8, err error) *record {
	message := err.Error()
	if len(message) > errorMessageMax {
		message = strings.ToValidUTF8(message[:errorMessageMax], "")
	}
	return &record{name: name, kind: kind, errorType: shortName(typeOf(err), stepNameMax), value: []byte(message)}
}

// typeOf returns the name of an error's type. It looks through fmt.Errorf and Decision, whose types say nothing.
func typeOf(err error) string {
	for {
		name, inner := fmt.Sprintf("%T", err), errors.Unwrap(err)
		if _, isDecision := err.(*Decision); inner == nil || !(isDecision || strings.HasPrefix(name, "*fmt.")) {
			return name
		}
		err = inner
	}
}

// A StepOption changes how Step and StepContext handle errors.
type StepOption func(*retryPolicy)

// WithRetries lets a step call its function up to n more times after an error. n can be 0 to 1,000. An error of Fatal ends
// the tries, and one of RetryAfter replaces the backoff.
//
// Between tries, a step that a Durable handler calls directly suspends the job. Any other step keeps its slot.
func WithRetries(n int) StepOption {
	return func(p *retryPolicy) { p.retries, p.recordsError = n, true }
}

// WithBackoff sets the delay before a step's first retry. The default is 1 second. The delay doubles after each try, up to
// 5 minutes or d, whichever is longer.
func WithBackoff(d time.Duration) StepOption {
	return func(p *retryPolicy) { p.backoff, p.hasBackoff = d, true }
}

type retryPolicy struct {
	retries      int
	backoff      time.Duration
	hasBackoff   bool
	recordsError bool // The final error becomes a StepFailed.
}

func (p *retryPolicy) check(step string) error {
	switch {
	case p.retries < 0 || p.retries > stepRetriesMax:
		return fail(ErrInvalid.Code, "step %q: WithRetries is %d, but must be 0 to %d", step, p.retries, stepRetriesMax)
	case p.backoff < 0 || p.backoff > durationMax*time.Millisecond:
		return fail(ErrInvalid.Code, "step %q: WithBackoff is %v, but must be between 0 and one year", step, p.backoff)
	case p.hasBackoff && !p.recordsError:
		return fail(ErrInvalid.Code, "step %q: WithBackoff needs WithRetries", step)
	}
	return nil
}

// delayAfter returns the backoff after this many failed tries.
func (p *retryPolicy) delayAfter(tries int) time.Duration {
	const limit = backoffMaxDefault * time.Millisecond
	delay := backoffDefault * time.Millisecond
	if p.hasBackoff {
		delay = p.backoff
	}
	for ; tries > 1 && delay < limit; tries-- {
		if delay *= 2; delay > limit {
			delay = limit
		}
	}
	return delay
}

// pause waits between two tries. It returns early, without an error, if ctx is done. decision may be nil.
func (s *step) pause(ctx context.Context, tries int, decision *Decision) error {
	delay := s.delayAfter(tries)
	if decision != nil {
		delay = decision.Delay
	}
	if s.mayWait {
		_, err := s.attempt.await(withoutDeadline{s.run}, s.run, waitRequest{Step: s.tryName(backoffPrefix, tries), Timeout: delay})
		return err
	}
	if s.attempt.offline != nil {
		return nil
	}
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-s.run.Done():
		return s.run.Err()
	}
	return nil
}
