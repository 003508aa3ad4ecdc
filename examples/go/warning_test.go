// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestWarningsAboutRequests(t *testing.T) {
	var codes []string
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	j.options.OnWarning = func(_ context.Context, w Warning) { codes = append(codes, w.Code) }
	expect := func(err error, want ...string) {
		t.Helper()
		if err != nil || !reflect.DeepEqual(codes, want) {
			t.Errorf("%v, %v, expected %v", err, codes, want)
		}
		codes = nil
	}
	limited := func(n int, strict bool, allow ...string) error {
		_, err := j.Submit(ctx, Task{Name: "a", Concurrency: map[string]int{"db": n}, Strict: strict, Allow: allow})
		return err
	}
	expect(limited(1, true))
	expect(limited(2, false), "lower_limit")
	expect(limited(2, true, "lower_limit"))
	var e *Error
	if err := limited(2, true); !errors.As(err, &e) || e.Reason != "lower_limit" || !strings.HasPrefix(e.About, "strict: expected no warning, but the") {
		t.Error(err)
	}
	if err := limited(2, false, "typo"); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
	expect(j.Schedule(ctx, Schedule{Name: "s", When: "1 * * * *", Task: Task{Name: "s"}}))
	expect(j.Schedule(ctx, Schedule{Name: "s", When: "2 * * * *", Task: Task{Name: "s"}}))
	expect(j.Schedule(ctx, Schedule{Name: "s", When: "1 * * * *", Task: Task{Name: "s"}}))
}

func TestScheduleWithoutZone(t *testing.T) {
	tokyo := time.Now().In(time.FixedZone("Tokyo", 9*3600))
	for _, c := range []struct {
		s    Schedule
		now  time.Time
		want int
	}{
		{Schedule{When: "0 3 * * *"}, tokyo, 1},
		{Schedule{When: "@Daily"}, tokyo, 1},
		{Schedule{When: "0 3 * * *"}, tokyo.UTC(), 0},
		{Schedule{When: "0 3 * * *", Zone: "UTC"}, tokyo, 0},
		{Schedule{When: "0 3 * * *", Task: Task{Allow: []string{"schedule_utc"}}}, tokyo, 0},
		{Schedule{When: "*/5 * * * *"}, tokyo, 0},
		{Schedule{When: "@every 24h"}, tokyo, 0},
	} {
		if got := c.s.zoneWarnings(c.now); len(got) != c.want {
			t.Errorf("%+v: %v", c.s, got)
		}
	}
}

func TestAWarningOfAHandlerIsStored(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		if a.Name == "other" {
			return nil, nil
		}
		return []byte("done"), a.Warn("ignored_field", a.Name)
	})
	for _, c := range []struct {
		task     Task
		state    State
		warnings int
	}{
		{Task{Name: "pay; (a)"}, Succeeded, 1},
		{Task{Name: "pay; (a)", Strict: true}, Failed, 1},
		{Task{Name: "pay; (a)", Strict: true, Allow: []string{"ignored_field"}}, Succeeded, 0},
		{Task{Name: "other", Strict: true}, Succeeded, 0},
	} {
		id := submit(ctx, t, j, c.task)
		j.Wait(ctx, id)
		info, err := j.Info(ctx, id)
		if err != nil || info.State != c.state || len(info.Warnings) != c.warnings || strings.Contains(info.Detail, "warn=") ||
			info.Task.Strict != c.task.Strict || !reflect.DeepEqual(info.Task.Allow, c.task.Allow) {
			t.Fatalf("%v, %+v", err, info)
		}
		for _, w := range info.Warnings {
			if w.Code != "ignored_field" || w.Subject != "attempt" || !strings.Contains(w.Message, "pay? (a)") {
				t.Error(w)
			}
		}
	}
}
