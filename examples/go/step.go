// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

const (
	scopedMark   = ' ' // follows the JSON value of a step that was stored under its full name
	repeatedStep = "step %q was already called in this attempt, and a name has only one stored result; " +
		"give each call its own name, for example by including its arguments"
	uncommittedTask = "step %q cannot be stored: it has submitted a task or a message in a transaction that is still open, " +
		"and a rollback would lose it; commit inside the step"
	// A task's error is cut off, so the problem follows the fix.
	unrecordedStep = "step %.40q has run, and a retry runs it again; %s: %v"
)

type attemptKey struct{}

// A step is one call of Step.
type step struct {
	retryPolicy
	attempt  *Attempt
	name     string          // as the handler has passed it
	full     string          // with the names of the enclosing steps
	recorded string          // the name of its record, which differs from full if an earlier call has failed
	run      context.Context // for requests; see Attempt.begin
	mayWait  bool            // It can suspend the job between tries.
}

// Step calls f, stores its result as JSON, and returns the result. If an earlier attempt of the task already stored a step
// with this name, Step returns the stored result without calling f. A result can have 2 MiB, and all of a task's 16 MiB.
//
// Each call needs its own name, unless the earlier call has failed without a StepFailed error, which is recorded under that
// name. A repeated name fails the task without further attempts, even if the handler ignores the error.
//
// A step that f calls is stored as "name/inner", so it differs from a step of the same name elsewhere. If f starts goroutines
// that call steps, use StepContext.
//
// In a Durable handler, or with the option WithRetries, the final error of f is returned as a *StepFailed.
//
// If ctx is done, Step fails instead of calling f. If the result of f cannot be stored, the error is Fatal.
//
// Pass the handler's context as ctx. With any other context, Step calls f and stores nothing.
func Step[T any](ctx context.Context, name string, f func() (T, error), options ...StepOption) (T, error) {
	return StepContext(ctx, name, func(context.Context) (T, error) { return f() }, options...)
}

// StepContext is like Step, but passes f a context that makes steps in other goroutines nested steps of this one.
func StepContext[T any](ctx context.Context, name string, f func(context.Context) (T, error), options ...StepOption) (T, error) {
	var value T
	a := Current(ctx)
	if a == nil && len(options) == 0 {
		return f(ctx)
	}
	if a == nil { // This attempt stores nothing, and only counts the tries.
		a = &Attempt{book: book{history: historyNone}}
	}
	caller := goroutine()
	run, end, err := a.begin(ctx, caller)
	if err != nil {
		return value, err
	}
	defer end()
	s := &step{attempt: a, name: name, run: run}
	if err := s.configure(options); err != nil {
		return value, a.abandon(err)
	}
	full, leave := a.scope.enter(ctx, caller, name)
	defer leave()
	if !a.scope.claim(full) {
		return value, a.abandon(a.scope.refuse(Fatal(fail(ErrState.Code, repeatedStep, full))))
	}
	s.full, s.recorded, s.mayWait = full, a.scope.recordName(full), full == name && a.isHandlerGoroutine(caller)
	completed := false
	defer func() { // f may panic.
		if !completed {
			a.scope.release(full)
		}
	}()
	value, err = runStep(ctx, s, f)
	completed = err == nil
	return value, err
}

// configure checks the step's name, and applies its options.
func (s *step) configure(options []StepOption) error {
	if s.name == "" || len(s.name) > stepNameMax || strings.Contains(s.name, "\x00") {
		return fail(ErrInvalid.Code, "step %q: expected a name of 1 to %d bytes", s.name, stepNameMax)
	}
	isDurable := s.attempt.isDurable()
	if isDurable && strings.HasPrefix(s.name, reservedPrefix) {
		return fail(ErrInvalid.Code, "step %q: a durable handler's step names cannot start with %q", s.name, reservedPrefix)
	}
	for _, option := range options {
		option(&s.retryPolicy)
	}
	err := s.retryPolicy.check(s.name)
	s.recordsError = s.recordsError || isDurable
	return err
}

// runStep returns the stored result of a step, or calls f and stores its result.
func runStep[T any](ctx context.Context, s *step, f func(context.Context) (T, error)) (T, error) {
	var value, zero T
	a := s.attempt
	done, err := s.resume()
	switch {
	case err != nil:
		return zero, a.abandon(err)
	case done != nil && done.kind == stepError:
		return zero, s.failed(done, nil)
	case done != nil:
		if err := a.decodeStep(done.value, &value); err != nil {
			return zero, a.abandon(declineIf(err, refuse(ErrCorrupt.Code, "step %q: %v", s.full, err)))
		}
		return value, nil
	}
	a.output.endReplay()
	err = s.try(ctx, func() (err error) {
		value, err = f(context.WithValue(ctx, stepKey{}, s.full))
		return err
	})
	tx, usedTx := a.scope.txs.LoadAndDelete(s.full)
	if err != nil && s.recordsError {
		return zero, err // A replay would have no value either.
	}
	if err != nil {
		return value, err
	}
	// A finished transaction fails the query without reaching the database.
	if usedTx && tx.(rowQuery)(s.run, "SELECT 1", nil, new(int)) == nil {
		return value, a.abandon(Fatal(fail(ErrState.Code, uncommittedTask, s.full)))
	}
	text, err := encodeStep(value)
	if err != nil {
		return value, a.abandon(unrecorded(ErrInvalid, s.full, "return a value that JSON preserves", err.Error()))
	}
	return value, a.abandon(s.store(text))
}

func (s *step) store(text []byte) error {
	if len(text) > stepMax {
		return unrecorded(ErrTooBig, s.full, "return less, such as an ID",
			fmt.Sprintf("the result is %d bytes, but the limit is %d", len(text), stepMax))
	}
	if len(text) < smallStepMax {
		text = append(text, scopedMark)
	}
	return s.attempt.record(s.run, &record{name: s.recorded, value: text})
}

// unrecorded returns the error for a step that has done its work. It is fatal, because a retry would repeat that work.
func unrecorded(kind *Error, name, fix, problem string) error {
	return Fatal(fail(kind.Code, unrecordedStep, name, fix, problem))
}

// resume returns the record of a step, or nil.
//
// data 0.2: a nested step was stored under its own name alone. Such a value goes to the first step that asks for it, and is
// stored again under that step's full name.
func (s *step) resume() (*record, error) {
	a := s.attempt
	done, err := a.recall(s.run, s.recorded)
	if err != nil || s.full == s.name {
		return done, err
	}
	old, err := a.recall(s.run, s.name)
	if err != nil || !isUnscoped(old) || !a.scope.claim(s.name) || done != nil {
		return done, err
	}
	return old, a.record(s.run, &record{name: s.recorded, value: old.value})
}

func isUnscoped(r *record) bool {
	return r != nil && r.kind == stepValue && len(r.value) > 0 && len(r.value) < smallStepMax &&
		r.value[len(r.value)-1] != scopedMark
}

// try calls the step's function until it succeeds or has no tries left.
func (s *step) try(ctx context.Context, call func() error) error {
	a := s.attempt
	tries, err := s.resumeTries()
	for err == nil {
		failure := ctx.Err() // The work is no longer wanted.
		if failure == nil {
			if err = a.flush(s.run); err != nil {
				break
			}
			failure = call()
		}
		if failure == nil || !s.recordsError {
			return failure
		}
		a.book.forgetNested(s.full)
		if s.isSignal(failure) {
			return a.abandon(failure)
		}
		decision := decisionIn(failure)
		if tries++; tries > s.retries || ctx.Err() != nil || (decision != nil && decision.Kind == DecideFatal) {
			final := errorRecord(s.recorded, stepError, failure)
			a.book.postpone(final)
			return s.failed(final, failure)
		}
		a.scope.releaseNested(s.full)
		if err = a.record(s.run, errorRecord(s.tryName(tryPrefix, tries), stepFailedTry, failure)); err == nil {
			err = s.pause(ctx, tries, decision)
		}
	}
	return a.abandon(err)
}

// isSignal reports whether an error of the step's function is meant for the worker, and so is not a failed try.
func (s *step) isSignal(err error) bool {
	decision := decisionIn(err)
	return s.run.Err() != nil || s.attempt.halted() != nil || isOutage(err) || errors.Is(err, ErrNoHandler) ||
		(decision != nil && decision.Kind == DecideSnooze)
}

// resumeTries returns the number of failed tries in earlier runs, and finishes the backoff after the last one.
func (s *step) resumeTries() (tries int, err error) {
	for ; tries < s.retries; tries++ {
		failed, err := s.attempt.recall(s.run, s.tryName(tryPrefix, tries+1))
		if err != nil {
			return 0, err
		}
		if failed == nil {
			break
		}
	}
	if tries > 0 && s.mayWait {
		err = s.pause(s.run, tries, nil)
	}
	return tries, err
}

func (s *step) tryName(prefix string, try int) string {
	return prefix + shortName(s.recorded, namePartMax) + "#" + strconv.Itoa(try)
}

// failed returns the error for the record of a step's final error. cause is nil in a replay.
func (s *step) failed(r *record, cause error) error {
	s.attempt.scope.countFailure(s.full)
	return &StepFailed{Step: s.full, Type: r.errorType, Message: string(r.value), cause: cause}
}
