// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestOnlyACleanupStartsAfterACancellation(t *testing.T) {
	calls, errs := make(chan string, 3), make(chan error, 1)
	note := func(ctx context.Context, name string) error {
		_, err := Step(ctx, name, func() (int, error) { calls <- name; return 0, nil })
		return err
	}
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		defer close(calls)
		defer note(context.WithValue(context.Background(), attemptKey{}, a), "release")
		note(ctx, "reserve")
		a.jobs.Cancel(context.Background(), a.Task)
		<-ctx.Done()
		errs <- note(ctx, "charge")
		return nil, nil
	})
	submit(ctx, t, j, Task{})
	var got []string
	for name := range calls {
		got = append(got, name)
	}
	if err := <-errs; strings.Join(got, " ") != "reserve release" || !errors.Is(err, context.Canceled) {
		t.Error(got, err)
	}
}

func TestAStepWithAnUnstorableResultRunsOnceAndSaysSo(t *testing.T) {
	results := map[string]any{"return less": strings.Repeat("x", stepMax), "return a value that JSON preserves": func() {}}
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		_, err := Step(ctx, strings.Repeat("n", 240), func() (any, error) { return results[a.Name], nil })
		return nil, err
	})
	for fix := range results {
		o, err := j.Wait(ctx, submit(ctx, t, j, Task{Name: fix, Attempts: 2}))
		if o.Attempts != 1 || !strings.Contains(o.Detail, "has run, and a retry runs it again; "+fix) {
			t.Error(fix, o, err)
		}
	}
}
