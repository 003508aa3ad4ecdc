// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/binary"
	"strconv"
	"time"
)

const cellPoll = 250 * time.Millisecond

// ask has a request done once, however often the connection breaks meanwhile, and returns the body of its answer.
func (j *Jobs) ask(ctx context.Context, kind uint32, body func(w *writer)) (*reader, error) {
	if err := j.awaitWelcome(ctx); err != nil {
		return nil, err
	}
	return j.exchange(ctx, kind, func(token uint64) []byte { return j.request(token, kind, body) })
}

// query is ask for an operation that only reads, although other operations of its request type change state. It is resent and
// abandoned like a GET, so its outcome is never unknown.
func (j *Jobs) query(ctx context.Context, kind uint32, body func(w *writer)) (*reader, error) {
	if err := j.awaitWelcome(ctx); err != nil {
		return nil, err
	}
	return j.exchange(ctx, askGet, func(token uint64) []byte { return j.request(token, kind, body) })
}

// changesState reports whether a request needs an idempotency key.
func changesState(kind uint32) bool {
	return kind == askSubmit || kind == askCancel || kind == askRetry || kind == askPromote || kind == askSchedule ||
		kind == askRemove || kind == askSend
}

// request encodes a request. The caller holds the lock.
func (j *Jobs) request(token uint64, kind uint32, body func(w *writer)) []byte {
	return thing(kindRequest, 2, func(w *writer) {
		w.u64(token)
		w.u32(kind)
		w.u32(noText) // actor: who serves knows
		if changesState(kind) {
			w.u8(1)
			w.text(j.client + "." + strconv.FormatUint(token, 16))
			w.text(j.client)
			w.u64(uint64(kind))
			w.u64(0)
		} else {
			w.u8(0)
		}
		body(w)
	})
}

// newCall returns a call with the next token. Its channels are buffered, so nothing has to read them. The caller holds the lock.
func (j *Jobs) newCall(kind uint32, frame func(token uint64) []byte) *call {
	j.token++
	return &call{token: j.token, frame: frame(j.token), answer: make(chan *reader, 1), failed: make(chan error, 1), kind: kind}
}

func (j *Jobs) exchange(ctx context.Context, kind uint32, frame func(token uint64) []byte) (*reader, error) {
	return j.exchangeCall(ctx, kind, func() *call { return j.newCall(kind, frame) })
}

// exchangeCall sends the call that newCall makes under the lock, and waits for its response.
func (j *Jobs) exchangeCall(ctx context.Context, kind uint32, newCall func() *call) (*reader, error) {
	// A completed step and the trace of a panic are worth storing even if the attempt has just been stopped.
	if err := ctx.Err(); err != nil && kind != askLogAppend {
		j.mu.Lock()
		defer j.mu.Unlock()
		return nil, &absence{err, j.why, j.conn == nil, false}
	}
	j.mu.Lock()
	c := newCall()
	if len(c.frame) > frameMax {
		j.mu.Unlock()
		return nil, fail(-3, "the request is too large (%d bytes); the limit is %d", len(c.frame), frameMax)
	}
	if changesState(kind) || kind == askQueueSet || kind == askLimitSet {
		j.beginWriting()
	}
	if j.worker != nil && j.worker.announced {
		j.worker.accompany()
	}
	j.submitted = j.submitted || kind == askSubmit
	j.unsent = append(j.unsent, c)
	a, isResult := ctx.Value(resultKey{}).(*Attempt)
	j.corked = isResult && a.worker.news && (j.greeting.provisional || len(a.worker.prefetched) > 0)
	j.put()
	if j.corked = false; isResult {
		a.worker.succeed(a)
	}
	j.mu.Unlock()
	select {
	case r := <-c.answer:
		r, err := answered(r)
		return r, j.classify(ctx, j.explainVersion(err))
	case err := <-c.failed:
		return nil, err
	case <-ctx.Done():
		j.mu.Lock()
		defer j.mu.Unlock()
		c.gone = true
		return nil, &absence{ctx.Err(), j.why, j.conn == nil, c.sent && changesState(kind)}
	case <-j.done:
		return nil, j.ended
	}
}

// outlast repeats a query while its cell is unreachable, until the context ends.
func (j *Jobs) outlast(ctx context.Context, query func() error) error {
	for {
		err := query()
		if e, ok := err.(*Error); !ok || !e.cell || e.Code != ErrNotLeader.Code {
			return err
		}
		select {
		case <-time.After(cellPoll):
		case <-ctx.Done():
			return &absence{ctx.Err(), err, true, false}
		case <-j.done:
			return j.ended
		}
	}
}

// An absence is the end of a context, and why nobody answered until then.
type absence struct {
	error
	why  error
	away bool
	sent bool // The request may have taken effect.
}

func (a *absence) Error() string {
	text := a.error.Error()
	if a.sent {
		text += " (the request may have taken effect)"
	}
	if !a.away || a.why == nil {
		return text
	}
	return text + ": " + a.why.Error()
}

func (a *absence) Is(target error) bool { return a.sent && ErrUnknown.Is(target) }

func (a *absence) Unwrap() error { return a.error }

// markUnknown changes the result of a resent request to ErrUnknown if the scheduler may have refused it before looking up its
// idempotency key. Such an error says nothing about the earlier copy.
func markUnknown(r reader) {
	r.u32() // type
	at := r.b
	switch result := r.i32(); {
	case result == ErrNotLeader.Code, result == ErrNoSpace.Code, result == ErrNoMemory.Code, result == ErrIO.Code,
		result == ErrFull.Code && r.text() == "":
		binary.LittleEndian.PutUint32(at, uint32(ErrUnknown.Code))
	}
}

func answered(r *reader) (*reader, error) {
	r.u32() // type
	result := r.i32()
	if result >= 0 {
		return r, nil
	}
	field, expected := r.text(), r.text()
	cell := field == "cell" && expected != "" && result != ErrDenied.Code
	isAboutKey := field == "key" || expected == ""
	if cell || field == "dependents" || (result == ErrDenied.Code && expected != "") {
		field = "" // The text is a sentence.
	} else if field != "" && expected != "" {
		field += ": expected "
	}
	err := fail(result, "%s", field+expected)
	err.index, err.subject, err.cell = r.u64(), r.u64(), cell
	err.isComplete = result == ErrConflict.Code && !isAboutKey // The general text of that code is about a key.
	mask := r.u32()
	if mask&linksError == 0 {
		return nil, err
	}
	if mask&linksCells != 0 { // the missing cells, the cursor and the cell of each item
		r.take(uint64(r.u32()))
		r.text()
		r.take(uint64(r.u32()))
	}
	reason := r.u32()
	if code := warningCodes[reason]; code != "" {
		err.About = "strict: expected " + expected
		return nil, err.because(code)
	}
	return nil, err.because(errorReasons[reason])
}
