// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"dtss/internal/offline"
)

// Forever is the timeout of a Receive that waits without a limit.
const Forever time.Duration = math.MaxInt64

// ErrTimedOut reports that a wait of a Durable handler has reached its timeout. Later runs get it too. It also matches
// context.DeadlineExceeded, but the end of Task.Timeout does not match ErrTimedOut.
var ErrTimedOut error = timedOut{}

type timedOut struct{}

func (timedOut) Error() string        { return "the wait has timed out" }
func (timedOut) Timeout() bool        { return true }
func (timedOut) Is(target error) bool { return target == context.DeadlineExceeded }

// A waitRequest has the fields of struct dtss_wait that differ between the waits of an attempt.
type waitRequest = offline.Wait

// Sleep suspends a Durable handler for d, which can be up to 100 years. It returns ErrSuspended at first, and nil in the run
// that follows the sleep. Sleeps are matched by their order; if you may add or remove one while jobs sleep, use SleepNamed.
//
// In any other handler, inside a step, or in another goroutine than the handler's, Sleep fails the task.
func Sleep(ctx context.Context, d time.Duration) error { return sleep(ctx, "#sleep", d) }

// SleepNamed is like Sleep, but is matched only with sleeps of the same name.
func SleepNamed(ctx context.Context, name string, d time.Duration) error {
	return sleep(ctx, "#sleep/"+shortName(name, namePartMax), d)
}

// SleepUntil is like Sleep, but ends at t. Only the t of the first run counts.
func SleepUntil(ctx context.Context, t time.Time) error { return Sleep(ctx, time.Until(t)) }

func sleep(ctx context.Context, prefix string, d time.Duration) error {
	a, run, err := beginWait(ctx, "Sleep")
	if err != nil {
		return err
	}
	if d == Forever {
		d-- // The limit applies.
	}
	_, err = a.await(ctx, run, waitRequest{Step: a.flow.nextName(prefix), Timeout: d})
	return err
}

// Receive returns the value of the job's oldest unread message with this name; see Jobs.Send. If there is none, it suspends
// the Durable handler until one arrives. After timeout, it returns ErrTimedOut. The timeout can be 0, up to 100 years, or Forever.
//
// If T cannot hold the value, the error is ErrCorrupt. If that fails the job, a retry skips the message unless T can hold it by
// then. As with arguments, an unknown field declines the task. To accept any JSON, use json.RawMessage.
//
// In any other handler, inside a step, or in another goroutine than the handler's, Receive fails the task.
func Receive[T any](ctx context.Context, name string, timeout time.Duration) (T, error) {
	var value, zero T
	a, run, err := beginWait(ctx, "Receive")
	if err != nil {
		return zero, err
	}
	if err := checkMessageName(name); err != nil {
		return zero, a.abandon(Fatal(err))
	}
	r, err := a.await(ctx, run, waitRequest{Step: a.flow.nextName(receivePrefix + name), MessageName: name, Timeout: timeout})
	if err != nil {
		return zero, err
	}
	if r.verdict == verdictTimedOut {
		return zero, fmt.Errorf("message %q: %w", name, ErrTimedOut)
	}
	isSkipped, err := a.decodeMessage(run, r, &value)
	if err != nil {
		return zero, err
	}
	if isSkipped {
		return Receive[T](ctx, name, timeout)
	}
	return value, nil
}

// beginWait checks that the caller can suspend its job, and returns the attempt and the context for requests. A misplaced
// wait halts the run, because a handler that ignores the error would continue too early.
func beginWait(ctx context.Context, call string) (a *Attempt, run context.Context, err error) {
	if a = Current(ctx); a == nil {
		return nil, nil, refuse(ErrState.Code, "%s needs the context of a durable handler", call)
	}
	caller := goroutine()
	run, end, err := a.begin(ctx, caller)
	if err != nil {
		return nil, nil, err
	}
	defer end() // It only matters for other goroutines, which are refused.
	problem := ""
	switch {
	case !a.isDurable():
		problem = "needs a durable handler; wrap the handler in dtss.Durable, or use Kind.Durable"
	case a.scope.isInStep(ctx, caller):
		problem = "cannot suspend the job inside a step; call it between steps"
	case !a.isHandlerGoroutine(caller):
		problem = "cannot suspend the job from another goroutine; wait in the handler's own goroutine, " +
			"and use dtss.Results to wait for several jobs"
	default:
		return a, run, nil
	}
	return nil, nil, a.halt(Fatal(refuse(ErrState.Code, "%s %s", call, problem)))
}

// await returns the record of a sleep or of a wait for a message, or suspends the job.
func (a *Attempt) await(ctx, run context.Context, w waitRequest) (*record, error) {
	r, err := a.recall(run, w.Step)
	if err != nil || r != nil {
		return r, a.abandon(err)
	}
	if r, err = a.decide(ctx, run, w); err != nil {
		return nil, err
	}
	return r, a.abandon(a.record(run, r))
}

// decide asks the scheduler about a wait that has no record. It returns the record to store, or suspends the job.
func (a *Attempt) decide(ctx, run context.Context, w waitRequest) (*record, error) {
	a.output.endReplay()
	activity := a.flow.currentActivity()
	var err error
	w.Timeout, err = timeoutWithin(ctx, w.Timeout)
	if err == nil {
		err = a.flush(run)
	}
	if err != nil {
		return nil, a.abandon(err)
	}
	w.HasTimeout, w.LastMessage = w.Timeout != Forever, a.book.lastMessageOf(w.MessageName)
	verdict, err := a.askWait(run, w)
	if err != nil && !isInterruption(run, err) {
		err = Fatal(err)
	}
	if err != nil {
		return nil, a.abandon(err)
	}
	if verdict.Kind == verdictSuspend {
		return nil, a.suspend(run, activity)
	}
	return &record{name: w.Step, kind: stepWait, verdict: verdict.Kind, value: verdict.Value, messageName: w.MessageName,
		messageNumber: verdict.MessageNumber}, nil
}

// timeoutWithin returns the timeout for a wait with this context. If the wait has none, it is the context's.
func timeoutWithin(ctx context.Context, timeout time.Duration) (time.Duration, error) {
	if errors.Is(ctx.Err(), context.Canceled) {
		return 0, ctx.Err()
	}
	if deadline, ok := ctx.Deadline(); ok && timeout == Forever {
		timeout = time.Until(deadline)
	} else if ok && time.Until(deadline) < timeout {
		return 0, refuse(ErrInvalid.Code, "the context ends before the wait of %v; pass a context without that deadline", timeout)
	}
	if timeout != Forever && timeout > waitMax*time.Millisecond {
		return 0, Fatal(refuse(ErrTooBig.Code, "the wait is %v, but the limit is 100 years", timeout))
	}
	if timeout < 0 {
		return 0, nil
	}
	return timeout, nil
}

func (a *Attempt) askWait(ctx context.Context, w waitRequest) (verdict offline.Verdict, err error) {
	if err := checkNUL("the name of the wait", w.Step); err != nil {
		return verdict, err
	}
	if a.offline != nil {
		return a.offline.Wait(w)
	}
	var r *reader
	err = a.watch(ctx, func() error {
		return persist(ctx, func() (err error) {
			r, err = a.jobs.ask(ctx, askWait, func(out *writer) { a.encodeWait(out, w) })
			return err
		})
	})
	if err != nil {
		return verdict, err
	}
	verdict.Kind, verdict.MessageNumber = r.u8(), r.u64()
	r.u64() // over_ns orders concurrent waits, which a job in Go cannot have.
	if verdict.Value = r.take(uint64(r.u32())); r.bad || verdict.Kind == 0 || verdict.Kind >= verdicts {
		return verdict, fail(ErrCorrupt.Code, "cannot read the scheduler's response to a wait")
	}
	return verdict, nil
}

func (a *Attempt) encodeWait(out *writer, w waitRequest) {
	out.u64(a.Task)
	out.u64(a.Fence)
	out.text(w.Step)
	out.given(w.MessageName)
	out.u64(w.LastMessage)
	if w.HasTimeout {
		out.u8(1)
		out.u64(ms(w.Timeout))
	} else {
		out.u8(0)
		out.u64(0)
	}
	out.u32(uint32(len(w.Jobs)))
	for _, id := range w.Jobs {
		out.u64(id)
	}
}

// isInterruption reports whether a request has failed for a reason that says nothing about the request itself.
func isInterruption(run context.Context, err error) bool {
	return run.Err() != nil || isOutage(err) || mayPass(err) || errors.Is(err, ErrFenced) || errors.Is(err, ErrClosed) ||
		errors.Is(err, ErrReplaced)
}
