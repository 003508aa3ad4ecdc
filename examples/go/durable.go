// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"
)

const (
	// The names of the records that are not the handler's own steps start with reservedPrefix.
	reservedPrefix = "#"
	tryPrefix      = "#try/"
	backoffPrefix  = "#backoff/"
	namePartMax    = 200 // bytes of a task's or step's name within such a name

	settleTime      = 50 * time.Millisecond // Goroutines that were busy must be idle this long before the job suspends.
	refusedCallsMax = 100                   // A handler that ignores this many errors of a halted run is unwound.
)

// suspension is the error of a wait that suspends the job. To middleware, it is a snooze.
var suspension = &Decision{Kind: DecideSnooze, Err: refuse(ErrSuspended.Code, "the job is suspended until its wait ends")}

// Durable returns a handler that can call Sleep and Receive, and that holds no slot while it waits for the result of another
// task; see the man page dtss_durable(7). For a typed function, use Kind.Durable.
//
// A wait that cannot end at once returns ErrSuspended, and cancels the handler's context. Return that error like any other.
// When the wait has ended, a worker calls the handler again from the top. Completed calls of Step, Sleep, Receive, Submit, Send,
// Result and Wait then return what they returned before. Put every other side effect, and every value that could differ between
// runs, into a step.
//
// A suspension is final. If the handler ignores it, all of those calls fail, also in deferred functions, and the handler's
// result or panic is discarded. The same holds after an outage or any other error that a later run would not get again.
// Middleware sees a suspension as a Decision of the kind DecideSnooze that wraps ErrSuspended.
//
// Any goroutine may run steps, submit and send, but only the handler's own goroutine may wait.
//
// The handler's context is cancelled after Task.Timeout, which limits one run, but it reports no deadline. A deadline that you
// add to it is the timeout of each wait that has none of its own.
func Durable(handle Handler) Handler {
	return func(ctx context.Context, a *Attempt) (result []byte, err error) {
		if a = Current(ctx); a == nil {
			return nil, fail(ErrInvalid.Code, "a durable handler needs the context of Work; in a test, use dtsstest")
		}
		if a.isDurable() {
			return handle(ctx, a)
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		a.flow.setHandler(&durableHandler{ctx: ctx, cancel: cancel, goroutine: goroutine()})
		defer a.flow.setHandler(nil)
		if a.offline != nil {
			a.offline.MarkDurable()
		}
		defer func() {
			if halted := a.halted(); halted != nil {
				_ = recover() // The handler has probably used the zero value of a call whose error it ignored.
				result, err = nil, halted
			}
		}()
		if result, err = handle(withoutDeadline{ctx}, a); err == nil && a.halted() == nil {
			err = a.warnOfSkippedRecords(ctx)
		} else if a.halted() == nil {
			err = a.settleEscapes(ctx, err)
		}
		return result, err
	}
}

// withoutDeadline hides the deadline of one run. Otherwise context.WithTimeout would discard the longer timeout of a wait.
type withoutDeadline struct{ context.Context }

func (withoutDeadline) Deadline() (time.Time, bool) { return time.Time{}, false }

func (a *Attempt) warnOfSkippedRecords(ctx context.Context) error {
	if _, err := a.recall(ctx, ""); err != nil { // The new code may have no steps at all.
		return err
	}
	if name := a.book.firstSkipped(); name != "" {
		_ = a.Warn("unreplayed_steps", name) // The attempt may have no room for another warning.
	}
	return nil
}

// A flow controls the calls of one attempt that are recorded: steps, waits, submits and sends.
type flow struct {
	mu           sync.Mutex
	handler      *durableHandler // nil unless a durable handler is running
	halted       error           // No more calls start, and this is the attempt's outcome.
	refusedCalls int             // those of the handler's goroutine since then
	busy         int             // the running calls of other goroutines
	activity     uint64          // It grows when such a call begins or ends.
	counts       map[string]int  // the calls so far with each prefix
	escapes      []escape        // those since the last call began
}

type durableHandler struct {
	ctx       context.Context
	cancel    context.CancelFunc
	goroutine string
}

func (f *flow) setHandler(h *durableHandler) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.handler = h
}

func (f *flow) currentHandler() *durableHandler {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.handler
}

// nextName returns the name for the record of the next call with this prefix.
func (f *flow) nextName(prefix string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.counts == nil {
		f.counts = map[string]int{}
	}
	f.counts[prefix]++
	return prefix + "#" + strconv.Itoa(f.counts[prefix])
}

// isDurable reports whether a durable handler is running. a may be nil.
func (a *Attempt) isDurable() bool { return a != nil && a.flow.currentHandler() != nil }

// isHandlerGoroutine reports whether the goroutine is that of a durable handler.
func (a *Attempt) isHandlerGoroutine(caller string) bool {
	h := a.flow.currentHandler()
	return h != nil && h.goroutine == caller
}

// isReplayed reports whether a resumed job would reach a call with this context again. a may be nil.
func (a *Attempt) isReplayed(ctx context.Context) bool {
	return a.isDurable() && !a.scope.isInStep(ctx, goroutine())
}

// halted returns the error with which the run was halted, or nil. a may be nil.
func (a *Attempt) halted() error {
	if a == nil {
		return nil
	}
	a.flow.mu.Lock()
	defer a.flow.mu.Unlock()
	return a.flow.halted
}

// halt ends the run with err, whatever the handler does. It returns the error of the first halt.
func (a *Attempt) halt(err error) error {
	a.flow.mu.Lock()
	defer a.flow.mu.Unlock()
	return a.flow.halt(err)
}

// halt is Attempt.halt for a caller that holds the lock.
func (f *flow) halt(err error) error {
	if f.halted == nil {
		f.halted = err
	}
	if f.handler != nil {
		f.handler.cancel()
	}
	return f.halted
}

// abandon handles an error that is not recorded, and returns the error for the handler. A durable handler is halted, because
// it could otherwise take a branch that the next run does not take. A cancelled task has no next run, so it may clean up.
func (a *Attempt) abandon(err error) error {
	if err == nil || !a.isDurable() || a.isCancelled() {
		return err
	}
	return a.halt(err)
}

// hasTimedOut reports whether a durable handler has passed its task's timeout. a may be nil.
func (a *Attempt) hasTimedOut() bool {
	if a == nil {
		return false
	}
	h := a.flow.currentHandler()
	return h != nil && errors.Is(h.ctx.Err(), context.DeadlineExceeded)
}

func (a *Attempt) isCancelled() bool {
	if a.offline != nil {
		return a.offline.IsCancelled()
	}
	a.jobs.mu.Lock()
	defer a.jobs.mu.Unlock()
	return a.stop == causeCancel
}

// begin admits a recorded call from this goroutine, which calls end afterwards. The call uses run for its requests. In a durable
// handler, run outlives a context that the handler has derived, so that no request is left with an unknown outcome.
func (a *Attempt) begin(ctx context.Context, caller string) (run context.Context, end func(), err error) {
	f, h := &a.flow, a.flow.currentHandler()
	run = ctx
	if h != nil && h.ctx.Err() == nil {
		run = lastingContext{h.ctx, ctx}
	} else if h != nil {
		a.abandon(h.ctx.Err())
	}
	isForeign := h != nil && h.goroutine != caller
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.halted != nil {
		if h != nil && !isForeign {
			if f.refusedCalls++; f.refusedCalls > refusedCallsMax {
				panic(f.halted) // Durable recovers it. A loop that ignores errors would otherwise never end.
			}
		}
		return nil, nil, f.halted
	}
	f.escapes = nil
	if !isForeign {
		return run, func() {}, nil
	}
	f.busy++
	f.activity++
	return run, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.busy--
		f.activity++
	}, nil
}

// A lastingContext has the lifetime of one context and the values of another.
type lastingContext struct {
	context.Context
	values context.Context
}

func (c lastingContext) Value(key any) any { return c.values.Value(key) }

func (f *flow) currentActivity() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.activity
}

// suspend halts the run once the other goroutines have finished their calls. activity is that from the start of the wait.
func (a *Attempt) suspend(run context.Context, activity uint64) error {
	f := &a.flow
	for {
		f.mu.Lock()
		if f.busy == 0 && f.activity == activity {
			defer f.mu.Unlock()
			return f.halt(suspension)
		}
		activity = f.activity
		f.mu.Unlock()
		select {
		case <-time.After(settleTime):
		case <-run.Done():
			return a.abandon(run.Err())
		}
	}
}

// conclude returns the failure that ends the attempt, given that of the handler. Either may be nil.
func (a *Attempt) conclude(ctx context.Context, f *failure) *failure {
	if halted := a.halted(); halted != nil {
		f = describe(halted)
	}
	if refusal := a.scope.refused(); refusal != nil {
		return describe(refusal)
	}
	if f == nil || f.control != DecideSnooze {
		return f
	}
	// The next run continues this run's stream, so that must be complete.
	if err := a.flush(ctx); err != nil {
		return describe(err)
	}
	if errors.Is(a.halted(), ErrSuspended) {
		f.control, f.message = controlSuspend, ""
	}
	return f
}

// checkNotReplayed refuses a call that a durable handler would repeat in each run.
func checkNotReplayed(ctx context.Context, call string) error {
	a := Current(ctx)
	if halted := a.halted(); halted != nil {
		return halted
	}
	if !a.isReplayed(ctx) {
		return nil
	}
	return a.halt(Fatal(refuse(ErrState.Code, "%s would be repeated each time the durable job resumes; "+
		"call it inside dtss.Step, together with the commit of any transaction", call)))
}
