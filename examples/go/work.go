// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"dtss/internal/offline"
)

// A Handler runs one attempt and returns the task's result, or nil for no result. If it returns an error or panics, the
// attempt fails, and the task is retried if it has attempts left. To decide otherwise, return the error of Fatal,
// RetryAfter or Snooze.
//
// The handler should return when ctx is done. That happens when the task is cancelled or times out, when Work shuts down,
// or when the lease expires because the scheduler is unreachable. After Task.Timeout, ctx.Err() is context.DeadlineExceeded.
//
// If the scheduler uses tokens, calls such as Submit that receive the handler's ctx act for the owner of the task.
type Handler func(ctx context.Context, a *Attempt) ([]byte, error)

// An Attempt is one execution of a task.
type Attempt struct {
	Task    uint64
	Number  int    // attempt number, starting at 1; it does not count snoozes, but Info.Snoozes does
	Fence   uint64 // fencing token; it increases with every attempt, so other systems can reject stale writes
	Name    string
	Payload []byte
	Argv    []string
	Owner   string // name of the token that submitted the task; empty if the scheduler does not use tokens
	Queue   string
	Labels  map[string]string
	Headers map[string]string

	MaxAttempts int // the task's Attempts

	jobs      *Jobs
	worker    *worker
	offline   offline.Store // replaces jobs in dtsstest
	timeout   time.Duration
	deadline  time.Time // zero without a timeout
	returnAt  time.Time // when it has waited too long for a slot; zero unless it is waiting for one
	after     []uint64
	hasInputs bool
	unspliced []byte   // the payload with its references, once readInputs has replaced them
	rawInputs []string // the results that are not JSON, and so have become strings in the payload
	allow     []string
	uniqueKey string
	link      ownerLink
	book      book
	scope     scope
	flow      flow
	output    output
	isCheck   bool  // It evaluates a condition, or is the check of a sensor.
	stored    bool  // Output or steps may be stored under its fencing token.
	state     uint8 // of an attempt
	stop      uint8 // the cause for which it is to stop; 0: it is not
	cancel    context.CancelFunc
	ended     chan struct{}
	orphan    bool // of a store that is not there any more

	startAcked bool
	startTold  time.Time
	endTold    time.Time
	outcome

	listed  uint64    // the first heartbeat that has it
	from    time.Time // when its lease began
	lease   time.Duration
	covered bool // The member list is recent enough to extend the lease.

	extendedFrom time.Time     // when the last heartbeat was sent whose response listed the extended lease
	extended     time.Duration // the length of the extended lease; 0: it has none

	progress      Progress
	progressSent  time.Time
	progressEvery time.Duration // from progressSent until it is sent again; 0: there is no progress

	stalled  int32 // 1: An outage has delayed a step or an input.
	passedOn int32 // 1: A value has declined the task, even if the handler does not wrap that error.

	isAttached  bool // Cancelling one of its ancestors cancels the task.
	interrupted bool // The handler used its context, which was cancelled before it returned.
}

// Work runs up to n tasks at a time, calling handle for each attempt. It returns when ctx is done or the worker can no
// longer receive tasks; ErrStale means that another process has registered under the worker's name. ErrDenied means that the
// scheduler has rejected the token for a minute.
//
// While the scheduler is older than this package, Work takes no tasks, and logs that the scheduler must be upgraded first.
//
// When ctx is done, Work takes no new tasks and gives running handlers Options.SoftStop to finish. Then it cancels their
// contexts and returns their tasks to the scheduler. Those attempts do not count toward a task's attempt limit.
func (j *Jobs) Work(ctx context.Context, n int, handle Handler) error {
	if n < 1 || n > 65535 {
		return fail(-2, "Work: n is %d, but must be 1 to 65535", n)
	}
	if len(j.queueTags) > 0 && len(j.options.Tags)+len(j.queueTags) > tagsMax-3 {
		return fail(-3, "Work: Tags and Queues take more than %d worker tags", tagsMax-3)
	}
	if err := j.awaitWelcome(ctx); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return err
	}
	handle = Chain(handle, j.options.Middleware...)
	j.mu.Lock()
	j.beginWriting()
	w := j.worker
	if w == nil {
		w = newWorker(j)
		j.worker = w
	}
	if w.handle != nil {
		j.mu.Unlock()
		return fail(-8, "Work is already running")
	}
	storing, giveUp := context.WithCancel(context.Background())
	w.handle, w.slots, w.leaving, w.storing, w.working = withExpiry(withInputs(handle)), n, false, storing, ctx
	w.stopBy = time.Time{}
	w.change()
	j.mu.Unlock()

	end := ctx.Done()
	var hardStop <-chan time.Time
	for {
		wait, over := w.round()
		if over {
			break
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-w.changed:
		case <-end:
			end = nil
			if w.leave(j.options.SoftStop == 0); j.options.SoftStop > 0 {
				soft := time.NewTimer(j.options.SoftStop)
				defer soft.Stop()
				hardStop = soft.C
			}
		case <-hardStop:
			w.leave(true)
		case <-j.done:
			w.lost(j.ended)
		}
		timer.Stop()
	}
	giveUp()
	w.wait.Wait()
	j.mu.Lock()
	defer j.mu.Unlock()
	w.handle = nil
	if w.err != nil {
		return w.err
	}
	return ctx.Err()
}

// withExpiry enforces the expiry time of a Python job. The scheduler's deadline is too late if an outbox has delayed the job.
func withExpiry(handle Handler) Handler {
	return func(ctx context.Context, a *Attempt) ([]byte, error) {
		if text := a.Headers["dtss-expires"]; text != "" {
			if expires, err := time.Parse(time.RFC3339, text); err == nil && !time.Now().Before(expires) && a.isFirstRun() {
				return nil, Fatal(fmt.Errorf("the job expired at %s, before it started", text))
			}
		}
		return handle(ctx, a)
	}
}

// isFirstRun reports whether all earlier attempts were declined. It returns false if the scheduler does not respond within
// StopWait. The handler's context is not used, because that would count as noticing a cancellation.
func (a *Attempt) isFirstRun() bool {
	if a.Number == 1 {
		return true
	}
	ctx, cancel := context.WithTimeout(context.WithValue(context.Background(), attemptKey{}, a), a.jobs.options.StopWait)
	defer cancel()
	j, err := a.jobs.acting(ctx)
	if err != nil {
		return false
	}
	v, err := j.view(ctx, a.Task)
	return err == nil && v.declines == a.Number-1 && v.Snoozes == 0
}

// Failures returns the number of the task's earlier attempts that counted against MaxAttempts. The attempt is the last one
// if that is MaxAttempts-1. Number does not tell, because it also counts attempts that were lost, declined or interrupted.
// After the first attempt, each call asks the scheduler.
func (a *Attempt) Failures(ctx context.Context) (int, error) {
	if a.offline != nil {
		return a.offline.Failures(), nil
	}
	if a.Number <= 1 {
		return 0, nil
	}
	j, err := a.jobs.acting(context.WithValue(ctx, attemptKey{}, a))
	if err != nil {
		return 0, err
	}
	v, err := j.view(ctx, a.Task)
	return v.Failures, err
}

// withInputs fills in the results that a payload refers to, before any middleware sees it.
func withInputs(handle Handler) Handler {
	return func(ctx context.Context, a *Attempt) ([]byte, error) {
		if a.hasInputs {
			if err := a.readInputs(ctx); err != nil {
				return nil, err
			}
		}
		return handle(ctx, a)
	}
}

// launch gives the attempt a slot. It takes over that of an older attempt of its task, which must end first. The caller holds
// the lock.
func (w *worker) launch(a *Attempt) {
	before := w.active[a.Task]
	w.active[a.Task] = a
	w.wait.Add(1)
	if before == nil {
		w.start(a)
		return
	}
	w.halt(before, causeLost)
	go func() {
		<-before.ended
		w.j.mu.Lock()
		defer w.j.mu.Unlock()
		if a.stop == 0 {
			w.start(a)
			return
		}
		w.end(a, nil)
		w.vacate(a)
		w.wait.Done()
	}()
}

// start runs under the lock, so that a recall finds each attempt either waiting or started.
func (w *worker) start(a *Attempt) {
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), attemptKey{}, a))
	if a.state, a.cancel = running, cancel; a.timeout > 0 {
		a.deadline = time.Now().Add(a.timeout)
	}
	w.handling++
	w.advance()
	go w.run(ctx, a, w.handle)
}

// vacate passes the attempt's slot on. The caller holds the lock.
func (w *worker) vacate(a *Attempt) {
	if w.active[a.Task] == a {
		delete(w.active, a.Task)
		w.fill(time.Now())
	}
}

// run calls the handler, and stores its outcome.
func (w *worker) run(ctx context.Context, a *Attempt, handle Handler) {
	defer w.wait.Done()
	defer a.cancel()
	var timer *time.Timer
	if a.timeout > 0 {
		var release context.CancelFunc
		ctx, release = context.WithDeadline(ctx, a.deadline)
		defer release()
		timer = time.AfterFunc(time.Until(a.deadline), func() { w.stop(a, causeTimeout) })
		defer timer.Stop()
	}
	watched, began := &watchedContext{Context: ctx}, time.Now()
	a.call(watched, handle, func(result []byte, f *failure) {
		took := time.Since(began)
		if timer != nil {
			timer.Stop()                        // The time that it takes to store the result does not count.
			if !time.Now().Before(a.deadline) { // The handler can notice the deadline before the timer fires.
				w.stop(a, causeTimeout)
			}
		}
		a.interrupted = ctx.Err() != nil && atomic.LoadInt32(&watched.used) != 0
		a.link.close()
		if f != nil && f.signalled {
			w.awaitShutdown(ctx, a)
		}
		if f != nil && atomic.LoadInt32(&a.passedOn) != 0 {
			w.declines.note(a, f.message, time.Now())
		}
		w.handled(a, took)
		if f = a.finishOutput(f); f == nil && result != nil {
			f = describe(w.leaveResult(a, result))
		}
		w.j.mu.Lock()
		defer w.j.mu.Unlock()
		if a.circumstance == circumstanceProvisional {
			w.amend(a, f)
		} else {
			w.end(a, f)
		}
	})
}

// call runs the handler and passes its outcome to finish, even if the handler panics or calls runtime.Goexit.
func (a *Attempt) call(ctx context.Context, handle Handler, finish func([]byte, *failure)) {
	result, err, f := []byte(nil), error(nil), exited
	defer func() {
		if value := recover(); value != nil {
			where := ""
			if err != nil {
				where = fmt.Sprintf(" in a method of the handler's error (%T)", err)
			}
			f = describe(fmt.Errorf("panic%s: %v", where, value))
			a.logFailure(fmt.Sprintf("%s\n\n%s", f.message, debug.Stack()))
		}
		finish(result, a.conclude(ctx, f))
	}()
	if result, err = handle(ctx, a); err == nil && len(result) > resultMax {
		err = Fatal(fail(ErrTooBig.Code, "the result is %d bytes, but the limit is %d", len(result), resultMax))
	}
	f = describe(err)
}

var exited = describe(errors.New("the handler called runtime.Goexit or panic(nil)"))

// A failure holds what the worker needs to know about an error. The methods of a handler's error can panic, for example on a
// nil pointer, so only describe calls them.
type failure struct {
	facts
	err       error
	signalled bool
}

// describe returns nil for nil.
func describe(err error) *failure {
	if err == nil {
		return nil
	}
	f := &failure{facts: facts{exitCode: 1, message: err.Error(), declined: errors.Is(err, ErrNoHandler)}, err: err}
	for _, cause := range withCauses(err) {
		var coded interface{ ExitCode() int }
		if errors.As(cause, &coded) && coded.ExitCode() != 0 {
			f.exitCode = coded.ExitCode()
			break
		}
	}
	decision := decisionIn(err)
	if decision != nil {
		f.control, f.delay = decision.Kind, decision.Delay
	}
	f.outage, f.signalled = decision == nil && isOutage(err), isSignalled(err)
	return f
}

// store appends to one of the attempt's streams.
func (a *Attempt) store(ctx context.Context, stream uint32, offset uint64, data []byte) error {
	a.jobs.mu.Lock()
	a.stored = true
	a.jobs.mu.Unlock()
	_, err := a.jobs.ask(ctx, askLogAppend, a.chunk(stream, offset, data))
	return err
}

func (a *Attempt) chunk(stream uint32, offset uint64, data []byte) func(w *writer) {
	return func(w *writer) {
		w.u64(a.Task)
		w.u64(a.Fence)
		w.u32(stream)
		w.u64(offset)
		w.u32(uint32(len(data)))
		w.b = append(w.b, data...)
	}
}

// handled notes that a handler has returned, from when the server has StopWait to store its end.
func (w *worker) handled(a *Attempt, took time.Duration) {
	w.j.mu.Lock()
	defer w.j.mu.Unlock()
	w.handling--
	a.took = took
	w.vacate(a)
	if w.leaving {
		w.leaveBy = time.Now().Add(w.j.options.StopWait)
		w.wake()
	}
}

// resultKey marks the context of the request that stores an attempt's result.
type resultKey struct{}

// succeed sends a provisional success behind the result, so that both share a commit. The caller holds the lock.
func (w *worker) succeed(a *Attempt) {
	if w.j.greeting.provisional && a.state == running && a.stop == 0 {
		w.end(a, nil)
		a.circumstance = circumstanceProvisional
		w.accompany()
	}
}

// amend replaces a provisional success that the scheduler has not acknowledged. The caller holds the lock.
func (w *worker) amend(a *Attempt, f *failure) {
	if w.held[a.Fence] != a {
		return
	}
	a.classify(w.facts(a, f))
	a.endTold = time.Time{}
	w.advance()
}

// leaveResult stores it, before the end is final. An attempt that somebody else has now leaves none, and its end is refused.
func (w *worker) leaveResult(a *Attempt, result []byte) error {
	err := persist(w.storing, func() error {
		return a.store(context.WithValue(w.storing, resultKey{}, a), streamResult, 0, result)
	})
	var e *Error
	switch {
	case err == nil || errors.Is(err, ErrFenced):
		return nil
	case errors.Is(err, ErrTooBig) || errors.Is(err, ErrVersion) || errors.Is(err, ErrUnsupported):
		return err
	case errors.As(err, &e) || w.storing.Err() != nil:
		return outage{err}
	}
	return err
}

// facts returns what the worker has observed of an attempt whose handler has returned. The caller holds the lock.
func (w *worker) facts(a *Attempt, failed *failure) (f facts) {
	if failed != nil {
		f = failed.facts
		f.declined = f.declined || atomic.LoadInt32(&a.passedOn) != 0
	}
	// A handler that has seen its context end may have returned early, even with nil. Any other success survives a shutdown
	// and a lost lease.
	mayBeUnfinished := failed != nil || a.interrupted
	if a.stop == causeReleased {
		f.interrupted, f.aborted = mayBeUnfinished, true
	} else if a.stop != causeLost || mayBeUnfinished {
		f.stop = a.stop
	}
	f.message, f.stalled = cut(f.message), f.outage || atomic.LoadInt32(&a.stalled) != 0
	f.keepsRecord = a.stored || f.interrupted // Number counts an interrupted attempt.
	f.cannotSnooze = a.isCheck
	return f
}

// end notes how the attempt ended. The caller holds the lock.
func (w *worker) end(a *Attempt, f *failure) {
	if a.cancel == nil && a.stop != 0 { // It has not started.
		a.cause = a.stop
	} else {
		a.classify(w.facts(a, f))
	}
	if a.isCheck && !a.stored && a.circumstance == circumstanceNone {
		a.circumstance = circumstanceSilentCheck
	}
	a.state = ended
	close(a.ended)
	if a.orphan {
		w.orphans--
	} else if a.listed == 0 {
		w.unlisted--
	}
	w.advance()
	if a.took >= prefetchLong {
		w.newsAt = time.Time{} // The heartbeat is overdue.
		w.wake()
	}
}

// cut makes a detail of at most 255 bytes, of whole characters. A detail cannot contain a NUL.
func cut(s string) string {
	s = strings.ReplaceAll(s, "\x00", `\x00`)
	if len(s) <= 255 {
		return s
	}
	n := 255
	for n > 0 && s[n]&0xc0 == 0x80 {
		n--
	}
	return s[:n]
}

// watchedContext notes whether a handler could have seen a cancellation. One that never looks has not returned early.
type watchedContext struct {
	context.Context
	used int32
}

func (c *watchedContext) Done() <-chan struct{} {
	atomic.StoreInt32(&c.used, 1)
	return c.Context.Done()
}

func (c *watchedContext) Err() error {
	atomic.StoreInt32(&c.used, 1)
	return c.Context.Err()
}
