// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"dtss/internal/offline"
)

// This file emits and reads a job's stream of values.

// Emit appends a value to the stream of the handler's job, which Jobs.Stream reads. It does not wait for the scheduler. The value
// is sent within 50 ms, and before the job's outcome.
//
// The value is encoded as plain JSON, in which a time keeps only its offset. The error is ErrInvalid if JSON would lose a part
// of the value, and ErrTooBig if the JSON exceeds 64 KiB or the attempt's stream 16 MiB. Once the scheduler has refused a value,
// Emit returns that error, and the job gets the warning "lost_values". Outside a running handler, the error is ErrState.
//
// While a resumed Durable handler replays its earlier runs, Emit only checks the value.
func Emit(ctx context.Context, value any) error {
	line, err := encodeValue(value)
	if err != nil {
		return err
	}
	a := Current(ctx)
	if !a.hasOutput() {
		return refuse(ErrState.Code, "Emit needs the context of a handler; in a test, use dtsstest")
	}
	if halted := a.halted(); halted != nil {
		return halted
	}
	a.output.mu.Lock()
	defer a.output.mu.Unlock()
	if a.output.isClosed {
		return refuse(ErrState.Code, "Emit: the attempt of task %d has ended", a.Task)
	}
	if a.output.isReplaying {
		return nil
	}
	values := a.open(&a.output.values, streamValues)
	if values.refusal != nil {
		return fmt.Errorf("Emit: earlier values were not stored: %w", values.refusal)
	}
	if values.written+len(line) > logStreamMax {
		return refuse(ErrTooBig.Code, "Emit: an attempt can emit at most %d MiB", logStreamMax>>20)
	}
	values.write(line)
	return nil
}

// encodeValue returns the line for an emitted value.
func encodeValue(value any) (string, error) {
	text, err := marshalResult(value)
	if err == nil {
		err = findLoss(value, chosenType)
	}
	switch {
	case err != nil:
		return "", refuse(ErrInvalid.Code, "Emit: %v", err)
	case !utf8.Valid(text):
		return "", refuse(ErrInvalid.Code, "Emit: the value's JSON is not valid UTF-8")
	case len(text) > emitMax:
		return "", refuse(ErrTooBig.Code, "Emit: the value has %d bytes, but the limit is %d; split it", len(text), emitMax)
	}
	return string(text) + "\n", nil
}

// A StreamEvent is a value that a job has emitted, or the marker of a restart.
type StreamEvent struct {
	Value   json.RawMessage // nil for a restart
	Restart bool            // The attempt that emitted the values so far has failed, and a new one starts over.
	Cursor  string          // Pass it to Stream to continue after this event.
}

// A valuesPage is a struct dtss_values_page.
type valuesPage = offline.Page

// A streamCursor is a position in the values of a task.
type streamCursor struct {
	attempt uint32
	offset  uint64
}

func (c streamCursor) String() string { return fmt.Sprintf("%d:%d", c.attempt, c.offset) }

func parseCursor(text string) (streamCursor, error) {
	if text == "" {
		return streamCursor{}, nil
	}
	first, second, _ := strings.Cut(text, ":")
	attempt, badAttempt := strconv.ParseUint(first, 10, 32)
	offset, badOffset := strconv.ParseUint(second, 10, 64)
	if badAttempt != nil || badOffset != nil {
		return streamCursor{}, refuse(ErrInvalid.Code, `Stream: the cursor is %.40q, but must be "" or a StreamEvent.Cursor`, text)
	}
	return streamCursor{uint32(attempt), offset}, nil
}

// Stream calls each for the values that a task emits, in order, and returns the task's state when it has finished. It starts at
// the first value if cursor is "", and otherwise after the event with that cursor. If each returns an error, Stream returns it.
//
// Every reader gets the same events, whenever it starts. Stream waits during an outage, and then neither skips nor repeats an
// event. Unlike Wait, it does not follow a retry that has a new ID, and it does not suspend a Durable handler.
//
// If the scheduler uses tokens, only a caller who may read the task's payload may read its values.
func (j *Jobs) Stream(ctx context.Context, id uint64, cursor string, each func(StreamEvent) error) (State, error) {
	at, err := parseCursor(cursor)
	for err == nil {
		var page valuesPage
		if page, err = j.nextValues(ctx, id, at); err == nil {
			at, err = deliverValues(page, each)
		}
		if err == nil && page.HasEnded {
			return State(page.State), nil
		}
	}
	return 0, err
}

// Stream reads the values that the job emits; see Jobs.Stream.
func (job Job[T]) Stream(ctx context.Context, j *Jobs, cursor string, each func(StreamEvent) error) (State, error) {
	if job.ID == 0 && job.Ref != "" {
		return 0, errNoID(job.Ref)
	}
	return j.Stream(ctx, job.ID, cursor, each)
}

// deliverValues passes on the events of a page, and returns the cursor after it.
func deliverValues(page valuesPage, each func(StreamEvent) error) (at streamCursor, err error) {
	at = streamCursor{page.Attempt, page.Offset}
	if page.HasRestarted {
		err = each(StreamEvent{Restart: true, Cursor: at.String()})
	}
	for rest := page.Data; err == nil && len(rest) > 0; {
		line, after, _ := bytes.Cut(rest, []byte("\n"))
		at.offset, rest = at.offset+uint64(len(line)+1), after
		err = each(StreamEvent{Value: append(json.RawMessage{}, line...), Cursor: at.String()})
	}
	return at, err
}

// nextValues returns the page at this cursor, which is empty if the job has had no news for a while. It outlasts an outage.
func (j *Jobs) nextValues(ctx context.Context, id uint64, at streamCursor) (page valuesPage, err error) {
	if store := j.offlineStore(ctx, id); store != nil {
		return store.ReadValues(id, at.attempt, at.offset)
	}
	if j, err = j.acting(ctx); err != nil {
		return page, err
	}
	for {
		if page, err = j.askValues(ctx, id, at); !isTemporary(err) {
			return page, err
		}
		select {
		case <-time.After(cellPoll):
		case <-ctx.Done():
			return page, &absence{ctx.Err(), err, true, false}
		}
	}
}

func (j *Jobs) askValues(ctx context.Context, id uint64, at streamCursor) (page valuesPage, err error) {
	r, err := j.ask(ctx, askValues, func(w *writer) {
		w.u64(id)
		w.u32(at.attempt)
		w.u64(at.offset)
		w.u32(valuesWaitMax)
	})
	if err != nil {
		return page, err
	}
	page.Attempt, page.Offset = r.u32(), r.u64()
	page.HasRestarted, page.HasEnded, page.State = r.u8() != 0, r.u8() != 0, r.u8()
	if page.Data = r.take(uint64(r.u32())); r.bad {
		return page, fail(ErrCorrupt.Code, "the scheduler's response with the task's values is truncated")
	}
	return page, nil
}
