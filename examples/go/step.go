// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"fmt"
	"sync"
)

const (
	stepFormat   = 1
	stepHeadSize = 3   // format, length of the value
	scopedMark   = ' ' // follows the JSON value of a step that was stored under its full name
	repeatedStep = "step %q was already called in this attempt, and a name has only one stored result; " +
		"give each call its own name, for example by including its arguments"
	uncommittedTask = "step %q cannot be stored: it has submitted a task in a transaction that is still open, " +
		"and a rollback would lose that task; commit inside the step, or submit outside it"
	// A task's error is cut off, so the problem follows the fix.
	unrecordedStep = "step %.40q has run, and a retry runs it again; %s: %v"
)

// A book has the steps that are done, as in man page dtss_steps(7):
//
//	1 ─ length of the value: two bytes ─ the name and a zero ─ the value
type book struct {
	mu    sync.Mutex
	known bool
	steps []byte
	own   int // of them: so many has this attempt stored; those before it are to be stored with its first
}

type attemptKey struct{}

// Step calls f, stores its result as JSON, and returns the result. If an earlier attempt of the task already stored a step
// with this name, Step returns the stored result without calling f.
//
// Each call needs its own name, unless the earlier call has failed. A repeated name fails the task without further attempts,
// even if the handler ignores the error.
//
// A step that f calls is stored as "name/inner", so it differs from a step of the same name elsewhere. If f starts goroutines
// that call steps, use StepContext.
//
// If ctx is done, Step returns ctx.Err() instead of calling f. If the result of f cannot be stored, the error is Fatal.
//
// Pass the handler's context as ctx. With any other context, Step calls f and stores nothing.
func Step[T any](ctx context.Context, name string, f func() (T, error)) (T, error) {
	return StepContext(ctx, name, func(context.Context) (T, error) { return f() })
}

// StepContext is like Step, but passes f a context that makes steps in other goroutines nested steps of this one.
func StepContext[T any](ctx context.Context, name string, f func(context.Context) (T, error)) (T, error) {
	var value T
	a := Current(ctx)
	if a == nil {
		return f(ctx)
	}
	if name == "" || len(name) > stepNameMax || bytes.IndexByte([]byte(name), 0) >= 0 {
		return value, fail(-2, "step %q: expected a name of 1 to %d bytes", name, stepNameMax)
	}
	full, leave := a.scope.enter(ctx, name)
	defer leave()
	if !a.scope.claim(full) {
		return value, a.scope.refuse(Fatal(fail(ErrState.Code, repeatedStep, full)))
	}
	completed := false
	defer func() { // f may panic.
		if !completed {
			a.scope.release(full)
		}
	}()
	value, err := runStep(ctx, a, full, name, f)
	completed = err == nil
	return value, err
}

// runStep returns the stored result of a step, or calls f and stores its result.
func runStep[T any](ctx context.Context, a *Attempt, full, name string, f func(context.Context) (T, error)) (T, error) {
	var value T
	done, err := a.resume(ctx, full, name)
	if err == nil && done != nil {
		if err := a.decodeStep(done, &value); err != nil {
			return value, declineIf(err, refuse(ErrCorrupt.Code, "step %q: %v", full, err))
		}
		return value, nil
	}
	if err == nil {
		err = ctx.Err() // The work is no longer wanted, and its result could not be stored.
	}
	if err == nil {
		value, err = f(context.WithValue(ctx, stepKey{}, full))
	}
	// A finished transaction fails the query without reaching the database.
	if tx, ok := a.scope.txs.LoadAndDelete(full); ok && err == nil && tx.(rowQuery)(ctx, "SELECT 1", nil, new(int)) == nil {
		return value, Fatal(fail(ErrState.Code, uncommittedTask, full))
	}
	if err != nil {
		return value, err
	}
	text, err := encodeStep(value)
	if err != nil {
		return value, unrecorded(ErrInvalid, full, "return a value that JSON preserves", err.Error())
	}
	if len(text) > stepMax {
		return value, unrecorded(ErrTooBig, full, "return less, such as an ID",
			fmt.Sprintf("the result is %d bytes, but the limit is %d", len(text), stepMax))
	}
	if len(text) < stepMax {
		text = append(text, scopedMark)
	}
	return value, a.record(ctx, full, text)
}

// unrecorded returns the error for a step that has done its work. It is fatal, because a retry would repeat that work.
func unrecorded(kind *Error, name, fix, problem string) error {
	return Fatal(fail(kind.Code, unrecordedStep, name, fix, problem))
}

// resume returns the stored value of a step, or nil.
//
// data 0.2: a nested step was stored under its own name alone. Such a value goes to the first step that asks for it, and is
// stored again under that step's full name.
func (a *Attempt) resume(ctx context.Context, full, name string) ([]byte, error) {
	done, err := a.recall(ctx, full)
	if err != nil || full == name {
		return done, err
	}
	old, err := a.recall(ctx, name)
	if err != nil || len(old) == 0 || old[len(old)-1] == scopedMark || !a.scope.claim(name) || done != nil {
		return done, err
	}
	return old, a.record(ctx, full, old)
}

// find gives the value of a step, nil when it is not done.
func (b *book) find(name string) ([]byte, error) {
	for rest := b.steps; len(rest) > 0; {
		if rest[0] != stepFormat {
			return nil, fail(-14, "cannot read the task's stored steps")
		}
		end := -1
		if len(rest) > stepHeadSize {
			end = bytes.IndexByte(rest[stepHeadSize:], 0)
		}
		if end < 0 {
			return nil, fail(-13, "cannot read the task's stored steps")
		}
		from := stepHeadSize + end + 1
		to := from + int(rest[1]) + int(rest[2])<<8
		if to > len(rest) {
			return nil, fail(-13, "cannot read the task's stored steps")
		}
		if string(rest[stepHeadSize:stepHeadSize+end]) == name {
			return rest[from:to:to], nil
		}
		rest = rest[to:]
	}
	return nil, nil
}

// read asks for what is known, once. The caller holds the lock.
func (a *Attempt) read(ctx context.Context) error {
	if a.book.known {
		return nil
	}
	r, err := a.jobs.ask(ctx, askLogRead, func(w *writer) {
		w.u64(a.Task)
		w.u32(0)
		w.u32(streamSteps)
		w.u64(0)
		w.u32(stepsMax)
	})
	if err != nil {
		return err
	}
	r.take(8 + 4)
	ended := r.u8() // they are those of an attempt before this one
	a.book.steps = append([]byte{}, r.take(uint64(r.u32()))...)
	a.book.own = 0
	if ended == 0 {
		a.book.own = len(a.book.steps)
	}
	a.book.known = !r.bad
	return nil
}

func (a *Attempt) recall(ctx context.Context, name string) ([]byte, error) {
	a.book.mu.Lock()
	defer a.book.mu.Unlock()
	if err := a.watch(ctx, func() error { return a.read(ctx) }); err != nil {
		return nil, err
	}
	return a.book.find(name)
}

// record returns when it is stored. Who serves may be away meanwhile: the step is done, and only its record waits.
func (a *Attempt) record(ctx context.Context, name string, value []byte) error {
	a.book.mu.Lock()
	defer a.book.mu.Unlock()
	store := func() error {
		if err := a.read(ctx); err != nil {
			return err
		}
		if done, err := a.book.find(name); done != nil || err != nil {
			return err
		}
		steps := append(a.book.steps, stepFormat, byte(len(value)), byte(len(value)>>8))
		steps = append(append(append(steps, name...), 0), value...)
		if len(steps) > stepsMax {
			return unrecorded(ErrTooBig, name, "return smaller values, or split the task",
				fmt.Sprintf("the task's steps would total %d bytes, but the limit is %d", len(steps), stepsMax))
		}
		if a.offline != nil {
			a.book.steps = steps
			return a.offline.Record(name, steps)
		}
		err := a.store(ctx, streamSteps, uint64(a.book.own), steps[a.book.own:])
		if err == nil {
			a.book.steps, a.book.own = steps, len(steps)
			return nil
		}
		a.book.known = false // it may have been stored
		return err
	}
	return a.watch(ctx, func() error { return persist(ctx, store) })
}
