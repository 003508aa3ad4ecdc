// SPDX-License-Identifier: MIT

package dtsstest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"dtss"
	"dtss/dtsstest"
)

var ctx = context.Background()

// The card is charged once, although the worker crashes before it ships the order.
func Example() {
	order := func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		for _, name := range []string{"charge", "ship"} {
			_, err := dtss.Step(ctx, name, func() (int, error) { return fmt.Println(name, "in attempt", a.Number) })
			if err != nil {
				return nil, err
			}
		}
		return nil, nil
	}
	job := dtsstest.New(order, dtss.Task{})
	job.CrashAfter("charge")
	fmt.Println(job.Run(ctx).State)
	// Output:
	// charge in attempt 1
	// ship in attempt 2
	// succeeded
}

func ExampleCall() {
	double := dtss.Define(dtss.Task{Name: "double"}, func(_ context.Context, n dtss.Job[int]) (int, error) {
		return 2 * n.Value, nil
	})
	fmt.Println(dtsstest.Call(ctx, double, dtss.Job[int]{Value: 21}))
	// Output: 42 <nil>
}

func ExampleRecord() {
	var jobs *dtss.Jobs // A recorded submission needs no connection.
	ctx, recorder := dtsstest.Record(ctx)
	if _, err := jobs.Submit(ctx, dtss.Task{Name: "welcome"}); err == nil {
		fmt.Println(recorder.Tasks()[0].Name)
	}
	// Output: welcome
}

func TestItAppliesTheRetryRules(t *testing.T) {
	failures := []error{io.EOF, dtss.Snooze(time.Hour), dtss.RetryAfter(time.Minute, io.EOF), dtss.Fatal(io.EOF)}
	job := dtsstest.New(func(_ context.Context, a *dtss.Attempt) ([]byte, error) {
		a.Progress(a.Number, 0, "")
		return nil, failures[a.Fence-1]
	}, dtss.Task{Attempts: 9})
	job.Run(ctx)
	seen := ""
	for _, r := range job.Results {
		seen += fmt.Sprintln(r.Progress[0].Done, r.State, r.Snoozed, r.Delay)
	}
	if seen != "1 delayed false 0s\n2 delayed true 1h0m0s\n2 delayed false 1m0s\n3 failed false 0s\n" {
		t.Error(seen)
	}
}

func TestEveryRunEnds(t *testing.T) {
	for want, handler := range map[string]dtss.Handler{
		"2 failed panic: oh":             func(context.Context, *dtss.Attempt) ([]byte, error) { panic("oh") },
		"10000 delayed snoozed":          func(context.Context, *dtss.Attempt) ([]byte, error) { return nil, dtss.Snooze(0) },
		"1 failed the result is 3000000": func(context.Context, *dtss.Attempt) ([]byte, error) { return make([]byte, 3000000), nil },
	} {
		job := dtsstest.New(handler, dtss.Task{Attempts: 2})
		if last := job.Run(ctx); !strings.HasPrefix(fmt.Sprint(len(job.Results), " ", last.State, " ", last.Err), want) {
			t.Errorf("%s: %+v", want, last)
		}
	}
	slow := func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) { <-ctx.Done(); return nil, nil }
	if last := dtsstest.New(slow, dtss.Task{Timeout: time.Millisecond}).Run(ctx); last.State != dtss.Failed {
		t.Errorf("%+v", last)
	}
}

func TestAStepKeepsASubmittedJob(t *testing.T) {
	child := dtss.Define(dtss.Task{Name: "child"}, func(_ context.Context, in dtss.Job[int]) (int, error) { return 0, nil })
	job := dtsstest.New(func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
		first, err := dtss.Step(ctx, "first", func() (dtss.Job[int], error) { return child.Submit(ctx, nil, dtss.Job[int]{}) })
		if err == nil {
			_, err = child.Submit(ctx, nil, first)
		}
		if _, waited := first.Result(ctx, nil); err == nil && !errors.Is(waited, dtss.ErrUnsupported) {
			t.Error(waited)
		}
		return nil, err
	}, dtss.Task{})
	job.CrashAfter("first")
	last := job.Run(ctx)
	if len(last.Submitted) != 1 || string(last.Submitted[0].Payload) != `{"$job":1001}` || last.Submitted[0].After[0] != 1001 {
		t.Errorf("%+v", last)
	}
}

func TestRecordHonoursKeys(t *testing.T) {
	ctx, recorder := dtsstest.Record(context.Background())
	var jobs *dtss.Jobs
	ids, err := jobs.Submit(ctx, dtss.Task{Key: "k"}, dtss.Task{Key: "k", Queue: "default"}, dtss.Task{Key: "k", Queue: "q"})
	if err != nil || ids[0] != ids[1] || ids[0] == ids[2] || len(recorder.Tasks()) != 2 {
		t.Error(ids, err)
	}
}

func TestChainsAreValidated(t *testing.T) {
	ctx, recorder := dtsstest.Record(ctx)
	kind := dtss.Define(dtss.Task{Name: "n"}, func(context.Context, []any) (int, error) { return 0, nil })
	first, _ := kind.SubmitTx(ctx, nil, nil, nil)
	if _, err := kind.SubmitTx(ctx, nil, nil, []any{first}); err != nil || recorder.Tasks()[1].AfterRefs[0] != first.Ref {
		t.Error(err, recorder.Tasks())
	}
	debounced := kind.With(func(_ []any, t *dtss.Task) { t.Debounce = dtss.Debounce{Key: "k", Wait: time.Second} })
	rejected := func(_ any, err error) {
		if t.Helper(); !errors.Is(err, dtss.ErrInvalid) {
			t.Error(err)
		}
	}
	rejected(debounced.SubmitTx(ctx, nil, nil, []any{first}))
	rejected(debounced.Submit(ctx, nil, []any{dtss.Job[int]{ID: 1}}))
	rejected(dtsstest.Call(ctx, debounced, []any{dtss.Job[int]{ID: 1}}))
	rejected(kind.Submit(ctx, nil, []any{first}))
	rejected(kind.SubmitTx(ctx, nil, nil, []any{first, map[string]int{"$row": 1}}))
	rejected(first.Result(ctx, nil))
}

func TestAStepWithARenamedFieldDeclinesItsTask(t *testing.T) {
	job := dtsstest.New(func(ctx context.Context, a *dtss.Attempt) (_ []byte, err error) {
		if a.Number == 1 {
			_, err = dtss.Step(ctx, "s", func() (map[string]int, error) { return map[string]int{"Cents": 500}, nil })
		} else {
			_, err = dtss.Step(ctx, "s", func() (none struct{ Amount int }, _ error) { return })
		}
		return nil, err
	}, dtss.Task{})
	job.CrashAfter("s")
	if last := job.Run(ctx); !errors.Is(last.Err, dtss.ErrNoHandler) {
		t.Errorf("%+v", last)
	}
}

func TestAResultListsItsWarnings(t *testing.T) {
	handler := dtss.Func(func(ctx context.Context, _ struct{ Amount int }) (any, error) {
		return nil, dtss.Current(ctx).Warn("value_changed", "note")
	})
	for _, c := range []struct {
		task     dtss.Task
		state    dtss.State
		warnings []string
	}{
		{dtss.Task{Payload: []byte(`{"amount":5}`)}, dtss.Succeeded, []string{"value_changed"}},
		{dtss.Task{Payload: []byte(`{"amount":5}`), Allow: []string{"value_changed"}}, dtss.Succeeded, nil},
		{dtss.Task{Payload: []byte(`{}`), Strict: true, Attempts: 2}, dtss.Failed, []string{"value_changed"}},
	} {
		if r := dtsstest.New(handler, c.task).Attempt(ctx); r.State != c.state || !reflect.DeepEqual(r.Warnings, c.warnings) {
			t.Errorf("%s: %+v", c.task.Payload, r)
		}
	}
}

func TestRecordReportsDuplicatesAndTakesManyTasksOfATransaction(t *testing.T) {
	var jobs *dtss.Jobs
	recording, recorder := dtsstest.Record(ctx)
	keyed := dtss.Task{Name: "a", Key: "k"}
	submissions, err := jobs.SubmitDetailed(recording, keyed, keyed)
	if want := []dtss.Submission{{ID: 1001}, {ID: 1001, Duplicate: true}}; err != nil || !reflect.DeepEqual(submissions, want) {
		t.Errorf("%v, %v", submissions, err)
	}
	refs, err := jobs.SubmitManyTx(recording, nil, dtss.Task{Name: "b"}, keyed)
	if err != nil || !reflect.DeepEqual(refs, []dtss.Ref{"1002", "1001"}) {
		t.Errorf("%v, %v", refs, err)
	}
	_, err = jobs.SubmitManyTx(recording, nil, dtss.Task{Name: "c"}, dtss.Task{Attempts: -1})
	if !errors.Is(err, dtss.ErrInvalid) || !strings.Contains(err.Error(), "tasks[1]") {
		t.Errorf("an invalid task: %v", err)
	}
	for _, tasks := range [][]dtss.Task{make([]dtss.Task, 10001), {{Payload: make([]byte, 64<<20)}, {}}} {
		if _, err = jobs.SubmitManyTx(recording, nil, tasks...); !errors.Is(err, dtss.ErrTooBig) {
			t.Errorf("%d tasks: %v", len(tasks), err)
		}
	}
	if n := len(recorder.Tasks()); n != 2 {
		t.Errorf("%d tasks were recorded", n)
	}
}

func TestARepeatedStepNameFailsTheTask(t *testing.T) {
	job := dtsstest.New(func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
		for i := 0; i < 3; i++ {
			dtss.Step(ctx, "charge", func() (int, error) { return i, nil })
		}
		return nil, nil
	}, dtss.Task{Attempts: 3})
	if last := job.Run(context.Background()); last.State != dtss.Failed || len(job.Results) != 1 {
		t.Error(job.Results)
	}
}
