// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
)

// expectRefusal requires an error with this code and reason, whose message contains the text.
func expectRefusal(t *testing.T, err error, code *Error, reason, text string) {
	t.Helper()
	var refusal *Error
	if !errors.As(err, &refusal) || !errors.Is(err, code) || refusal.Reason != reason || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %v with the reason %s and the text %q", err, code, reason, text)
	}
}

func TestAMistakenLocationIsRefused(t *testing.T) {
	before, err := os.Getwd()
	must(t, err)
	must(t, os.Chdir(t.TempDir()))
	defer os.Chdir(before)
	for path, advice := range map[string]string{"": `":memory:"`, "jobs:8080": "dtss://jobs:8080", "a:1,b:2": "dtss://a:1,b:2"} {
		j, err := Open(context.Background(), path)
		if err == nil {
			j.Close()
		}
		expectRefusal(t, err, ErrInvalid, ErrInvalid.Reason, advice)
	}
	j, err := Open(context.Background(), ":memory:")
	if embed == nil {
		expectRefusal(t, err, ErrInvalid, ErrInvalid.Reason, "dtss_embed")
	}
	if err == nil {
		j.Close()
	}
	if files, _ := os.ReadDir("."); len(files) > 0 {
		t.Errorf("Open created %s", files[0].Name())
	}
}

func TestALongWorkerNameIsRefused(t *testing.T) {
	_, err := Options{Worker: strings.Repeat("w", 256)}.Open(context.Background(), newStore(t))
	expectRefusal(t, err, ErrInvalid, ErrInvalid.Reason, "Worker has 256 bytes")
}

func TestASecondScheduleWithoutANameIsRefused(t *testing.T) {
	ctx, j := join(t, newStore(t))
	sweep := func(name, when, region string) error {
		limits := map[string]int{"a": 1, "b": 2, "c": 3}
		return j.Schedule(ctx, Schedule{Name: name, When: when, Task: Task{Name: "sweep", Payload: []byte(region), Concurrency: limits}})
	}
	stored := func() string {
		s, err := j.ScheduleInfo(ctx, "sweep")
		must(t, err)
		return string(s.Task.Payload)
	}
	expectRefusal(t, sweep("", "often", "eu"), ErrInvalid, ErrInvalid.Reason, "when: expected 5 fields")
	for i := 0; i < 5; i++ {
		must(t, sweep("", "@yearly", "eu"))
	}
	expectRefusal(t, sweep("", "@yearly", "us"), ErrConflict, ErrConflict.Reason, "give it its own Name")
	if err := sweep("", "@daily", "eu"); err == nil || strings.Contains(err.Error(), "idempotency") {
		t.Errorf("the message is untrue: %v", err)
	}
	if stored() != "eu" {
		t.Fatal("the second schedule has replaced the first")
	}
	must(t, sweep("sweep", "@yearly", "us"))
	expectError(t, "after a named schedule", sweep("", "@yearly", "eu"), ErrConflict)
	must(t, j.Unschedule(ctx, "sweep"))
	if must(t, sweep("", "@yearly", "asia")); stored() != "asia" {
		t.Error("a removed schedule still has its name")
	}
}

func TestCallsOnAFinishedTaskSayThatItHasFinished(t *testing.T) {
	ctx, j := join(t, newStore(t))
	id := cancelled(ctx, t, j, Task{Name: "a"})
	for _, err := range []error{j.Cancel(ctx, id), j.Promote(ctx, id)} {
		expectRefusal(t, err, ErrState, "task_finished", "task 1 has already finished")
	}
	expectError(t, "an unknown task", j.Cancel(ctx, id+1), ErrNotFound)
}

func TestCallsOnAFailedTaskSpareItsSucceededRetry(t *testing.T) {
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) {
		if a.Task == 1 {
			return nil, errors.New("the first try fails")
		}
		return []byte("done"), nil
	})
	failed := submit(ctx, t, j, Task{Name: "a"})
	must(t, errorOf(j.Wait(ctx, failed)))
	retry, err := j.Retry(ctx, failed)
	must(t, err)
	must(t, errorOf(j.Result(ctx, retry)))

	expectRefusal(t, errorOf(j.Retry(ctx, failed)), ErrState, "task_succeeded", "has succeeded as task 2")
	must(t, j.Remove(ctx, failed))
	if result, err := j.Result(ctx, retry); string(result) != "done" {
		t.Errorf("the retry has the result %q: %v", result, err)
	}
}
