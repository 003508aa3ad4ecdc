// SPDX-License-Identifier: MIT

// Package dtsstest runs handlers and their steps in a test. It needs no scheduler, no files and no cgo, and it never waits
// for a backoff, a snooze, a sleep or the timeout of a wait.
//
//	job := dtsstest.New(handler, dtss.Task{Attempts: 3, Payload: payload})
//	job.CrashAfter("charge")
//	last := job.Run(ctx)
//
// Tasks that the handler submits are recorded instead of run, so its *dtss.Jobs may be nil. To run them, call
// Job.RunChildren.
//
// A durable handler is suspended and replayed as on a worker. Give it messages with Job.Send:
//
//	job := dtsstest.New(publish.Handle, task)
//	job.Attempt(ctx) // It runs until the first wait.
//	job.Send(dtss.Message{Name: "review", Value: true})
//	last := job.Run(ctx)
package dtsstest

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"

	"dtss"
	"dtss/internal/offline"
)

const (
	runsMax   = 10000  // It bounds Run, because a handler that snoozes for ever would otherwise hang the test.
	eventsMax = 100000 // It bounds the attempts of other tasks during one wait.
	rootID    = 1      // the ID of the job that New returns
)

// ErrCrashed is the error of an attempt that CrashAfter interrupted.
var ErrCrashed = errors.New("dtsstest: the worker crashed")

// A Job is one task. It keeps its completed steps from one attempt to the next, as a scheduler does.
type Job struct {
	Results []Result // of all attempts so far

	family    *family
	id        uint64
	handler   dtss.Handler
	task      dtss.Task
	number    int
	failures  int
	steps     []byte
	crashes   map[string]bool
	continues bool       // The next attempt continues the steps of a snoozed one, and so shares a number with those after it.
	running   sync.Mutex // Several goroutines of a handler may wait for the same task.

	// The family's lock guards these.
	state        dtss.State
	children     []*Job
	isAttached   bool               // Cancelling its parent cancels it.
	cancelReason string             // "" unless it was cancelled
	interrupt    context.CancelFunc // nil unless an attempt is running
	streams      []stream           // one for each attempt after which the output starts over
	mailbox      mailbox
	waits        map[string]*pendingWait
	suspendedFor *pendingWait
}

// A Result describes one attempt.
type Result struct {
	State     dtss.State    // of the task afterwards: Succeeded, Failed, Cancelled, Delayed, or Ready after a crash
	Value     []byte        // the handler's result
	Err       error         // the handler's error
	Snoozed   bool          // The handler returned the error of dtss.Snooze.
	Suspended bool          // The durable handler waits. Snoozed is false, and Err is dtss.ErrSuspended.
	Awaiting  string        // the name of the message for which it waits, if any
	Delay     time.Duration // that the handler passed to dtss.Snooze or dtss.RetryAfter
	Steps     []string      // the steps that this attempt completed; skipped ones are not listed
	Progress  []dtss.Progress
	Submitted []dtss.Task
	Sent      []Sent
	Emitted   []json.RawMessage // the values of dtss.Emit, without those of a replay
	Stderr    string            // the lines of dtss.Log and dtss.NewLogHandler likewise, and the stack trace of a panic
	Warnings  []string          // the codes of Attempt.Warn, each once
}

// New returns a job that has not run yet. To include middleware, wrap the handler with dtss.Chain.
func New(handler dtss.Handler, task dtss.Task) *Job {
	return (&family{jobs: map[uint64]*Job{}}).add(rootID, handler, task)
}

// Call runs a task of this kind to its end, and returns its result or the error of its last attempt. To pass the result of
// another job, set the Value of a dtss.Job.
func Call[In, Out any](ctx context.Context, kind dtss.Kind[In, Out], in In) (out Out, err error) {
	task, err := kind.Task(in)
	if err != nil {
		return out, err
	}
	recording, _ := Record(ctx)
	if _, err := (*dtss.Jobs)(nil).Submit(recording, task); err != nil {
		return out, err
	}
	last := New(dtss.Handlers(kind), task).Run(ctx)
	if last.Err != nil {
		return out, last.Err
	}
	err = offline.Decode(last.Value, &out)
	return out, err
}

// CrashAfter interrupts the attempt that completes this step, right after the step is stored. The step returns ErrCrashed,
// the handler's context is cancelled, and whatever the handler does afterwards is not stored.
func (j *Job) CrashAfter(step string) { j.crashes[step] = true }

// Run makes attempts until the task has finished, and returns the last one. It gives up after 10,000 attempts,
// or when ctx is done. It also returns while the job is suspended, if only a message from the test could resume it.
func (j *Job) Run(ctx context.Context) Result {
	for n := 1; ; n++ {
		last := j.Attempt(ctx)
		if last.State >= dtss.Succeeded || n == runsMax || ctx.Err() != nil || !j.advance(ctx) {
			return last
		}
	}
}

// Attempt makes one attempt. If the task has already finished, Attempt returns the last result again.
//
// If the job is suspended, Attempt first runs its children and skips time until the wait ends, so a wait for a message that
// has not been sent times out. If the wait cannot end, the job is replayed and suspends again.
func (j *Job) Attempt(ctx context.Context) Result {
	j.advance(ctx)
	return j.attempt(ctx)
}

func (j *Job) attempt(ctx context.Context) Result {
	j.running.Lock()
	defer j.running.Unlock()
	t, testCtx := j.task, ctx
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if !j.begin(cancel) {
		return j.Results[len(j.Results)-1]
	}
	if j.failedDependency() != nil {
		return j.conclude(Result{State: dtss.Skipped}, nil)
	}
	if t.Timeout > 0 {
		var release context.CancelFunc
		ctx, release = context.WithTimeout(ctx, t.Timeout)
		defer release()
	}
	s := &store{job: j, testCtx: testCtx, cancel: cancel}
	attempt := &dtss.Attempt{Task: j.id, Number: j.number, Fence: uint64(len(j.Results) + 1), Name: t.Name,
		Payload: t.Payload, Argv: t.Argv, Queue: t.Queue, Labels: t.Labels, Headers: t.Headers, MaxAttempts: t.Attempts}
	value, err := offline.Run(intercept(ctx, s.submit, s.send), s, attempt, j.handler)
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.result
	r.Stderr = s.log.String()
	r.Value, r.Err, r.Submitted, r.Sent = value, err, s.recorder.Tasks(), s.recorder.Messages()
	if s.over {
		r.State, r.Value, r.Err = dtss.Ready, nil, ErrCrashed
	} else {
		j.decide(&r, ctx.Err())
	}
	if r.Snoozed && s.suspendedFor != nil && errors.Is(err, dtss.ErrSuspended) {
		r.Snoozed, r.Suspended, r.Awaiting = false, true, s.suspendedFor.MessageName
	}
	j.count(r, s.hasAppended)
	s.over, s.wasCancelled = true, testCtx.Err() != nil
	return j.conclude(r, s.suspendedFor)
}

// begin notes that an attempt starts. It returns false if the task has finished.
func (j *Job) begin(interrupt context.CancelFunc) bool {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	if j.state >= dtss.Succeeded {
		return false
	}
	j.interrupt = interrupt
	return true
}

// count sets the number of the next attempt.
func (j *Job) count(r Result, hasAppended bool) {
	if !r.Snoozed && !r.Suspended {
		j.number, j.continues = j.number+1, false
	} else if !j.continues && (r.Suspended || hasAppended || r.Stderr != "" || len(r.Emitted) > 0) {
		j.number, j.continues = j.number+1, true
	}
}

// conclude adds the result of an attempt. wait applies if the attempt has suspended.
func (j *Job) conclude(r Result, wait *pendingWait) Result {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	if j.cancelReason != "" {
		r.State, r.Value, r.Err = dtss.Cancelled, nil, context.Canceled
		r.Snoozed, r.Suspended, r.Awaiting, r.Delay = false, false, "", 0
	}
	j.addOutput(r)
	j.Results, j.state, j.suspendedFor, j.interrupt = append(j.Results, r), r.State, nil, nil
	if r.Suspended {
		j.suspendedFor = wait
	}
	return r
}

// decide applies the scheduler's rules. A timeout overrides the handler's outcome.
func (j *Job) decide(r *Result, stopped error) {
	decision := &dtss.Decision{}
	if stopped == nil {
		if own := offline.Decision(r.Err).(*dtss.Decision); own != nil {
			decision = own
		}
	} else if r.Err == nil {
		r.Value, r.Err = nil, stopped
	}
	if r.Err == nil && j.task.Strict && len(r.Warnings) > 0 {
		r.Value, r.Err = nil, errors.New("dtsstest: the task is strict, and has the warning "+r.Warnings[0])
		decision.Kind = dtss.DecideFatal
	}
	r.Snoozed, r.Delay, r.State = decision.Kind == dtss.DecideSnooze, decision.Delay, dtss.Delayed
	if r.Err == nil {
		r.State = dtss.Succeeded
	} else if !r.Snoozed {
		if j.failures++; j.failures >= j.task.Attempts || decision.Kind == dtss.DecideFatal {
			r.State = dtss.Failed
		}
	}
}

// A store receives the steps, output and progress of one attempt.
type store struct {
	job          *Job
	testCtx      context.Context // If the test cancels it while the attempt runs, the task counts as cancelled.
	cancel       context.CancelFunc
	mu           sync.Mutex
	result       Result
	log          strings.Builder
	recorder     Recorder
	suspendedFor *pendingWait // The family's lock guards it.
	isDurable    bool
	hasAppended  bool
	wasCancelled bool // before the attempt ended
	over         bool // The attempt has crashed or ended.
}

func (s *store) Failures() int { return s.job.failures }

func (s *store) Allow() []string { return s.job.task.Allow }

func (s *store) Warn(code string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, known := range s.result.Warnings {
		if known == code {
			return
		}
	}
	s.result.Warnings = append(s.result.Warnings, code)
}

func (s *store) UniqueKey() string {
	if !s.job.task.Unique {
		return ""
	}
	return s.job.task.Key
}

func (s *store) IsCancelled() bool {
	if s.job.isCancelled() {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wasCancelled || (!s.over && s.testCtx.Err() != nil)
}

func (s *store) Steps() []byte { return append([]byte{}, s.job.steps...) }

func (s *store) MarkDurable() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isDurable = true
}

// submit records a task. Its ID is unique in the family if a later run may use it, and otherwise only in the attempt.
func (s *store) submit(t dtss.Task) (id uint64, duplicate bool) {
	s.mu.Lock()
	isDurable := s.isDurable
	s.mu.Unlock()
	if !isDurable && s.job.family.handler == nil {
		return s.recorder.add(t)
	}
	if id, duplicate = s.job.family.submit(s.job, t, isDurable); !duplicate {
		s.recorder.add(t)
	}
	return id, duplicate
}

func (s *store) send(e offline.Envelope) (recipient uint64, err error) {
	if recipient, err = s.job.family.send(e); err == nil {
		s.recorder.addMessage(e)
	}
	return recipient, err
}

func (s *store) Append(records []byte, completed []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return ErrCrashed
	}
	s.job.steps, s.hasAppended = append(s.job.steps, records...), true
	s.result.Steps = append(s.result.Steps, completed...)
	for _, name := range completed {
		if s.over = s.job.crashes[name]; s.over {
			s.cancel()
			return ErrCrashed
		}
	}
	return nil
}

func (s *store) Progress(done, total uint64, message string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.result.Progress = append(s.result.Progress, dtss.Progress{Done: done, Total: total, Message: message})
}
