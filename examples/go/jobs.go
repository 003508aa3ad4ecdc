// SPDX-License-Identifier: MIT

// Package dtss is the Go client of the libdtss task scheduler. It submits tasks and runs them as a worker. Programs that
// open the same store file or the same scheduler share their tasks.
//
//	jobs, err := dtss.Open(ctx, "jobs.db") // or "dtss://host:8080"
//	go jobs.Work(ctx, 4, dtss.Names{"greet": dtss.Func(hello)}.Handle)
//	greeting, err := dtss.Call[string](ctx, jobs, dtss.Task{Name: "greet"}, "world")
//
// The package uses only the standard library. See the man page dtss_go(7) for a guide and dtss_link(7) for the protocol.
package dtss

import (
	"context"
	"errors"
	"fmt"
	"sort"
	"time"
)

// Options configures a connection; see Options.Open. The zero value of each field selects its default.
type Options struct {
	Worker string   // name to register as a worker, unless another worker already has it
	Tags   []string // the worker's tags; it receives a task only if it has all of the task's tags
	Token  string   // bearer token; the default is that of DTSS_TOKEN
	Schema string   // schema of a PostgreSQL store, for SubmitTx; the default is "dtss"

	// AllowOffline lets Open succeed while no scheduler of a cluster is available. Jobs then connects in the background.
	// SubmitTx and SubmitPgx work at once, and other calls wait for the connection.
	AllowOffline bool

	// Queues restricts the worker to tasks of these queues. By default, it runs tasks of all queues.
	Queues []string

	// CA is a PEM file with the only CA certificates to trust for a dtsss:// address. The default is the file in DTSS_CA,
	// and then the system's CAs.
	CA string

	// ClientCert and ClientKey are the PEM files of a client certificate, which can replace a token. The defaults are the
	// files in DTSS_CLIENT_CERT and DTSS_CLIENT_KEY.
	ClientCert, ClientKey string

	// SoftStop is how long running handlers may continue after the context of Work is done. Work takes no new tasks in that
	// time, and returns as soon as the handlers have finished. By default, Work cancels their contexts at once.
	SoftStop time.Duration

	// StopWait is how long Work, when it shuts down, waits for the scheduler to record outcomes after the last
	// handler has returned. The default is 5 seconds.
	StopWait time.Duration

	// Strict sets Task.Strict for every task that this client submits or schedules.
	Strict bool

	// StrictSteps has no effect, because a repeated step name is always an error.
	StrictSteps bool

	// NoLogs keeps the lines of Log and NewLogHandler out of the jobs' logs. It affects neither Emit nor a panic's stack trace.
	NoLogs bool

	// Middleware wraps the handler of Work. The first element is the outermost.
	Middleware []Middleware

	// OnSubmit runs, in order, for each task of Submit and SubmitTx.
	OnSubmit []SubmitHook

	// OnWarning receives each warning about Submit or Schedule before the call returns. By default, each code is logged once.
	OnWarning func(context.Context, Warning)

	// Prefetch is the most tasks that Work holds in advance while its tasks are short. The value -1 turns prefetching
	// off, and 0 selects the default; see the man page dtss_go(7).
	Prefetch int
}

// Open connects to a scheduler. The path is a store file, "dtss://HOST:PORT", "dtsss://HOST:PORT" for TLS, or ":memory:".
// An empty path, as from a missing setting, is an error, and so is HOST:PORT without a scheme.
//
// For a cluster, list its schedulers, as in "dtss://a:8080,b:8080,c:8080". Jobs follows the leader. Open fails if none
// of them is running, unless you set Options.AllowOffline.
//
// For a file, Open starts dtssd if no scheduler is serving the file yet. If the scheduler becomes unavailable later, calls
// wait until it is back.
//
// ":memory:" creates an in-memory scheduler that only the returned Jobs can use. This requires libdtss and the build tag
// dtss_embed.
func Open(ctx context.Context, path string) (*Jobs, error) {
	return Options{}.Open(ctx, path)
}

// A Task is a task specification to submit. The zero value of each field selects its default.
type Task struct {
	Name     string
	Payload  []byte
	Queue    string
	Key      string   // idempotency key, unique within the queue; submitting it again creates no new task
	Argv     []string // command for an agent to run
	Env      map[string]string
	Dir      string            // working directory of the command; if empty, the agent chooses
	Tags     []string          // tags that the worker must have
	Needs    map[string]uint64 // resource amounts that must be free on the worker
	Labels   map[string]string // labels for filtering tasks
	After    []uint64          // tasks that must succeed first
	Priority int               // tasks with a higher priority run first
	Attempts int               // maximum number of attempts; the default is the queue's, or 1
	Backoff  time.Duration     // delay before the first retry
	Timeout  time.Duration     // time limit for one attempt
	Start    time.Time         // earliest start time
	Delay    time.Duration     // time from submission to the earliest start; use it instead of Start if the task has a Key
	Secrets  []string          // names of secrets that the agent adds to the command's environment
	Image    string            // container image to run the task in; without Argv, the image's own command runs
	Pull     string            // when to pull the image: "missing" (the default), "always" or "never"
	Network  string            // network of the container: "none", "bridge" or "host"; the default is the engine's
	Volumes  []string          // host paths to mount in the container, each as "SOURCE:TARGET" or "SOURCE:TARGET:ro"

	// MaxBackoff limits the delay between retries, which doubles after each failure. The default is 5 minutes or Backoff,
	// whichever is longer.
	MaxBackoff time.Duration

	// Entrypoint is the program that replaces the image's ENTRYPOINT and CMD. If it points to "", Argv runs directly.
	Entrypoint *string

	// Group puts the task into the group of that name, as the label "group" does. The tasks of a group are in one cell.
	Group string

	// Headers carry context, such as "traceparent", to the handler. An idempotency key does not compare them.
	Headers map[string]string

	// See the man pages dtss_limits(7) and dtss_fairness(7) for the remaining fields.
	Concurrency map[string]int  // for each key, how many tasks with that key may run at a time
	Rates       map[string]Rate // for each key, how often tasks with that key may start
	Debounce    Debounce
	FairKey     string   // tasks with different keys, such as tenants, take turns within their queue
	PreferTags  []string // workers with these tags are chosen first
	AvoidTags   []string // workers with these tags are chosen last

	// Unique makes Key match only while its task is unfinished. Submitting a unique task with the same Name and Key
	// then returns the existing ID, even if the other fields differ, unless that task starts later or expires sooner.
	Unique bool

	// Detach keeps the task alive when the Durable job that has started it is cancelled.
	//
	// It also lets a handler submit the task although its own task was cancelled or has timed out, as for a cleanup.
	// The context of that call must not be done, so pass context.WithoutCancel(ctx).
	Detach bool

	// See the man page dtss_warnings(7) for these two.
	Strict bool     // a warning refuses or fails the task
	Allow  []string // codes of the warnings to omit

	// AfterRefs is like After, for tasks that have no ID yet. Only the calls that submit in a transaction accept it.
	AfterRefs []Ref
}

func ms(d time.Duration) uint64 {
	return uint64((d + time.Millisecond - 1) / time.Millisecond)
}

func (t *Task) check() error {
	switch {
	case t.Priority != int(int32(t.Priority)):
		return fail(-2, "Priority is %d, which does not fit in an int32", t.Priority)
	case t.Attempts < 0:
		return fail(-2, "Attempts is %d, but must not be negative", t.Attempts)
	case t.Backoff < 0 || t.Timeout < 0 || t.Delay < 0:
		return fail(-2, "Backoff, Timeout and Delay must not be negative")
	case t.MaxBackoff != 0 && t.MaxBackoff < t.backoff():
		return fail(-2, "MaxBackoff is %v, but must be at least Backoff (%v)", t.MaxBackoff, t.backoff())
	case t.Delay > 0 && !t.Start.IsZero():
		return fail(-2, "Start and Delay are both set; set only one of them")
	case t.Unique && (t.Key == "" || t.Debounce.Key != ""):
		return fail(-2, "Unique needs a Key, and cannot be combined with Debounce")
	}
	if err := t.eachText(checkNUL); err != nil {
		return err
	}
	for _, code := range t.Allow {
		if warningBits(code) == 0 {
			return fail(-2, "Allow: %q is not the code of a warning", code)
		}
	}
	if err := t.checkLimits(); err != nil {
		return err
	}
	return t.checkContainer()
}

// backoff returns the delay before the first retry.
func (t *Task) backoff() time.Duration {
	if t.Backoff == 0 {
		return backoffDefault * time.Millisecond
	}
	return t.Backoff
}

// maxBackoff returns the longest delay between retries, or 0 for the scheduler's default.
func (t *Task) maxBackoff() time.Duration {
	if t.MaxBackoff == 0 && t.Backoff > backoffMaxDefault*time.Millisecond {
		return t.Backoff
	}
	return t.MaxBackoff
}

func names[V any](m map[string]V) []string {
	if len(m) == 0 {
		return nil
	}
	all := make([]string, 0, len(m))
	for name := range m {
		all = append(all, name)
	}
	sort.Strings(all)
	return all
}

func (t *Task) encode(w *writer) {
	w.u32(t.flags())
	w.i32(t.Priority)
	if t.Start.IsZero() {
		w.u64(0)
	} else {
		w.u64(uint64(t.Start.UnixNano()))
	}
	w.u64(0) // start_deadline_ms
	w.u64(ms(t.Timeout))
	w.u32(uint32(t.Attempts))
	w.u32(0) // lost_max
	w.u64(ms(t.Backoff))
	w.u64(ms(t.maxBackoff()))
	w.u32(0) // multiplier_milli
	w.u8(0)  // jitter
	for _, n := range []int{len(t.Tags), len(t.Needs), len(t.Labels), len(t.Env), len(t.Argv), len(t.After), 0, len(t.Payload)} {
		w.u32(uint32(n))
	}
	w.given(t.Name)
	w.given(t.Queue)
	w.given(t.Key)
	w.given(t.Dir)
	w.texts(t.Tags)
	for _, name := range names(t.Needs) {
		w.u64(t.Needs[name])
		w.text(name)
	}
	for _, pairs := range []map[string]string{t.Labels, t.Env} {
		for _, name := range names(pairs) {
			w.text(name)
			w.text(pairs[name])
		}
	}
	w.texts(t.Argv)
	for _, id := range t.After {
		w.u64(id)
	}
	w.b = append(w.b, t.Payload...)
}

// Submit stores the tasks and returns their IDs in the same order. It is atomic for the tasks of one cell.
//
// If ctx is already done, Submit sends nothing. If ctx ends after the request was sent, the tasks may exist, and the error
// also matches ErrUnknown. Give the tasks a Key to repeat such a call safely.
//
// In a Durable handler, outside a step, the call is recorded, and later runs get the same IDs. They must pass the same payloads,
// unless each task has a Key.
func (j *Jobs) Submit(ctx context.Context, tasks ...Task) ([]uint64, error) {
	submissions, err := j.SubmitDetailed(ctx, tasks...)
	if err != nil {
		return nil, err
	}
	ids := make([]uint64, len(submissions))
	for i, s := range submissions {
		ids[i] = s.ID
	}
	return ids, nil
}

// A Submission is the scheduler's response to one submitted task.
type Submission struct {
	ID        uint64
	Duplicate bool // The Key matched the existing task ID, so no task was created.
}

// SubmitDetailed is like Submit, but also reports which tasks were duplicates.
func (j *Jobs) SubmitDetailed(ctx context.Context, tasks ...Task) ([]Submission, error) {
	a := Current(ctx)
	if len(tasks) == 0 || (tasks[0].Detach && a.hasTimedOut()) { // A cleanup is not recorded, because its run is over.
		return j.submitAs(ctx, "", tasks)
	}
	if a.isReplayed(ctx) {
		return j.submitOnce(ctx, a, tasks)
	}
	if halted := a.halted(); halted != nil {
		return nil, halted
	}
	return j.submitAs(ctx, "", tasks)
}

// submitAs submits the tasks. step is the name of the record for this submission, or "".
func (j *Jobs) submitAs(ctx context.Context, step string, tasks []Task) ([]Submission, error) {
	var err error
	j.announce()
	tasks = append([]Task{}, tasks...)
	for i := range tasks {
		if err = j.prepare(ctx, &tasks[i]); err != nil {
			return nil, err
		}
		if len(tasks[i].AfterRefs) > 0 {
			return nil, errRefs
		}
	}
	from, err := j.submitterOf(ctx, step, tasks)
	if err != nil {
		return nil, err
	}
	if record := recorder(ctx); record != nil {
		for _, t := range tasks {
			if err := checkRecorded(ctx, &t); err != nil {
				return nil, err
			}
			if err := j.validate(ctx, t); err != nil {
				return nil, err
			}
		}
		submissions := make([]Submission, len(tasks))
		for i, t := range tasks {
			submissions[i].ID, submissions[i].Duplicate = record(t)
		}
		return submissions, nil
	}
	if j, err = j.acting(ctx); err != nil {
		return nil, err
	}
	submissions, err := j.submit(ctx, from, tasks)
	if err != nil {
		return nil, j.explainConflict(ctx, tasks, err)
	}
	return submissions, nil
}

func (j *Jobs) submit(ctx context.Context, from submitter, tasks []Task) ([]Submission, error) {
	r, err := j.askFrom(ctx, askSubmit, from, func(w *writer) {
		w.reserve(160 * len(tasks))
		w.u32(uint32(len(tasks)))
		for i := range tasks {
			tasks[i].appendSpec(w)
		}
	})
	if err != nil {
		addPayloadSize(err, tasks)
		return nil, err
	}
	submissions := make([]Submission, 0, len(tasks))
	for n := r.u32(); n > 0 && !r.bad; n-- {
		submissions = append(submissions, Submission{ID: r.u64()})
	}
	if r.bad || len(submissions) != len(tasks) {
		return nil, fail(-13, "the scheduler returned %d IDs for %d tasks", len(submissions), len(tasks))
	}
	for i := range submissions {
		submissions[i].Duplicate = r.u8() != 0
	}
	j.reportWarnings(ctx, r)
	return submissions, nil
}

// addPayloadSize extends the rejection of an oversized payload, which names only the limit.
func addPayloadSize(err error, tasks []Task) {
	var e *Error
	if !errors.As(err, &e) || e.Code != ErrTooBig.Code {
		return
	}
	for i := range tasks {
		if size := len(tasks[i].Payload); size > payloadMax {
			e.About += fmt.Sprintf("; the payload has %d bytes", size)
			return
		}
	}
}

// A State is the state of a task. Succeeded and all greater values are terminal states.
type State uint8

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return fmt.Sprintf("state %d", uint8(s))
}

// An Outcome describes a task's current state and its last attempt.
type Outcome struct {
	State    State
	Attempts int    // number of attempts so far
	ExitCode int    // exit code of the last attempt
	Detail   string // message about how the last attempt ended, such as the handler's error
	Owner    string // name of the token that submitted the task; empty if the scheduler does not use tokens

	ImageDigest string // digest of the container image that the last attempt used; empty without one

	// Reason says why a finished task did not succeed, such as "timeout" or "lost_max". It is empty if State and Detail
	// say everything, as after a handler's error.
	Reason string

	// ReasonCode is the scheduler's reason for any state, such as "gave_up". It is stable, and more specific than Reason;
	// see the man page dtss_reasons(7).
	ReasonCode string
}

// Get returns the task's current state without waiting for it to finish.
//
// If a task did not succeed and was then retried with "dtss retry", its ID stands for the newest retry. This applies to Get,
// Wait, Result, Output and Cancel.
func (j *Jobs) Get(ctx context.Context, id uint64) (Outcome, error) {
	j, err := j.acting(ctx)
	if err != nil {
		return Outcome{}, err
	}
	v, err := j.latest(ctx, id)
	return v.Outcome, err
}

// Wait blocks until the task reaches a terminal state. A failed task is not an error; check Outcome.State.
//
// In a handler, Wait and Result fail with ErrState if the task needs a concurrency or debounce key of the handler's own task.
// In a Durable handler, outside a step, they suspend the job instead of blocking.
func (j *Jobs) Wait(ctx context.Context, id uint64) (Outcome, error) {
	if a := Current(ctx); a.isReplayed(ctx) {
		return j.waitDurably(ctx, a, id)
	}
	return j.waitInProcess(ctx, id)
}

func (j *Jobs) waitInProcess(ctx context.Context, id uint64) (Outcome, error) {
	if child, ok := offlineChild(ctx, id); ok {
		return child.Outcome, nil
	}
	j, err := j.acting(ctx)
	if err != nil {
		return Outcome{}, err
	}
	v, err := j.wait(ctx, id)
	return v.Outcome, err
}

func (j *Jobs) wait(ctx context.Context, id uint64) (view, error) {
	for last := (view{}); ; {
		var v view
		err := j.outlast(ctx, func() (err error) {
			v, err = j.look(ctx, id, last)
			return err
		})
		if err != nil || v.State >= Succeeded {
			return v, err
		}
		id, last = v.ID, v
	}
}

// look returns the task's current state. If the task is unfinished and was not retried, look first waits for news of it.
func (j *Jobs) look(ctx context.Context, id uint64, last view) (view, error) {
	if err := j.awaitWelcome(ctx); err != nil {
		return view{Info: Info{ID: id}}, err
	}
	session, news := j.session(), j.listen(id)
	defer j.leave(id)
	v, err := j.latest(ctx, id)
	v.session = session
	// A new in-memory store or a copied backup reuses task IDs. The creation time also changes when the scheduler's clock
	// is set, but another store needs a new session. A copy can have the same identity and even the same epoch.
	if err == nil && v.ID == last.ID && !v.Created.Equal(last.Created) && j.session() != last.session {
		return view{}, ErrReplaced
	}
	if err != nil || v.State >= Succeeded || v.ID != id {
		return v, err
	}
	if err := j.checkWait(ctx, id); err != nil {
		return v, err
	}
	select {
	case <-news:
		return v, nil
	case <-ctx.Done():
		return v, ctx.Err()
	case <-j.done:
		return v, j.ended
	}
}

// Result waits for the task to finish and returns its result, or nil if it stored none. If the task did not succeed, the
// error is a *TaskError.
func (j *Jobs) Result(ctx context.Context, id uint64) ([]byte, error) {
	results, errs := j.results(ctx, []uint64{id})
	return results[0], errs[0]
}

// result reads the first successful try from id on, or for an input the newest one.
func (j *Jobs) result(ctx context.Context, id uint64, isInput bool) (result []byte, err error) {
	if child, ok := offlineChild(ctx, id); ok {
		return child.result()
	}
	j, err = j.acting(ctx)
	if err != nil {
		return nil, err
	}
	v, err := j.wait(ctx, id)
	if err != nil {
		return nil, err
	}
	if v.State != Succeeded && v.RetriedBy != 0 { // The outcome is that of the retry, which has been removed.
		return nil, fmt.Errorf("task %d was retried as task %d, which has been removed: %w", v.ID, v.RetriedBy, ErrNotFound)
	}
	if v.State != Succeeded {
		return nil, j.taskError(ctx, v)
	}
	for later := v; isInput && later.RetriedBy != 0; {
		if later, err = j.view(ctx, later.RetriedBy); errors.Is(err, ErrNotFound) && !isOutage(err) {
			break
		} else if err != nil {
			return nil, err
		} else if later.State == Succeeded {
			v = later
		}
	}
	var r *reader
	err = j.outlast(ctx, func() (err error) {
		r, err = j.ask(ctx, askLogRead, func(w *writer) {
			w.u64(v.ID)
			w.u32(0) // the last attempt
			w.u32(streamResult)
			w.u64(0)
			w.u32(resultMax)
		})
		return err
	})
	if e, ok := err.(*Error); ok && e.Code == ErrNotFound.Code {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r.take(8 + 4 + 1) // offset, attempt, ended
	n := r.u32()
	return append([]byte{}, r.take(uint64(n))...), nil
}

// taskError adds the failed dependency of a skipped task, if that can still be read.
func (j *Jobs) taskError(ctx context.Context, v view) *TaskError {
	e := &TaskError{Task: v.ID, Outcome: v.Outcome, Name: v.Task.Name}
	if v.State == Skipped && v.culprit != 0 {
		cause, _ := j.view(ctx, v.culprit)
		e.Cause = &TaskError{Task: v.culprit, Outcome: cause.Outcome, Name: cause.Task.Name}
	}
	return e
}

// Output returns the last attempt's output so far on stream, which is Stdout or Stderr. If the log was truncated, Output
// returns only its beginning. The log of a Go handler is on Stderr; see Log.
//
// If the scheduler uses tokens, only a caller who may read the payload may read the output of a task without a command.
func (j *Jobs) Output(ctx context.Context, id uint64, stream uint32) ([]byte, error) {
	if store := j.offlineStore(ctx, id); store != nil {
		return store.Output(id, stream)
	}
	j, err := j.acting(ctx)
	if err != nil {
		return nil, err
	}
	v, err := j.latest(ctx, id)
	if err != nil {
		return nil, err
	}
	var all []byte
	for {
		r, err := j.ask(ctx, askLogRead, func(w *writer) {
			w.u64(v.ID)
			w.u32(0)
			w.u32(stream)
			w.u64(uint64(len(all)))
			w.u32(1 << 20)
		})
		if err != nil {
			return nil, err
		}
		r.take(8 + 4 + 1)
		more := r.take(uint64(r.u32()))
		if len(more) == 0 || r.bad {
			return all, nil
		}
		all = append(all, more...)
	}
}

// Cancel cancels a task. If the task is running, its worker is told to stop it. If it has finished, the error is ErrState
// with the Reason "task_finished".
//
// Cancelling a Durable job also cancels the tasks that it has submitted without Task.Detach, at any depth. If it has finished,
// Cancel succeeds if any of those have not.
func (j *Jobs) Cancel(ctx context.Context, id uint64) error {
	if store := j.offlineStore(ctx, id); store != nil {
		return store.Cancel(id)
	}
	j, err := j.acting(ctx)
	if err != nil {
		return err
	}
	v, err := j.latest(ctx, id)
	if err == nil {
		_, err = j.ask(ctx, askCancel, func(w *writer) { w.u64(v.ID) })
	}
	return explainFinished(err, v.Info, "cancelled")
}
