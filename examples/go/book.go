// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
)

// A book holds the step records of an attempt's task; see the man page dtss_steps(7).
type book struct {
	mu          sync.Mutex
	history     history
	isRead      bool
	records     map[string]*record // those that are stored
	unreplayed  map[string]*record // those of earlier runs that this run has not reached
	newest      string             // the name of the last record of earlier runs
	inherited   map[string]*record // those of earlier runs
	lastMessage map[string]uint64  // for each message name, the number of the last one that is recorded
	size        int                // the length of the attempt's stream
	unacked     *batch             // The stream may or may not end with it, so it is sent again before any other.

	// These record an error. They are stored only if the handler continues, so that a retry repeats the failed call.
	pending []*record
}

// history is what an assignment says about the steps of earlier attempts.
type history uint8

const (
	historyCopy      history = iota // The attempt's stream must start with a copy of them.
	historyNone                     // There are none.
	historyContinued                // The attempt appends to them.
)

// A batch is the data of one append, which is atomic.
type batch struct {
	data    []byte
	records []*record
}

func (b *book) index(records []*record) {
	for _, r := range records {
		b.records[r.name] = r
		if r.messageNumber > b.lastMessage[r.messageName] {
			b.lastMessage[r.messageName] = r.messageNumber
		}
	}
}

// readBook reads the records of earlier attempts, once. The caller holds the book's lock.
func (a *Attempt) readBook(ctx context.Context) error {
	b := &a.book
	if b.isRead {
		return nil
	}
	var stream []byte
	err := a.watch(ctx, func() (err error) {
		stream, err = a.readSteps(ctx)
		return err
	})
	if err != nil {
		return err
	}
	records, err := decodeRecords(stream)
	if err != nil {
		return err
	}
	b.records, b.lastMessage = make(map[string]*record, len(records)), map[string]uint64{}
	b.index(records)
	b.isRead, b.unreplayed, b.inherited = true, clone(b.records), clone(b.records)
	if len(records) > 0 {
		b.newest = records[len(records)-1].name
	}
	if b.history == historyCopy && len(stream) > 0 {
		b.unacked = &batch{data: stream}
	} else {
		b.size = len(stream)
	}
	return nil
}

func (a *Attempt) readSteps(ctx context.Context) (stream []byte, err error) {
	if a.offline != nil {
		return a.offline.Steps(), nil
	}
	for isLast := a.book.history == historyNone; !isLast; {
		r, err := a.jobs.ask(ctx, askLogRead, func(w *writer) {
			w.u64(a.Task)
			w.u32(0) // the last attempt that has steps
			w.u32(streamSteps)
			w.u64(uint64(len(stream)))
			w.u32(logChunkMax)
		})
		if err != nil {
			return nil, err
		}
		r.take(8 + 4 + 1) // offset, attempt, ended
		page := r.take(uint64(r.u32()))
		if r.bad {
			return nil, fail(ErrCorrupt.Code, "the scheduler's response with the task's steps is truncated")
		}
		stream, isLast = append(stream, page...), len(page) < logChunkMax
	}
	return stream, nil
}

// recall returns the stored or pending record with this name, or nil. The record then counts as replayed.
func (a *Attempt) recall(ctx context.Context, name string) (*record, error) {
	b := &a.book
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := a.readBook(ctx); err != nil {
		return nil, err
	}
	if r := b.records[name]; r != nil {
		delete(b.unreplayed, name)
		return r, nil
	}
	for _, r := range b.pending {
		if r.name == name {
			return r, nil
		}
	}
	return nil, nil
}

// record returns once the records are stored. It waits for an outage to end, until ctx is done.
func (a *Attempt) record(ctx context.Context, records ...*record) error {
	a.book.mu.Lock()
	defer a.book.mu.Unlock()
	return a.appendRecords(ctx, records)
}

// postpone keeps the records of an error until flush is called.
func (b *book) postpone(records ...*record) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pending = append(b.pending, records...)
}

// forgetNested drops the pending errors inside a step that has failed.
func (b *book) forgetNested(step string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var kept []*record
	for _, r := range b.pending {
		if !strings.HasPrefix(r.name, step+"/") {
			kept = append(kept, r)
		}
	}
	b.pending = kept
}

// flush stores the pending errors, and settles an append whose outcome is unknown. Call it before new work starts.
func (a *Attempt) flush(ctx context.Context) error {
	b := &a.book
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.pending) == 0 && (b.unacked == nil || len(b.unacked.records) == 0) {
		return nil
	}
	err := a.appendRecords(ctx, b.pending)
	if err == nil {
		b.pending = nil
	}
	return err
}

// appendRecords stores the records in order, with as few appends as possible. The caller holds the book's lock.
func (a *Attempt) appendRecords(ctx context.Context, records []*record) error {
	b := &a.book
	if err := a.readBook(ctx); err != nil {
		return err
	}
	if b.unacked != nil {
		if err := a.appendBatch(ctx, b.unacked); err != nil {
			return err
		}
	}
	var batches []*batch
	size := b.size
	for _, r := range records {
		if b.records[r.name] != nil {
			continue
		}
		data := r.encode()
		if size += len(data); size > stepsMax && strings.HasPrefix(r.name, reservedPrefix) {
			return Fatal(refuse(ErrTooBig.Code, "the awaited results, messages and steps of this job exceed the limit of "+
				"%d MiB; return less from each job, such as an ID, or split the job", stepsMax>>20))
		} else if size > stepsMax {
			return unrecorded(ErrTooBig, r.name, "return smaller values, or split the task",
				fmt.Sprintf("the task's steps would total %d bytes, but the limit is %d", size, stepsMax))
		}
		if len(batches) == 0 || len(batches[len(batches)-1].data)+len(data) > stepsChunkMax {
			batches = append(batches, &batch{})
		}
		last := batches[len(batches)-1]
		last.data, last.records = append(last.data, data...), append(last.records, r)
	}
	for _, next := range batches {
		if err := a.appendBatch(ctx, next); err != nil {
			return err
		}
	}
	return nil
}

// appendBatch sends one append. The caller holds the book's lock.
func (a *Attempt) appendBatch(ctx context.Context, next *batch) (err error) {
	b := &a.book
	if a.offline != nil {
		err = a.offline.Append(next.data, completedSteps(next.records))
	} else if a.jobs != nil {
		err = a.watch(ctx, func() error {
			return persist(ctx, func() error { return a.store(ctx, streamSteps, uint64(b.size), next.data) })
		})
	}
	_, isRefusal := err.(*Error)
	switch {
	case err == nil:
		b.size, b.unacked = b.size+len(next.data), nil
		b.index(next.records)
	case errors.Is(err, ErrOffset): // The steps that the attempt has read are gone, so it must start again.
		return outage{err}
	case !isRefusal:
		b.unacked = next
	}
	return err
}

// completedSteps returns the names of the handler's own steps that have succeeded.
func completedSteps(records []*record) (names []string) {
	for _, r := range records {
		if r.kind == stepValue && !strings.HasPrefix(r.name, reservedPrefix) {
			names = append(names, r.name)
		}
	}
	return names
}

// lastMessageOf returns the number of the last recorded message with this name, or 0.
func (b *book) lastMessageOf(name string) uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lastMessage[name]
}

// isInherited reports whether an earlier run has stored the record with this name.
func (b *book) isInherited(name string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.inherited[name] != nil
}

// isNewest reports whether no earlier run has recorded any work after the record with this name, or after one of its marks.
func (b *book) isNewest(name string, marks ...string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, mark := range marks {
		if b.newest == mark {
			return true
		}
	}
	return b.newest == name || b.inherited[name] == nil
}

// firstUnreplayed returns the lowest name that matches among the records of earlier runs that this run has not reached, or "".
func (b *book) firstUnreplayed(matches func(*record) bool) (first string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, r := range b.unreplayed {
		if (first == "" || name < first) && matches(r) {
			first = name
		}
	}
	return first
}

// firstSkipped returns the name of a record that a complete replay would have reached, or "".
func (b *book) firstSkipped() string {
	return b.firstUnreplayed(func(r *record) bool {
		isTry := strings.HasPrefix(r.name, tryPrefix) || strings.HasPrefix(r.name, backoffPrefix)
		return !isTry && !b.isNested(r.name)
	})
}

// isNested reports whether a step belongs to a recorded step, whose replay skips it. The caller holds the lock.
func (b *book) isNested(name string) bool {
	for i, c := range name {
		if c == '/' && b.records[name[:i]] != nil {
			return true
		}
	}
	return isShortened(name) // Its parent is unknown.
}
