// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"
)

// This file buffers an attempt's log and emitted values, and sends them to the scheduler.

const (
	logDelay = time.Second           // A line waits this long, so the lines of a short job travel with its outcome.
	valueGap = 50 * time.Millisecond // between two appends of values
)

// An output holds the streams that a handler writes without waiting. Its lock is taken before that of Jobs.
type output struct {
	mu          sync.Mutex
	log, values *outlet // nil until the first write
	failure     string  // the stack trace of a panic
	isReplaying bool    // An earlier run has stored what the handler writes now.
	isClosed    bool    // The handler has returned.
}

// An outlet is the buffer of one stream. The lock of the attempt's output guards all fields after sending.
type outlet struct {
	attempt *Attempt
	stream  uint32
	ctx     context.Context // ends when Work no longer waits for the scheduler
	sending sync.Mutex      // keeps the appends in order; it is taken before the output's lock

	pending []byte // whole lines that the scheduler has not acknowledged
	offset  uint64 // of pending in the stream
	written int    // the bytes of this run so far
	isFull  bool   // The log has reached its limit.
	refusal error  // Values were lost, so no later value may follow them.
	timer   *time.Timer
	sentAt  time.Time
}

// open returns the outlet in slot, which it creates if necessary. The caller holds the output's lock.
func (a *Attempt) open(slot **outlet, stream uint32) *outlet {
	if *slot == nil {
		*slot = &outlet{attempt: a, stream: stream}
		if a.worker != nil {
			(*slot).ctx = a.worker.storing
		}
	}
	return *slot
}

// hasOutput returns false for a nil Attempt, and for one that the program has built itself.
func (a *Attempt) hasOutput() bool { return a != nil && (a.worker != nil || a.offline != nil) }

// endReplay notes that the run has reached a step, wait, submit or send that has no record.
func (o *output) endReplay() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isReplaying = false
}

// write adds whole lines. Here and in schedule, the caller holds the output's lock.
func (o *outlet) write(lines string) {
	o.written += len(lines)
	switch store := o.attempt.offline; {
	case store == nil:
		o.pending = append(o.pending, lines...)
		o.schedule()
	case o.stream == streamValues:
		store.Emit(lines)
	default:
		store.Log(lines)
	}
}

func (o *outlet) schedule() {
	if o.timer != nil || len(o.pending) == 0 || o.attempt.output.isClosed {
		return
	}
	delay := logDelay
	if o.stream == streamValues {
		delay = time.Until(o.sentAt.Add(valueGap))
	}
	o.timer = time.AfterFunc(delay, func() {
		_ = o.flush() // After a temporary error, the lines are still pending.
		o.attempt.output.mu.Lock()
		defer o.attempt.output.mu.Unlock()
		o.timer = nil
		o.schedule()
	})
}

// flush returns when the lines that are pending now have been stored or dropped. An error means that some are still pending.
func (o *outlet) flush() error {
	o.sending.Lock()
	defer o.sending.Unlock()
	mu := &o.attempt.output.mu
	mu.Lock()
	defer mu.Unlock()
	for left := len(o.pending); left > 0; {
		chunk, offset := firstChunk(o.pending[:left]), o.offset
		o.sentAt = time.Now()
		mu.Unlock()
		err := o.send(o.stream, offset, chunk)
		mu.Lock()
		if isTemporary(err) {
			return err
		}
		if err != nil {
			o.drop(err)
			break
		}
		o.pending, o.offset, left = o.pending[len(chunk):], offset+uint64(len(chunk)), left-len(chunk)
	}
	return nil
}

// send makes one append. A refused one must not make the scheduler keep the record of a run that snoozes.
func (o *outlet) send(stream uint32, offset uint64, chunk []byte) error {
	a := o.attempt
	_, err := a.jobs.ask(o.ctx, askLogAppend, a.chunk(stream, offset, chunk))
	if _, isRefusal := err.(*Error); !isRefusal || mayPass(err) {
		a.jobs.mu.Lock()
		defer a.jobs.mu.Unlock()
		a.stored = true
	}
	return err
}

// firstChunk returns as many lines as one append can hold. No line is longer than that.
func firstChunk(lines []byte) []byte {
	if len(lines) <= logChunkMax {
		return lines
	}
	return lines[:bytes.LastIndexByte(lines[:logChunkMax], '\n')+1]
}

// drop discards the pending lines after a refusal. The caller holds the output's lock.
func (o *outlet) drop(refusal error) {
	o.pending = nil
	if o.stream != streamValues {
		return
	}
	o.refusal = refusal
	var e *Error
	if errors.As(refusal, &e) && e.Code != ErrFenced.Code {
		_ = o.attempt.Warn("lost_values", e.Reason) // The attempt may have no room for another warning.
	}
}

// sendAhead sends the rest of a closed log directly before the attempt's outcome, and does not wait for the response. It
// returns false if the outcome could then overtake the log.
func (o *outlet) sendAhead() bool {
	if !o.sending.TryLock() {
		return false
	}
	defer o.sending.Unlock()
	a, j := o.attempt, o.attempt.jobs
	a.output.mu.Lock()
	defer a.output.mu.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	hasRoom := j.conn != nil && len(j.unsent) == 0 && len(j.asked) < askedMax
	if !hasRoom || len(o.pending) == 0 {
		return false
	}
	j.unsent = append(j.unsent, j.newCall(askLogAppend, func(token uint64) []byte {
		return j.request(token, askLogAppend, a.chunk(o.stream, o.offset, o.pending))
	}))
	j.corked = true
	j.put()
	j.corked, a.stored, o.pending = false, true, nil
	return true
}

// close rejects further writes, and returns the outlets that the handler has used.
func (o *output) close() (log, values *outlet) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isClosed = true
	for _, used := range [...]*outlet{o.log, o.values} {
		if used != nil && used.timer != nil {
			used.timer.Stop()
		}
	}
	return o.log, o.values
}

// finishOutput sends the remaining values and lines before the outcome. f is the handler's failure, or nil. It returns the
// failure that ends the attempt.
func (a *Attempt) finishOutput(f *failure) *failure {
	log, values := a.output.close()
	if values != nil {
		err := persist(values.ctx, values.flush)
		if err == nil && values.ctx.Err() != nil && values.refusal != nil {
			err = values.refusal
		}
		if err != nil && (f == nil || f.continues()) {
			f = describe(outage{err})
		}
	}
	// The scheduler needs several steps to append to the log of an earlier run, and the next run appends to that of this one.
	isOnlyRun := a.book.history == historyNone && (f == nil || !f.continues())
	if log == nil || (isOnlyRun && a.output.failure == "" && log.sendAhead()) {
		return f
	}
	_ = log.flush() // A job does not fail for lack of its log.
	if a.output.failure != "" {
		log.sendFailure(a.output.failure)
	}
	return f
}

// sendFailure stores the text of a failure after a closed log. A nearly full store accepts it, although it refuses other lines.
func (o *outlet) sendFailure(text string) {
	o.sending.Lock()
	defer o.sending.Unlock()
	stream := uint32(streamFailure)
	if o.attempt.book.history == historyCopy { // compat 0.9: The scheduler may not know that stream.
		stream = Stderr
	}
	_ = o.send(stream, o.offset, []byte(text))
}

// continues reports whether the next run of the task continues the streams of this one.
func (f *failure) continues() bool { return f.control == DecideSnooze || f.control == controlSuspend }
