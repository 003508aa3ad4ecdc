// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/json"
	"errors"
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

// A noHandler is both ErrNoHandler and ErrNotFound.
type noHandler struct{ error }

func (e noHandler) Is(target error) bool { return target == ErrNoHandler }
func (e noHandler) Unwrap() error        { return e.error }

// Func returns a Handler that decodes the task's payload from JSON, calls f, and encodes f's result as JSON.
func Func[In, Out any](f func(context.Context, In) (Out, error)) Handler {
	return func(ctx context.Context, a *Attempt) ([]byte, error) {
		var in In
		if err := json.Unmarshal(a.Payload, &in); err != nil {
			return nil, fail(-2, "payload: %v", err)
		}
		out, err := f(ctx, in)
		if err != nil {
			return nil, err
		}
		return json.Marshal(out)
	}
}

// Call submits t with in as its JSON payload, waits for the task to finish, and decodes its JSON result. It is the
// counterpart of Func.
func Call[Out any](ctx context.Context, j *Jobs, t Task, in any) (out Out, err error) {
	if t.Payload, err = json.Marshal(in); err != nil {
		return out, fail(-2, "payload: %v", err)
	}
	ids, err := j.Submit(ctx, t)
	if err != nil {
		return out, err
	}
	result, err := j.Result(ctx, ids[0])
	if err != nil {
		return out, err
	}
	if err := json.Unmarshal(result, &out); err != nil {
		return out, fail(-13, "result of task %d: %v", ids[0], err)
	}
	return out, nil
}
