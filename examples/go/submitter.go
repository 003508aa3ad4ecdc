// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"strings"
)

// This file tells the scheduler which attempt makes a submission, so that it can refuse one that was cancelled or superseded.

const (
	submitterLen = 8 + 8 + 1 + 4 // the encoded task, fencing token and flags, and no step
	uniqueSuffix = "~dtss"       // The scheduler appends it to the key of a unique task that passes over another one.
	snoozeAdvice = "; to run it again, return dtss.Snooze"
)

// A submitter is the zero value for a submission that comes from no handler.
type submitter struct {
	task, fence uint64
	detach      bool
	durable     bool   // The tasks are attached to the submitter, even inside a step.
	step        string // The scheduler executes the request once for this step of the task.
}

// ownAttempt returns the attempt of ctx if its task is in the store of j, and otherwise nil.
func (j *Jobs) ownAttempt(ctx context.Context) *Attempt {
	a := Current(ctx)
	if a == nil || a.jobs == nil || j == nil {
		return nil
	}
	if a.jobs != j && (j.path == "" || a.jobs.path != j.path) {
		return nil
	}
	return a
}

// submitterOf returns the submitter of these tasks, which must agree on Detach because they are accepted together.
func (j *Jobs) submitterOf(ctx context.Context, step string, tasks []Task) (submitter, error) {
	from := j.submitterFor(ctx, step)
	from.durable = j.ownAttempt(ctx).isDurable()
	for i := range tasks {
		if from.detach = tasks[0].Detach; tasks[i].Detach != from.detach {
			return from, fail(ErrInvalid.Code, "Detach is set for only some of the tasks; submit those in a call of their own")
		}
	}
	return from, nil
}

// submitterFor returns the submitter of a request with this context. step is the name of the request's record, or "".
func (j *Jobs) submitterFor(ctx context.Context, step string) submitter {
	if a := j.ownAttempt(ctx); a != nil {
		return submitter{task: a.Task, fence: a.Fence, step: step}
	}
	return submitter{}
}

// parentInTx returns the task to which a task of a transaction is attached, or 0 if that task is independent.
func (j *Jobs) parentInTx(ctx context.Context, t *Task) uint64 {
	a := j.ownAttempt(ctx)
	if a == nil || t.Detach {
		return 0
	}
	if a.isDurable() || a.isAttached {
		return a.Task
	}
	return 0
}

// askFrom is like ask for a submission or a send.
func (j *Jobs) askFrom(ctx context.Context, kind uint32, from submitter, body func(w *writer)) (*reader, error) {
	if from == (submitter{}) {
		return j.ask(ctx, kind, body)
	}
	if err := j.awaitWelcome(ctx); err != nil {
		return nil, err
	}
	r, err := j.exchangeCall(ctx, kind, func() *call {
		c := j.newCall(kind, func(token uint64) []byte {
			return j.request(token, kind, func(w *writer) {
				body(w)
				from.encode(w)
			})
		})
		c.hasSubmitter = from.step == "" // A step must not be dropped for an older scheduler.
		return c
	})
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Reason == "submits_itself" {
		refusal.About += snoozeAdvice
	}
	return r, err
}

func (s submitter) encode(w *writer) {
	w.hasNews = true
	w.u32(noNews | requestSubmitter)
	w.u64(s.task)
	w.u64(s.fence)
	flags := uint8(0)
	if s.detach {
		flags |= submitterDetach
	}
	if s.durable {
		flags |= submitterDurable
	}
	w.u8(flags)
	w.given(s.step)
}

// dropSubmitter removes the field from the request, for a scheduler that cannot decode it.
func (c *call) dropSubmitter() {
	const maskLen = 4
	w := &writer{b: c.frame[:len(c.frame)-maskLen-submitterLen]}
	w.u32(noNews)
	c.frame, c.hasSubmitter = w.seal(kindRequest, 2), false
}

// checkNotItself refuses a task that would be merged into the attempt's own unique task. It stands in for the scheduler, which
// does not learn the submitter of a transaction's task, or of one that dtsstest records. a may be nil.
func (a *Attempt) checkNotItself(t *Task) error {
	if a == nil || !t.Unique || t.Name != a.Name || len(t.After)+len(t.AfterRefs) > 0 {
		return nil
	}
	queue, key := t.Queue, a.uniqueKey
	if queue == "" {
		queue = "default"
	}
	for key != t.Key && strings.HasSuffix(key, uniqueSuffix) {
		key = strings.TrimSuffix(key, uniqueSuffix)
	}
	if queue != a.Queue || key != t.Key {
		return nil
	}
	return fail(ErrState.Code, "the unique task %q submits itself, which would add no task"+snoozeAdvice, t.Name).
		because("submits_itself")
}

// checkInTx refuses a task of a transaction if the handler of ctx, which is still running, submits its own unique task.
func (j *Jobs) checkInTx(ctx context.Context, t *Task) error {
	a := Current(ctx)
	if a == nil || !t.Unique {
		return nil
	}
	if a.offline == nil && (j.ownAttempt(ctx) == nil || !a.isRunning()) {
		return nil
	}
	return a.checkNotItself(t)
}

// isRunning reports whether the attempt has neither ended nor been told to stop.
func (a *Attempt) isRunning() bool {
	a.jobs.mu.Lock()
	defer a.jobs.mu.Unlock()
	return a.state != ended && a.stop == 0
}

// checkRecorded applies the scheduler's rules to a task that a handler in dtsstest submits.
func checkRecorded(ctx context.Context, t *Task) error {
	a := Current(ctx)
	if a == nil || a.offline == nil {
		return nil
	}
	if !a.offline.IsCancelled() {
		return a.checkNotItself(t)
	}
	if t.Detach {
		return nil
	}
	return fail(ErrFenced.Code, "task %d was cancelled; to submit its cleanup, set Detach", a.Task).because("submitter_cancelled")
}
