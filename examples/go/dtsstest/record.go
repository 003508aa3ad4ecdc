// SPDX-License-Identifier: MIT

package dtsstest

import (
	"context"
	"encoding/json"
	"sync"

	"dtss"
	"dtss/internal/offline"
)

// A Recorder holds the tasks and messages that were sent with the context of Record.
type Recorder struct {
	mu    sync.Mutex
	tasks []dtss.Task
	sent  []Sent
}

// Sent is a recorded message. Its Value is a json.RawMessage.
type Sent struct {
	To dtss.Recipient
	dtss.Message
}

// Record returns a context with which Submit, SubmitTx and their variants record their tasks instead of sending them. Use it
// to test code that submits tasks; that code's *dtss.Jobs may be nil. The tasks get the IDs 1001, 1002 and so on. A task with
// the Queue and Key of an earlier one is a duplicate: it gets that task's ID, and is not recorded again.
//
// Send and its variants record their messages likewise.
//
// If the *dtss.Jobs is connected, its scheduler validates each task. Otherwise only common mistakes are rejected.
func Record(ctx context.Context) (context.Context, *Recorder) {
	r := &Recorder{}
	return intercept(ctx, r.add, r.addMessage), r
}

func intercept(ctx context.Context, submit func(dtss.Task) (uint64, bool), send func(offline.Envelope) (uint64, error)) context.Context {
	return context.WithValue(context.WithValue(ctx, offline.RecorderKey{}, submit), offline.SenderKey{}, send)
}

func (r *Recorder) addMessage(e offline.Envelope) (recipient uint64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	to := dtss.Recipient{ID: e.ID, Key: e.TaskKey, Queue: e.Queue, Ref: dtss.Ref(e.Ref)}
	r.sent = append(r.sent, Sent{to, dtss.Message{Name: e.Name, Value: json.RawMessage(e.Value), Key: e.Key}})
	return e.ID, nil
}

// Messages returns the recorded messages in the order in which they were sent.
func (r *Recorder) Messages() []Sent {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]Sent(nil), r.sent...)
}

func (r *Recorder) add(t dtss.Task) (id uint64, duplicate bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := 0; t.Key != "" && i < len(r.tasks); i++ {
		if r.tasks[i].Key == t.Key && queueOf(r.tasks[i]) == queueOf(t) {
			return uint64(1001 + i), true
		}
	}
	r.tasks = append(r.tasks, t)
	return uint64(1000 + len(r.tasks)), false
}

func queueOf(t dtss.Task) string {
	if t.Queue == "" {
		return "default"
	}
	return t.Queue
}

// Tasks returns the recorded tasks in the order of their submission.
func (r *Recorder) Tasks() []dtss.Task {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]dtss.Task(nil), r.tasks...)
}
