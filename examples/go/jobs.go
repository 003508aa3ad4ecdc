// SPDX-License-Identifier: MIT

// Package dtss submits tasks and works on them, with all programs that name the same file or the same scheduler. It speaks
// as man page dtss_link(7) says and needs nothing but the standard library; dtss_go(7) is its manual.
package dtss

import (
	"context"
	"fmt"
	"sort"
	"time"
)

// Options for Open. Zero is the default everywhere.
type Options struct {
	Worker string   // the name of the program as a worker, if no other has it
	Tags   []string // what that can do: it is given only tasks whose tags it has
	Token  string   // that a dtss://HOST:PORT wants

	// StopWait is how long a Work that ends waits for the server after its last handler has returned; 0: 5 seconds.
	StopWait time.Duration
}

// Open joins those who share a file, or "dtss://HOST:PORT". Who serves the file is started when nobody does; when it is gone
// later, calls wait until it is there again. "" is in memory, for this Jobs alone: that needs libdtss, and the build tag
// dtss_embed.
func Open(ctx context.Context, path string) (*Jobs, error) {
	return Options{}.Open(ctx, path)
}

// A Task is what to run. Zero is the default everywhere.
type Task struct {
	Name     string
	Payload  []byte
	Queue    string
	Key      string   // unique in the queue: with it a second submit makes nothing new
	Argv     []string // for agents, which run processes
	Env      map[string]string
	Dir      string            // of the process; "": the agent's choice
	Tags     []string          // a worker must have all of them
	Needs    map[string]uint64 // resources, of which it must have that much free
	Labels   map[string]string // to be found by
	After    []uint64          // tasks that must succeed first
	Priority int               // higher first
	Attempts int               // at most so many; 0: 1
	Backoff  time.Duration
	Timeout  time.Duration // of one attempt
	Start    time.Time     // not before
}

func ms(d time.Duration) uint64 {
	return uint64((d + time.Millisecond - 1) / time.Millisecond)
}

func (t *Task) check() error {
	switch {
	case t.Priority != int(int32(t.Priority)):
		return fail(-2, "Priority: %d is not one of 32 bits", t.Priority)
	case t.Attempts < 0:
		return fail(-2, "Attempts: %d, expected none or more", t.Attempts)
	case t.Backoff < 0 || t.Timeout < 0:
		return fail(-2, "Backoff, Timeout: expected none or more")
	}
	return nil
}

func names[V any](m map[string]V) []string {
	all := make([]string, 0, len(m))
	for name := range m {
		all = append(all, name)
	}
	sort.Strings(all)
	return all
}

func (t *Task) encode(w *writer) {
	w.u32(0) // flags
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
	w.u64(0) // backoff_ms_max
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

// Submit returns when the tasks are stored, all of them or none.
func (j *Jobs) Submit(ctx context.Context, tasks ...Task) ([]uint64, error) {
	for i := range tasks {
		if err := tasks[i].check(); err != nil {
			return nil, err
		}
	}
	r, err := j.ask(ctx, askSubmit, func(w *writer) {
		w.u32(uint32(len(tasks)))
		for i := range tasks {
			w.b = append(w.b, thing(kindSpec, 1, tasks[i].encode)...)
		}
	})
	if err != nil {
		return nil, err
	}
	var ids []uint64
	for n := r.u32(); n > 0 && !r.bad; n-- {
		ids = append(ids, r.u64())
	}
	if r.bad || len(ids) != len(tasks) {
		return nil, fail(-13, "%d ids for %d tasks", len(ids), len(tasks))
	}
	return ids, nil
}

// A State of a task. Those from Succeeded on are final.
type State uint8

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return fmt.Sprintf("state %d", uint8(s))
}

// An Outcome is what has become of a task so far.
type Outcome struct {
	State    State
	Attempts int    // that were begun
	ExitCode int    // of the last
	Detail   string // a sentence about its end
}

// Get says how a task is now.
func (j *Jobs) Get(ctx context.Context, id uint64) (Outcome, error) {
	var o Outcome
	r, err := j.ask(ctx, askGet, func(w *writer) { w.u64(id) })
	if err != nil {
		return o, err
	}
	r.take(16) // id, retry_of
	o.State = State(r.u8())
	r.take(2 + 2*4 + 4*8)
	r.inner() // its specification
	o.Attempts = int(r.u32())
	for i := 0; i < o.Attempts && !r.bad; i++ {
		r.take(4 + 1 + 5*8)
		r.text() // worker
		r.u8()   // cause
		o.ExitCode = r.i32()
		r.take(4 + 4)
		o.Detail = r.text()
	}
	if r.bad {
		return o, fail(-13, "task %d: its answer is too short", id)
	}
	return o, nil
}

// Wait returns when the task has ended, in whatever way.
func (j *Jobs) Wait(ctx context.Context, id uint64) (Outcome, error) {
	for {
		o, err := j.look(ctx, id)
		if err != nil || o.State >= Succeeded {
			return o, err
		}
	}
}

// look says how a task is now, and if it has not ended waits until it may have.
func (j *Jobs) look(ctx context.Context, id uint64) (Outcome, error) {
	news := j.listen(id)
	defer j.leave(id)
	o, err := j.Get(ctx, id)
	if err != nil || o.State >= Succeeded {
		return o, err
	}
	select {
	case <-news:
		return o, nil
	case <-ctx.Done():
		return o, ctx.Err()
	case <-j.done:
		return o, ErrClosed
	}
}

// Result waits for the end of the task and returns what it left, nil when that is nothing. A *TaskError says that it did not
// succeed.
func (j *Jobs) Result(ctx context.Context, id uint64) ([]byte, error) {
	o, err := j.Wait(ctx, id)
	if err != nil {
		return nil, err
	}
	if o.State != Succeeded {
		return nil, &TaskError{id, o}
	}
	r, err := j.ask(ctx, askLogRead, func(w *writer) {
		w.u64(id)
		w.u32(0) // the last attempt
		w.u32(streamResult)
		w.u64(0)
		w.u32(resultMax)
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

// Output returns what the last attempt has written to Stdout or Stderr so far, as far as the beginning is kept.
func (j *Jobs) Output(ctx context.Context, id uint64, stream uint32) ([]byte, error) {
	var all []byte
	for {
		r, err := j.ask(ctx, askLogRead, func(w *writer) {
			w.u64(id)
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

// Cancel ends a task, and stops who works on it.
func (j *Jobs) Cancel(ctx context.Context, id uint64) error {
	_, err := j.ask(ctx, askCancel, func(w *writer) { w.u64(id) })
	return err
}
