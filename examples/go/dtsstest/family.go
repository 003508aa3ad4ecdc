// SPDX-License-Identifier: MIT

package dtsstest

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dtss"
	"dtss/internal/offline"
)

// A family is the job of New, and the tasks that it and they have submitted. They share IDs, keys and a simulated clock.
type family struct {
	mu        sync.Mutex
	handler   dtss.Handler // of the submitted tasks; nil: they do not run
	submitted Recorder
	jobs      map[uint64]*Job
	now       time.Duration
}

// RunChildren lets the job wait for the tasks that it submits. They run with this handler, one at a time, while the job waits.
// Pass the application's handlers, or stubs that return prepared results. Call it before the first attempt.
func (j *Job) RunChildren(handler dtss.Handler) { j.family.handler = handler }

// Elapsed returns the simulated time that sleeps, timeouts and the backoffs of steps have skipped so far.
func (j *Job) Elapsed() time.Duration {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	return j.family.now
}

// Children returns the tasks that the job has submitted so far. For a job that is not durable, that needs RunChildren.
func (j *Job) Children() []*Job {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	return append([]*Job(nil), j.children...)
}

// State returns the state of the task after its last attempt. It is Ready before the first one.
func (j *Job) State() dtss.State {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	return j.state
}

// job returns the job with this ID, or nil.
func (f *family) job(id uint64) *Job {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.jobs[id]
}

func (s *store) Has(id uint64) bool { return s.job.family.job(id) != nil }

// add creates a job. The caller holds the lock, unless the family is new.
func (f *family) add(id uint64, handler dtss.Handler, task dtss.Task) *Job {
	if task.Queue = queueOf(task); task.Attempts == 0 {
		task.Attempts = 1
	}
	f.jobs[id] = &Job{family: f, id: id, handler: handler, task: task, number: 1, state: dtss.Ready, crashes: map[string]bool{},
		mailbox: mailbox{keys: map[string]bool{}}, waits: map[string]*pendingWait{}}
	return f.jobs[id]
}

// submit adds a child of the parent, unless its key is in use.
func (f *family) submit(parent *Job, t dtss.Task, isParentDurable bool) (id uint64, duplicate bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if id, duplicate = f.submitted.add(t); !duplicate {
		child := f.add(id, f.handler, t)
		child.isAttached = !t.Detach && (isParentDurable || parent.isAttached)
		parent.children = append(parent.children, child)
	}
	return id, duplicate
}

// send delivers a message if the recipient belongs to the family. Any other recipient is assumed to exist.
func (f *family) send(e offline.Envelope) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, j := range f.jobs {
		hasKey := e.TaskKey != "" && e.TaskKey == j.task.Key && queueOf(dtss.Task{Queue: e.Queue}) == j.task.Queue
		if hasKey || e.ID == id || e.Ref == fmt.Sprint(id) {
			return id, j.deliver(e)
		}
	}
	return e.ID, nil
}

// haveFinished counts a task outside the family as finished. Here and below, the caller holds the lock.
func (f *family) haveFinished(ids []uint64) bool {
	for _, id := range ids {
		if j := f.jobs[id]; j != nil && j.state < dtss.Succeeded {
			return false
		}
	}
	return true
}

// unfinishedDescendants returns them with each parent before its children.
func (j *Job) unfinishedDescendants() (all []*Job) {
	for _, child := range j.children {
		if child.state < dtss.Succeeded {
			all = append(all, child)
		}
		all = append(all, child.unfinishedDescendants()...)
	}
	return all
}

// nextEvent returns the descendant that runs next while j waits. If none can, it moves the clock to the earliest deadline.
// It returns false if j can resume, or if only a message from the test can change anything.
func (j *Job) nextEvent() (next *Job, ok bool) {
	f := j.family
	f.mu.Lock()
	defer f.mu.Unlock()
	if !j.isWaiting() {
		return nil, false
	}
	var earliest *pendingWait
	for _, other := range append(j.unfinishedDescendants(), j) {
		if !other.isWaiting() && other.handler != nil && f.haveFinished(other.task.After) {
			return other, true
		}
		if w := other.suspendedFor; w != nil && w.HasTimeout && (earliest == nil || w.deadline < earliest.deadline) {
			earliest = w
		}
	}
	if earliest != nil {
		f.now = earliest.deadline
	}
	return nil, earliest != nil
}

// advance runs descendants and skips time until j's wait ends. It returns false if the wait is still pending.
func (j *Job) advance(ctx context.Context) bool {
	for n := 0; n < eventsMax && ctx.Err() == nil; n++ {
		next, ok := j.nextEvent()
		if !ok {
			break
		}
		if next != nil {
			next.attempt(ctx)
		}
	}
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	return !j.isWaiting()
}

// failedDependency returns a task of the family that j depends on and that has not succeeded, or nil.
func (j *Job) failedDependency() *Job {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	for _, id := range j.task.After {
		if other := j.family.jobs[id]; other != nil && other.state > dtss.Succeeded {
			return other
		}
	}
	return nil
}

// finish runs a submitted task and its dependencies to their end. It returns nil if the task cannot get there.
func (f *family) finish(ctx context.Context, id uint64) *Job {
	j := f.job(id)
	if j != nil && j.State() >= dtss.Succeeded {
		return j
	}
	if j == nil || id == rootID || j.handler == nil {
		return nil
	}
	for _, dependency := range j.task.After {
		f.finish(ctx, dependency)
	}
	if j.Run(ctx).State < dtss.Succeeded {
		return nil
	}
	return j
}

func (s *store) Finish(id uint64) (outcome any, result []byte, ok bool) {
	j := s.job.family.finish(s.testCtx, id)
	if j == nil {
		return nil, nil, false
	}
	return *j.outcome(), j.Results[len(j.Results)-1].Value, true
}

// outcome describes a finished job.
func (j *Job) outcome() *dtss.TaskError {
	last := j.Results[len(j.Results)-1]
	e := &dtss.TaskError{Task: j.id, Name: j.task.Name, Outcome: dtss.Outcome{State: last.State, Attempts: j.number - 1}}
	switch last.State {
	case dtss.Succeeded:
		e.ReasonCode = "succeeded"
	case dtss.Cancelled:
		e.ReasonCode = j.cancelReason
	case dtss.Skipped:
		e.ReasonCode, e.Cause = "dependency", j.failedDependency().outcome()
	default:
		e.ReasonCode, e.ExitCode, e.Detail = "exit", 1, last.Err.Error()
	}
	return e
}

func (s *store) HasInputs() bool {
	for _, tag := range s.job.task.Tags {
		if tag == offline.InputsTag {
			return s.job.id != rootID
		}
	}
	return false
}
