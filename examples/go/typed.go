// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// Names maps task names to their handlers. Pass its Handle method to Jobs.Work.
type Names map[string]Handler

// ErrNoHandler declines an attempt when a handler returns it. The attempt does not count as failed, and the scheduler
// offers the task to the other workers first. A task that is declined 1,000 times, which takes about ten hours, fails.
var ErrNoHandler = errors.New("no handler")

// Handle calls the handler for the attempt's task name. If there is none, it returns ErrNoHandler.
func (n Names) Handle(ctx context.Context, a *Attempt) ([]byte, error) {
	if h := n[a.Name]; h != nil {
		return h(ctx, a)
	}
	return nil, noHandler{fail(-5, "no handler for task name %q", a.Name)}
}

// A noHandler is both ErrNoHandler and the error that it wraps.
type noHandler struct{ error }

func (e noHandler) Is(target error) bool { return target == ErrNoHandler }
func (e noHandler) Unwrap() error        { return e.error }

// Func returns a Handler that decodes the task's payload from JSON, calls f, and encodes f's result as JSON.
// It declines a task that sets a field which In lacks, and fails one whose payload In cannot hold; see "Values" in dtss_go(7).
func Func[In, Out any](f func(context.Context, In) (Out, error)) Handler {
	return func(ctx context.Context, a *Attempt) ([]byte, error) {
		var in In
		if err := a.decodeArguments(&in); err != nil {
			if !errors.As(err, &noHandler{}) { // An unknown field is ordinary during a deploy, and "dtss why" names it.
				warnOnce("this worker cannot read the payload of a task named %q; see dtss show", a.Name)
			}
			return nil, declineIf(err, fail(-2, "payload: %v", err))
		}
		out, err := f(ctx, in)
		if err != nil {
			return nil, err
		}
		result, err := encodeResult(out)
		if err != nil { // A retry would only repeat the side effects of f.
			return nil, Fatal(fmt.Errorf("cannot encode the result: %w", err))
		}
		return result, nil
	}
}

// Call submits t with in as its JSON payload, waits for the task to finish, and decodes its JSON result. It is the
// counterpart of Func.
func Call[Out any](ctx context.Context, j *Jobs, t Task, in any) (out Out, err error) {
	if t, err = (Kind[any, Out]{task: &t, receiver: chosenType}).Task(in); err != nil {
		return out, err
	}
	ids, err := j.Submit(ctx, t)
	if err != nil {
		return out, err
	}
	return Job[Out]{ID: ids[0]}.Result(ctx, j)
}

// A Kind ties a task name and its options to a function, so that the compiler checks the arguments of every submission.
type Kind[In, Out any] struct {
	// The pointer keeps a Kind within 128 bytes. For a larger one, Go 1.19 compiles the method value kind.Handle into a closure
	// that points to a stack frame.
	task      *Task
	handle    Handler
	configure []func(In, *Task)
	isPython  bool
	isDurable bool
	receiver  receiver // of the arguments
}

// Define returns a Kind whose tasks are like t and run f. Arguments and results are encoded as JSON.
func Define[In, Out any](t Task, f func(context.Context, In) (Out, error)) Kind[In, Out] {
	return Kind[In, Out]{task: &t, handle: Func(f)}
}

// Durable returns a copy of k whose function can sleep, receive messages and suspend for results; see the function Durable.
// Its tasks cannot have Debounce, which would cancel a job while it waits.
func (k Kind[In, Out]) Durable() Kind[In, Out] {
	k.handle, k.isDurable = Durable(k.handle), true
	return k
}

// With returns a copy of k that calls configure for each task. Use it to compute keys from the arguments, or to change an
// option for one submission. The task's Headers, Labels, Concurrency and Rates are not nil, and configure may modify them.
// The keys of a map that it assigns to Concurrency or Rates are added to the earlier ones; delete() or nil removes keys.
func (k Kind[In, Out]) With(configure func(in In, t *Task)) Kind[In, Out] {
	k.configure = append(k.configure[:len(k.configure):len(k.configure)], configure)
	return k
}

// mergeLimits adds later to earlier, which the task owns, and returns it. If later is nil, it returns no keys.
func mergeLimits[V any](earlier, later map[string]V) map[string]V {
	if later == nil {
		return map[string]V{}
	}
	for key, limit := range later {
		earlier[key] = limit
	}
	return earlier
}

// Name returns the name of the kind's tasks.
func (k Kind[In, Out]) Name() string { return k.template().Name }

// template returns the task that was passed to Define.
func (k Kind[In, Out]) template() Task {
	if k.task == nil {
		return Task{}
	}
	return *k.task
}

// Handle is the kind's Handler.
func (k Kind[In, Out]) Handle(ctx context.Context, a *Attempt) ([]byte, error) {
	return k.handle(ctx, a)
}

// Task returns the task for these arguments, for SubmitTx, Schedule, or a Submit of several tasks. It returns
// ErrInvalid if the arguments would not arrive equal.
func (k Kind[In, Out]) Task(in In) (t Task, err error) {
	t = k.template()
	var zones string
	if t.Payload, err = json.Marshal(in); err == nil {
		err = findLoss(in, k.receiver)
	}
	if err == nil {
		zones, err = headerForZones(in, t.Payload)
	}
	if err != nil {
		return t, fail(ErrInvalid.Code, "payload: %v", err)
	}
	if len(k.configure) > 0 {
		t.Headers, t.Labels, t.Concurrency, t.Rates = clone(t.Headers), clone(t.Labels), clone(t.Concurrency), clone(t.Rates)
		t.Tags, t.After = append([]string{}, t.Tags...), append([]uint64{}, t.After...)
		t.AfterRefs = append([]Ref(nil), t.AfterRefs...)
	}
	for _, configure := range k.configure {
		concurrency, rates := t.Concurrency, t.Rates
		configure(in, &t)
		t.Concurrency, t.Rates = mergeLimits(concurrency, t.Concurrency), mergeLimits(rates, t.Rates)
	}
	if k.isDurable && t.Debounce != (Debounce{}) {
		return t, fail(ErrInvalid.Code, "the durable task %q cannot have Debounce, which would cancel it while it waits; "+
			"submit it from an ordinary task that has Debounce", t.Name)
	}
	if zones != "" {
		t.Headers = clone(t.Headers)
		t.Headers[zonesHeader] = zones
	}
	if k.isPython {
		err = t.tagCall()
	}
	return t, err
}

// Submit submits one task with these arguments.
func (k Kind[In, Out]) Submit(ctx context.Context, j *Jobs, in In) (Job[Out], error) {
	jobs, err := k.SubmitMany(ctx, j, []In{in})
	if err != nil {
		return Job[Out]{}, err
	}
	return jobs[0], nil
}

// SubmitTx submits one task as part of tx; see Jobs.SubmitTx. The job has a Ref instead of an ID.
func (k Kind[In, Out]) SubmitTx(ctx context.Context, j *Jobs, tx *sql.Tx, in In) (job Job[Out], err error) {
	t, err := k.Task(in)
	if err == nil {
		job.Ref, err = j.SubmitTx(ctx, tx, t)
	}
	return job, err
}

// SubmitMany atomically submits one task for each element, up to 10,000.
func (k Kind[In, Out]) SubmitMany(ctx context.Context, j *Jobs, ins []In) (jobs []Job[Out], err error) {
	if len(ins) == 0 {
		return []Job[Out]{}, nil
	}
	tasks, err := k.tasks(ins)
	if err != nil {
		return nil, err
	}
	ids, err := j.Submit(ctx, tasks...)
	for _, id := range ids {
		jobs = append(jobs, Job[Out]{ID: id})
	}
	return jobs, err
}

// SubmitManyTx submits one task for each element as part of tx; see Jobs.SubmitManyTx. The jobs have a Ref instead of an ID.
func (k Kind[In, Out]) SubmitManyTx(ctx context.Context, j *Jobs, tx *sql.Tx, ins []In) (jobs []Job[Out], err error) {
	tasks, err := k.tasks(ins)
	if err != nil {
		return nil, err
	}
	refs, err := j.SubmitManyTx(ctx, tx, tasks...)
	if err != nil {
		return nil, err
	}
	jobs = make([]Job[Out], len(refs))
	for i, ref := range refs {
		jobs[i].Ref = ref
	}
	return jobs, nil
}

func (k Kind[In, Out]) tasks(ins []In) (tasks []Task, err error) {
	tasks = make([]Task, len(ins))
	for i, in := range ins {
		if tasks[i], err = k.Task(in); err != nil {
			return nil, err
		}
	}
	return tasks, nil
}

// A NamedHandler is a handler that knows its task name, such as a Kind.
type NamedHandler interface {
	Name() string
	Handle(ctx context.Context, a *Attempt) ([]byte, error)
}

// Handlers returns a Handler for all these kinds. It panics if two of them have the same name.
func Handlers(kinds ...NamedHandler) Handler {
	all := Names{}
	for _, kind := range kinds {
		if all[kind.Name()] != nil {
			panic("dtss: two handlers have the task name " + strconv.Quote(kind.Name()))
		}
		all[kind.Name()] = kind.Handle
	}
	return all.Handle
}
