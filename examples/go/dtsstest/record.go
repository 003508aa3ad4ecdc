// SPDX-License-Identifier: MIT

package dtsstest

import (
	"context"
	"sync"

	"dtss"
	"dtss/internal/offline"
)

// A Recorder holds the tasks that were submitted with the context of Record.
type Recorder struct {
	mu    sync.Mutex
	tasks []dtss.Task
}

// Record returns a context with which Submit and SubmitTx record their tasks instead of sending them. Use it to test code
// that submits tasks; that code's *dtss.Jobs may be nil. The tasks get the IDs 1001, 1002 and so on.
func Record(ctx context.Context) (context.Context, *Recorder) {
	r := &Recorder{}
	return context.WithValue(ctx, offline.RecorderKey{}, r.add), r
}

func (r *Recorder) add(t dtss.Task) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tasks = append(r.tasks, t)
	return uint64(1000 + len(r.tasks))
}

// Tasks returns the recorded tasks in the order of their submission.
func (r *Recorder) Tasks() []dtss.Task {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]dtss.Task(nil), r.tasks...)
}
