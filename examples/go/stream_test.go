// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

func eventText(e StreamEvent) string {
	if e.Restart {
		return "restart"
	}
	return string(e.Value)
}

// streamed returns the events of a task after the cursor, with spaces between them.
func streamed(ctx context.Context, t *testing.T, j *Jobs, id uint64, cursor string) string {
	t.Helper()
	var events []string
	_, err := j.Stream(ctx, id, cursor, func(e StreamEvent) error {
		events = append(events, eventText(e))
		return nil
	})
	must(t, err)
	return strings.Join(events, " ")
}

func TestStreamResumesAfterEachCursor(t *testing.T) {
	t.Parallel()
	seen := make(chan struct{}, 10)
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		for i := 1; i <= 2; i++ {
			if err := Emit(ctx, 10*a.Number+i); err != nil {
				return nil, err
			}
			<-seen // The reader gets each value while the job runs.
		}
		return nil, errors.New("broken")
	})
	id := submit(ctx, t, j, Task{Attempts: 2, Backoff: time.Millisecond})
	var events, cursors []string
	state, err := j.Stream(ctx, id, "", func(e StreamEvent) error {
		if events, cursors = append(events, eventText(e)), append(cursors, e.Cursor); !e.Restart {
			seen <- struct{}{}
		}
		return nil
	})
	if got := strings.Join(events, " "); got != "11 12 restart 21 22" || state != Failed || err != nil {
		t.Fatal(got, state, err)
	}
	for i, cursor := range cursors {
		if got := streamed(ctx, t, j, id, cursor); got != strings.Join(events[i+1:], " ") {
			t.Errorf("after %s, the events are %q", cursor, got)
		}
	}
}

func TestStreamReturnsErrors(t *testing.T) {
	t.Parallel()
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) { return nil, Emit(ctx, 1) })
	id, stop := submit(ctx, t, j, Task{}), errors.New("stop")
	each := func(StreamEvent) error { return stop }
	if _, err := j.Stream(ctx, id, "", each); err != stop {
		t.Errorf("the reader's error became %v", err)
	}
	expectError(t, "an unknown task", errorOf(j.Stream(ctx, id+1, "", each)), ErrNotFound)
	for _, cursor := range []string{"1", "1:", "-1:0", "1:2:3", "4294967296:0"} {
		expectError(t, cursor, errorOf(j.Stream(ctx, id, cursor, each)), ErrInvalid)
	}
}

func TestStreamSurvivesARestartOfTheScheduler(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	server, address := startServerAt(t, dir, "127.0.0.1:0", "")
	ctx, j := join(t, "dtss://"+address)
	isDown, hasEmitted := make(chan struct{}), make(chan struct{})
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		Log(ctx, "before")
		first := Emit(ctx, 1)
		<-isDown
		defer close(hasEmitted)
		Log(ctx, "during")
		return nil, firstError([]error{first, Emit(ctx, 2), Emit(ctx, 3)})
	})
	id := submit(ctx, t, j, Task{})
	var events []string
	state, err := j.Stream(ctx, id, "", func(e StreamEvent) error {
		if events = append(events, eventText(e)); len(events) == 1 {
			server.Process.Kill()
			server.Wait()
			close(isDown)
			<-hasEmitted
			startServerAt(t, dir, address, "")
		}
		return nil
	})
	if got := strings.Join(events, " "); got != "1 2 3" || state != Succeeded || err != nil {
		t.Fatal(got, state, err)
	}
	if got := finalLog(ctx, t, j, id); got != "before\nduring\n" {
		t.Errorf("the log is %q", got)
	}
}

func TestStreamHasMoreReadersThanALinkHasRequests(t *testing.T) {
	const readers = askedMax + 10
	ctx, j := working(t, Options{}, nil)
	id, results := submit(ctx, t, j, Task{}), make(chan string, readers)
	for i := 0; i < readers; i++ {
		go func() {
			count := 0
			state, err := j.Stream(ctx, id, "", func(StreamEvent) error { count++; return nil })
			results <- fmt.Sprint(count, state, err)
		}()
	}
	eventually(ctx, t, "the readers have asked", func() bool {
		j.mu.Lock()
		defer j.mu.Unlock()
		return j.token > readers
	})
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) { return nil, Emit(ctx, 1) })
	for i := 0; i < readers; i++ {
		if got := <-results; got != "1 succeeded <nil>" {
			t.Fatal(got)
		}
	}
}

func TestEmitRefusesWhatItCannotStore(t *testing.T) {
	t.Parallel()
	const fitting = logStreamMax / (emitMax + 1)
	largest := strings.Repeat("x", emitMax-len(`""`))
	expectError(t, "outside a handler", Emit(context.Background(), 1), ErrState)
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		for _, value := range []any{make(chan int), struct{ hidden int }{1}, "\xff", json.RawMessage("\"\xff\"")} {
			expectError(t, fmt.Sprintf("%T", value), Emit(ctx, value), ErrInvalid)
		}
		expectError(t, "a large value", Emit(ctx, largest+"x"), ErrTooBig)
		for i := 0; i < fitting; i++ {
			if err := Emit(ctx, largest); err != nil {
				return nil, err
			}
		}
		expectError(t, "a full stream", Emit(ctx, largest), ErrTooBig)
		return nil, Emit(ctx, json.RawMessage("[1,\n \"<é>\"]"))
	})
	got := streamed(ctx, t, j, submit(ctx, t, j, Task{}), "")
	if got != strings.Repeat(`"`+largest+`" `, fitting)+`[1,"<é>"]` {
		t.Errorf("the stream has %d bytes", len(got))
	}
}

func TestEmitReportsARefusalOfTheScheduler(t *testing.T) {
	t.Parallel()
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		a.output.mu.Lock()
		a.open(&a.output.values, streamValues).offset = 100 // The scheduler refuses a gap.
		a.output.mu.Unlock()
		for ; ; time.Sleep(time.Millisecond) {
			if err := firstError([]error{ctx.Err(), Emit(ctx, 1)}); err != nil {
				return nil, err
			}
		}
	})
	id := submit(ctx, t, j, Task{})
	mentions(t, errorOf(j.Result(ctx, id)), "Emit: earlier values were not stored")
	expectStored(ctx, t, j, id, Failed, "lost_values")
}
