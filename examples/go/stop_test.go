// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"
)

type pointerError struct{ text string }

func (e *pointerError) Error() string { return e.text }

func TestANilPointerAsErrorFailsOnlyItsAttempt(t *testing.T) {
	failures := map[string]error{"plain": (*pointerError)(nil), "fatal": Fatal((*pointerError)(nil)),
		"wrapped": fmt.Errorf("a: %w", (*Decision)(nil))}
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) { return nil, failures[a.Name] })
	for name := range failures {
		o, err := j.Wait(ctx, submit(ctx, t, j, Task{Name: name}))
		if o.State != Failed || !strings.HasPrefix(o.Detail, "panic in a method of the handler's error") {
			t.Error(name, o, err)
		}
	}
}

func TestASoftStopLetsHandlersFinish(t *testing.T) {
	ctx, j := working(t, Options{SoftStop: time.Hour}, nil)
	first, second := submit(ctx, t, j, Task{}), uint64(0)
	some, stop := context.WithCancel(ctx)
	defer stop()
	err := j.Work(some, 2, func(handlerCtx context.Context, a *Attempt) ([]byte, error) {
		stop()
		for heard := false; !heard && ctx.Err() == nil; time.Sleep(time.Millisecond) {
			j.mu.Lock()
			heard = a.worker.left != 0 && a.worker.heard >= a.worker.left
			j.mu.Unlock()
		}
		ids, err := j.Submit(handlerCtx, Task{})
		if err == nil {
			second = ids[0]
		}
		return []byte("done"), err
	})
	if o, _ := j.Get(ctx, first); !errors.Is(err, context.Canceled) || o.State != Succeeded || o.Attempts != 1 {
		t.Error(o, err)
	}
	if o, err := j.Get(ctx, second); o.State != Ready || o.Attempts != 0 {
		t.Error(o, err)
	}
}

func TestASoftStopHasALimit(t *testing.T) {
	ctx, j := working(t, Options{SoftStop: 50 * time.Millisecond}, nil)
	id := submit(ctx, t, j, Task{})
	some, stop := context.WithCancel(ctx)
	defer stop()
	j.Work(some, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		stop()
		<-ctx.Done()
		return nil, ctx.Err()
	})
	if info, err := j.Info(ctx, id); err != nil || info.State >= Running || info.Failures != 0 {
		t.Error(info, err)
	}
}

func TestAShutdownThatKillsASubprocessReturnsItsTask(t *testing.T) {
	for _, c := range []struct {
		script   string
		stop     time.Duration // from the subprocess's exit until the shutdown
		failures int
	}{{"kill $$", 0, 0}, {"exit 143", 100 * time.Millisecond, 0}, {"exit 3", 0, 1}} {
		ctx, j := working(t, Options{SoftStop: time.Hour}, nil)
		id := submit(ctx, t, j, Task{})
		some, stop := context.WithCancel(ctx)
		j.Work(some, 1, func(context.Context, *Attempt) ([]byte, error) {
			err := exec.Command("sh", "-c", c.script).Run()
			time.AfterFunc(c.stop, stop)
			return nil, fmt.Errorf("convert: %w", err)
		})
		stop()
		if info, err := j.Info(ctx, id); err != nil || info.Failures != c.failures || (info.State == Failed) != (c.failures > 0) {
			t.Error(c, info, err)
		}
	}
}

func TestAKilledSubprocessFailsItsTaskWithoutAShutdown(t *testing.T) {
	ctx, j := working(t, Options{}, func(context.Context, *Attempt) ([]byte, error) {
		return nil, exec.Command("sh", "-c", "kill $$").Run()
	})
	if o, err := j.Wait(ctx, submit(ctx, t, j, Task{})); o.State != Failed || o.Attempts != 1 {
		t.Error(o, err)
	}
}

func TestACancelledContextSendsNothing(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	over, cancel := context.WithCancel(ctx)
	cancel()
	_, err := j.Submit(over, Task{})
	for _, err := range []error{err, j.Schedule(over, Schedule{Name: "s", When: "@daily"})} {
		if !errors.Is(err, context.Canceled) || errors.Is(err, ErrUnknown) {
			t.Error(err)
		}
	}
	if id, err := submit(ctx, t, j, Task{}), j.Unschedule(ctx, "s"); id != 1 || !errors.Is(err, ErrNotFound) {
		t.Error(id, err)
	}
}

func TestATimeoutIsADeadline(t *testing.T) {
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		derived, cancel := context.WithCancel(ctx)
		defer cancel()
		if <-derived.Done(); a.Name == "snooze" {
			return nil, Snooze(0)
		}
		return nil, fmt.Errorf("%d: %w", a.MaxAttempts, derived.Err())
	})
	for name, detail := range map[string]string{"plain": "1: context deadline exceeded", "snooze": ""} {
		o, err := j.Wait(ctx, submit(ctx, t, j, Task{Name: name, Timeout: 200 * time.Millisecond}))
		if o.State != Failed || o.Detail != detail {
			t.Error(name, o, err)
		}
	}
}

func TestAnUnusableResultIsNotRetried(t *testing.T) {
	results := []any{strings.Repeat("a", resultMax), func() {}}
	ctx, j := working(t, Options{}, Func(func(_ context.Context, i int) (any, error) { return results[i], nil }))
	for i := range results {
		var failed *TaskError
		if _, err := Call[any](ctx, j, Task{Attempts: 3}, i); !errors.As(err, &failed) || failed.Attempts != 1 {
			t.Error(i, err)
		}
	}
}

func TestLongBackoffs(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	for want, task := range map[time.Duration]Task{5 * time.Minute: {}, time.Hour: {Backoff: time.Hour},
		24 * time.Hour: {MaxBackoff: 24 * time.Hour}} {
		if info, err := j.Info(ctx, submit(ctx, t, j, task)); info.Task.MaxBackoff != want {
			t.Error(want, info, err)
		}
	}
	if text, err := (&Task{Backoff: time.Hour}).json(); !strings.Contains(text, `"backoff_ms_max":3600000`) {
		t.Error(text, err)
	}
}

func TestErrorsNameTheField(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	for about, task := range map[string]Task{"Headers must not": {Headers: map[string]string{"a": "\x00"}},
		"Name must not": {Name: "a\x00"}, "MaxBackoff is": {Backoff: time.Hour, MaxBackoff: time.Minute},
		"tags: expected a": {Tags: []string{""}}} {
		if _, err := j.Submit(ctx, task); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), about) {
			t.Error(about, err)
		}
	}
	for about, task := range map[string]Task{"Secrets apply": {Secrets: []string{"A"}},
		"Secrets: expected": {Argv: []string{"true"}, Secrets: []string{"A=b"}}, "Env": {Env: map[string]string{"": ""}},
		"Needs": {Needs: map[string]uint64{"gpu": 0}}, "UTF-8": {Image: "\xff"}} {
		if _, err := task.json(); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), about) {
			t.Error(about, err)
		}
	}
}
