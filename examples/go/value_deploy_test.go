// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dtss/internal/offline"
)

// expectStored waits for a task, and checks its state and its warnings. Each of those is a code and a part of the message.
func expectStored(ctx context.Context, t *testing.T, j *Jobs, id uint64, state State, warnings ...string) Info {
	t.Helper()
	_, err := j.Wait(ctx, id)
	must(t, err)
	info, err := j.Info(ctx, id)
	must(t, err)
	if info.State != state || len(info.Warnings) != len(warnings) {
		t.Errorf("expected %v with %q, not %v (%s) with %+v", state, warnings, info.State, info.Detail, info.Warnings)
		return info
	}
	for i, w := range info.Warnings {
		code, field, _ := strings.Cut(warnings[i], " ")
		if w.Code != code || !strings.Contains(w.Message, field) || strings.Contains(w.Message, "secret") {
			t.Errorf("expected %q, not %+v", warnings[i], w)
		}
	}
	return info
}

type oldCharge struct{ Cents int }

// deploy starts a worker with each handler, and returns when the scheduler knows both.
func deploy(t *testing.T, handlers ...Handler) (ctx context.Context, j *Jobs) {
	path := newStore(t)
	for i, handle := range handlers {
		ctx, j = join(t, path)
		j.options.Tags = []string{fmt.Sprint("worker", i)}
		ping := func(context.Context, *Attempt) ([]byte, error) { return nil, nil }
		go j.Work(ctx, 4, Names{"ping": ping, "charge": handle}.Handle)
		_, err := j.Result(ctx, submit(ctx, t, j, Task{Name: "ping", Tags: j.options.Tags}))
		must(t, err)
	}
	return ctx, j
}

func TestAnUnknownFieldGoesToTheWorkerThatKnowsIt(t *testing.T) {
	type refund struct {
		Cents  int
		DryRun bool `json:"dry_run"`
	}
	old := Func(func(_ context.Context, in oldCharge) (string, error) { return "paid", nil })
	hidden := func(ctx context.Context, a *Attempt) ([]byte, error) { // This worked while the task was never declined.
		result, err := old(ctx, a)
		if err != nil {
			err = Fatal(errors.New(err.Error()))
		}
		return result, err
	}
	for _, old := range []Handler{old, hidden} {
		ctx, j := deploy(t, old, Func(func(_ context.Context, in refund) (string, error) { return fmt.Sprint(in), nil }))
		for _, allow := range [][]string{nil, {"ignored_field"}} {
			id := submit(ctx, t, j, Task{Name: "charge", Payload: []byte(`{"cents":500,"dry_run":true}`), Allow: allow,
				PreferTags: []string{"worker0"}})
			info := expectStored(ctx, t, j, id, Succeeded)
			if got, err := (Job[string]{ID: id}).Result(ctx, j); got != "{500 true}" || info.Failures != 0 {
				t.Errorf("%s, %v, %+v", got, err, info)
			}
		}
	}
}

func TestAFieldThatNoWorkerKnowsWaitsForNewCode(t *testing.T) {
	ctx, j := deploy(t, Func(identity[charge]))
	id := submit(ctx, t, j, Task{Name: "charge", Payload: []byte(`{"amount":500,"dry_run":true}`)})
	if info := until(ctx, t, j, id, func(i Info) bool { return i.Attempts > 2 || finished(i) }); finished(info) {
		t.Fatalf("%+v", info)
	}
	ctx, updated := join(t, j.path)
	go updated.Work(ctx, 1, Func(identity[map[string]any]))
	if got, err := (Job[map[string]any]{ID: id}).Result(ctx, j); got["dry_run"] != true {
		t.Error(got, err)
	}
}

func TestOnlyATaskThatHasNotRunExpiresAtALaterAttempt(t *testing.T) {
	for first, state := range map[error]State{ErrNoHandler: Failed, errors.New("failed"): Succeeded} {
		first := first
		ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
			if a.Number == 1 {
				return nil, first
			}
			a.Headers = map[string]string{"dtss-expires": "2001-01-31T12:00:00Z"} // The time has passed since the first attempt.
			return withExpiry(func(context.Context, *Attempt) ([]byte, error) { return nil, nil })(ctx, a)
		})
		expectStored(ctx, t, j, submit(ctx, t, j, Task{Attempts: 2, Backoff: time.Millisecond}), state)
	}
}

func TestAStrictClient(t *testing.T) {
	hook := func(_ context.Context, t *Task) error { t.Strict = true; return nil }
	for _, o := range []Options{{Strict: true}, {OnSubmit: []SubmitHook{hook}}} {
		ctx, j := working(t, o, func(_ context.Context, a *Attempt) ([]byte, error) { return a.Payload, nil })
		if info := expectStored(ctx, t, j, submit(ctx, t, j, Task{}), Succeeded); !info.Task.Strict {
			t.Error("the task is not strict")
		}

		var recorded Task
		_, err := j.SubmitTx(context.WithValue(ctx, offline.RecorderKey{}, func(t Task) uint64 { recorded = t; return 1 }), nil, Task{})
		if must(t, err); !recorded.Strict {
			t.Error("the task of the transaction is not strict")
		}
	}
}

func TestAStrictClientSchedulesStrictTasks(t *testing.T) {
	ran := make(chan uint64, 100)
	ctx, j := working(t, Options{Strict: true}, func(_ context.Context, a *Attempt) ([]byte, error) {
		ran <- a.Task
		return nil, nil
	})
	must(t, j.Schedule(ctx, Schedule{When: "@every 1s", Task: Task{Name: "tick"}}))
	select {
	case id := <-ran:
		if info := expectStored(ctx, t, j, id, Succeeded); !info.Task.Strict {
			t.Error("the scheduled task is not strict")
		}
	case <-ctx.Done():
		t.Fatal(ctx.Err())
	}
}

func TestAHandlerStoresItsOwnWarning(t *testing.T) {
	attempts := make(chan *Attempt, 3)
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) {
		attempts <- a
		a.Warn("ignored_field", "dry_run;\xff"+strings.Repeat("é", 100))
		return []byte("done"), a.Warn("ignored_field", "secret")
	})
	expectStored(ctx, t, j, submit(ctx, t, j, Task{}), Succeeded, "ignored_field dry_run??é")
	expectStored(ctx, t, j, submit(ctx, t, j, Task{Strict: true}), Failed, "ignored_field dry_run")
	expectStored(ctx, t, j, submit(ctx, t, j, Task{Strict: true, Allow: []string{"ignored_field"}}), Succeeded)
	if err := (<-attempts).Warn("value_changed", ""); !errors.Is(err, ErrState) {
		t.Error(err)
	}
	must(t, Current(ctx).Warn("value_changed", ""))
	must(t, (&Attempt{}).Warn("value_changed", ""))
	if err := Current(ctx).Warn("typo", ""); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestWarningsFitIntoTheDetail(t *testing.T) {
	a, long := &Attempt{jobs: &Jobs{}}, strings.Repeat("x", 300)
	must(t, a.Warn("value_changed", "amount"))
	must(t, a.Warn("ignored_field", long))
	must(t, a.Warn("repeated_step", ""))
	a.message = "failed"
	if _, detail := a.pack(); detail != "warn=repeated_step; warn=ignored_field; warn=value_changed(amount); failed" {
		t.Error(detail)
	}
	must(t, a.Warn("left_files", ""))
	if err := a.Warn("killed_processes", ""); !errors.Is(err, ErrFull) {
		t.Error(err)
	}
}
