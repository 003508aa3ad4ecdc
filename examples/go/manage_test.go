// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"
)

func expectError(t *testing.T, what string, err error, want *Error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func errorOf[V any](_ V, err error) error { return err }

// eventually polls until the condition holds.
func eventually(ctx context.Context, t *testing.T, what string, holds func() bool) {
	t.Helper()
	for ; !holds(); time.Sleep(10 * time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func cancelled(ctx context.Context, t *testing.T, j *Jobs, task Task) uint64 {
	t.Helper()
	id := submit(ctx, t, j, task)
	must(t, j.Cancel(ctx, id))
	return id
}

func TestSubmitDetailedReportsDuplicates(t *testing.T) {
	ctx, j := join(t, newStore(t))
	keyed, unique := Task{Name: "a", Key: "k"}, Task{Name: "a", Key: "u", Unique: true}
	first, err := j.SubmitDetailed(ctx, keyed, unique)
	must(t, err)
	second, err := j.SubmitDetailed(ctx, keyed, Task{Name: "a"}, unique)
	must(t, err)
	must(t, j.Cancel(ctx, first[1].ID))
	third, err := j.SubmitDetailed(ctx, unique)
	must(t, err)
	got, want := [][]Submission{first, second, third}, [][]Submission{{{1, false}, {2, false}}, {{1, true}, {3, false}, {2, true}}, {{4, false}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFindReturnsTheNewestTaskWithAKey(t *testing.T) {
	ctx, j := join(t, newStore(t))
	older := submit(ctx, t, j, Task{Name: "a", Queue: "one", Key: "k"})
	newer := submit(ctx, t, j, Task{Name: "b", Queue: "two", Key: "k"})
	submit(ctx, t, j, Task{Name: "a", Key: "k2"})
	for _, c := range []struct {
		filter Filter
		want   uint64
	}{{Filter{}, newer}, {Filter{Queue: "one"}, older}, {Filter{Name: "a"}, older}, {Filter{Cell: new(uint8)}, newer}} {
		if info, err := j.Find(ctx, "k", c.filter); err != nil || info.ID != c.want || info.Task.Key != "k" {
			t.Errorf("%+v: task %d, %v", c.filter, info.ID, err)
		}
	}
	for key, want := range map[string]*Error{"other": ErrNotFound, "": ErrInvalid, "a\x00": ErrInvalid} {
		expectError(t, key, errorOf(j.Find(ctx, key, Filter{})), want)
	}
}

func TestRemoveDeletesAFinishedTaskButNotItsRetry(t *testing.T) {
	ctx, j := join(t, newStore(t))
	id := cancelled(ctx, t, j, Task{Name: "a"})
	retry, err := j.Retry(ctx, id)
	must(t, err)
	expectError(t, "an unfinished retry", j.Remove(ctx, retry), ErrState)
	must(t, j.Cancel(ctx, id))
	must(t, j.Remove(ctx, id))
	must(t, errorOf(j.Get(ctx, retry)))
	must(t, j.Remove(ctx, retry))
	for _, gone := range []uint64{id, retry} {
		expectError(t, "Get", errorOf(j.Get(ctx, gone)), ErrNotFound)
		expectError(t, "a second Remove", j.Remove(ctx, gone), ErrNotFound)
	}
}

func TestRemoveKeepsTheInputOfAWaitingTask(t *testing.T) {
	ctx, j := working(t, Options{}, func(context.Context, *Attempt) ([]byte, error) { return []byte("1"), nil })
	id := submit(ctx, t, j, Task{Name: "a"})
	sum := Define(Task{Name: "sum", Delay: time.Hour}, identity[Job[int]])
	must(t, errorOf(sum.Submit(ctx, j, Job[int]{ID: id})))
	until(ctx, t, j, id, finished)
	expectError(t, "Remove", j.Remove(ctx, id), ErrConflict)
}

func TestAScheduleCanBeReadPausedAndRun(t *testing.T) {
	ctx, j := join(t, newStore(t))
	task := Task{Name: "report", Queue: "q", Payload: []byte("7"), Headers: map[string]string{"a": "b"}}
	must(t, j.Schedule(ctx, Schedule{Name: "yearly", When: "0 3 1 1 *", Zone: "Europe/Berlin", Task: task}))
	read := func() ScheduleInfo {
		s, err := j.ScheduleInfo(ctx, "yearly")
		must(t, err)
		return s
	}
	s := read()
	if s.Name != "yearly" || s.When != "0 3 1 1 *" || s.Zone != "Europe/Berlin" || s.Paused || s.Next.UTC().Hour() != 2 || s.LastTask != 0 {
		t.Errorf("%+v", s)
	}
	if s.Task.Name != "report" || s.Task.Queue != "q" || string(s.Task.Payload) != "7" {
		t.Errorf("%+v", s.Task)
	}
	must(t, j.PauseSchedule(ctx, "yearly"))
	for want := uint64(1); want <= 2; want++ { // The first run is unfinished during the second.
		id, err := j.RunSchedule(ctx, "yearly")
		if s := read(); err != nil || id != want || s.LastTask != id || !s.Paused {
			t.Errorf("task %d, %v, %+v", id, err, s)
		}
	}
	if must(t, j.ResumeSchedule(ctx, "yearly")); read().Paused {
		t.Error("the schedule is still paused")
	}
	for name, want := range map[string]*Error{"other": ErrNotFound, "": ErrInvalid, "a\x00": ErrInvalid} {
		for _, err := range []error{errorOf(j.ScheduleInfo(ctx, name)), j.PauseSchedule(ctx, name), j.ResumeSchedule(ctx, name),
			errorOf(j.RunSchedule(ctx, name))} {
			expectError(t, name, err, want)
		}
	}
}

func TestSchedulesReadsAllPages(t *testing.T) {
	t.Parallel()
	ctx, j := join(t, newStore(t))
	errs := make(chan error)
	for i := 0; i <= listMax; i++ {
		go func(name string) { errs <- j.Schedule(ctx, Schedule{Name: name, When: "@every 52w"}) }(fmt.Sprintf("s%04d", i))
	}
	for i := 0; i <= listMax; i++ {
		must(t, <-errs)
	}
	all, err := j.Schedules(ctx)
	if must(t, err); len(all) != listMax+1 || all[listMax].Name != fmt.Sprintf("s%04d", listMax) || all[0].Zone != "UTC" {
		t.Errorf("%d schedules, of which the first is %+v", len(all), all[0])
	}
}

func TestAScheduleForEachWorkerHasNoTask(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	post(t, address, "", "/schedules", `{"name":"each","cron":"@every 52w","each":"linux","task":{"argv":["true"]}}`)
	ctx, j := join(t, "dtss://"+address)
	if s, err := j.ScheduleInfo(ctx, "each"); err != nil || s.Task != nil {
		t.Errorf("%+v, %v", s, err)
	}
	expectError(t, "without workers", errorOf(j.RunSchedule(ctx, "each")), ErrState)
}

func TestWorkersListsAProcessUntilAfterItsExit(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	worker, err := Options{Worker: "w", Queues: []string{"q", strings.Repeat("long", 50)}}.Open(ctx, "dtss://"+address)
	must(t, err)
	defer worker.Close()
	go worker.Work(ctx, 3, Names{}.Handle)
	w := describedWorker(ctx, t, j)
	host, _ := os.Hostname()
	want := WorkerInfo{Name: "w", State: "online", Slots: 3, LastSeen: w.LastSeen, Host: host, PID: os.Getpid(), Started: w.Started}
	if w != want || w.Started.IsZero() || w.LastSeen.IsZero() {
		t.Errorf("got %+v, want %+v", w, want)
	}
	post(t, address, "", "/workers/w/cordon", "{}")
	if w = describedWorker(ctx, t, j); !w.Cordoned || w.Draining {
		t.Errorf("after a cordon: %+v", w)
	}
	worker.Close()
	eventually(ctx, t, "the worker has no slots", func() bool { w = describedWorker(ctx, t, j); return w.Slots == 0 })
	if w.State != "offline" || w.Stopping || w.PID != os.Getpid() {
		t.Errorf("after its exit: %+v", w)
	}
}

func TestWorkersAndFindReportAnUnreachableCell(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	other, otherAddress := startServer(t, "cell = 1\n")
	post(t, address, "", "/cells", `{"url":"http://`+otherAddress+`"}`)
	post(t, address, "", "/queues/q/cells", `{"cells":[0]}`)
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{Queue: "q", Key: "k", Delay: time.Hour})
	go j.Work(ctx, 1, Names{}.Handle)
	describedWorker(ctx, t, j)
	must(t, other.Process.Kill())
	other.Wait()

	workers, workersErr := j.Workers(ctx)
	info, findErr := j.Find(ctx, "k", Filter{})
	if len(workers) != 1 || workers[0].PID != os.Getpid() || info.ID != id {
		t.Errorf("%+v, task %d", workers, info.ID)
	}
	for _, err := range []error{workersErr, findErr, errorOf(j.Find(ctx, "other", Filter{}))} {
		var incomplete *IncompleteError
		if !errors.As(err, &incomplete) || !reflect.DeepEqual(incomplete.MissingCells, []int{1}) {
			t.Errorf("expected cell 1 to be missing: %v", err)
		}
	}
}

// describedWorker returns the only worker, as soon as it has a host.
func describedWorker(ctx context.Context, t *testing.T, j *Jobs) WorkerInfo {
	t.Helper()
	var workers []WorkerInfo
	eventually(ctx, t, "the worker has a host", func() bool {
		var err error
		workers, err = j.Workers(ctx)
		must(t, err)
		return len(workers) == 1 && workers[0].Host != ""
	})
	return workers[0]
}

func TestATokenLimitsTheManagementCalls(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, admin := join(t, "dtss://"+address)
	id := cancelled(ctx, t, admin, Task{Name: "a", Key: "k"})
	must(t, admin.Schedule(ctx, Schedule{Name: "s", When: "@every 52w"}))
	go admin.Work(ctx, 1, Names{}.Handle)
	describedWorker(ctx, t, admin)
	roles, clients := [...]string{"reader", "submitter", "worker"}, []*Jobs{}
	first := newToken(t, address, "", "admin")
	for _, role := range roles {
		clients = append(clients, joinWithToken(ctx, t, "dtss://"+address, newToken(t, address, first, role)))
	}
	// A list that omits what the token may not see counts as ErrNotFound.
	listed := func(n int, err error) error {
		if err == nil && n == 0 {
			return ErrNotFound
		}
		return err
	}
	for name, c := range map[string]struct {
		call func(*Jobs) error
		want [len(roles)]error
	}{
		"SubmitDetailed": {func(j *Jobs) error { return errorOf(j.SubmitDetailed(ctx, Task{Tags: []string{"none"}})) },
			[...]error{ErrDenied, nil, ErrDenied}},
		"Find":   {func(j *Jobs) error { return errorOf(j.Find(ctx, "k", Filter{})) }, [...]error{nil, ErrNotFound, ErrDenied}},
		"Remove": {func(j *Jobs) error { return j.Remove(ctx, id) }, [...]error{ErrDenied, ErrNotFound, ErrNotFound}},
		"Workers": {func(j *Jobs) error { all, err := j.Workers(ctx); return listed(len(all), err) },
			[...]error{nil, nil, ErrNotFound}},
		"Schedules": {func(j *Jobs) error { all, err := j.Schedules(ctx); return listed(len(all), err) },
			[...]error{nil, ErrNotFound, ErrNotFound}},
		"ScheduleInfo":   {func(j *Jobs) error { return errorOf(j.ScheduleInfo(ctx, "s")) }, [...]error{nil, ErrNotFound, ErrDenied}},
		"PauseSchedule":  {func(j *Jobs) error { return j.PauseSchedule(ctx, "s") }, [...]error{ErrDenied, ErrNotFound, ErrDenied}},
		"ResumeSchedule": {func(j *Jobs) error { return j.ResumeSchedule(ctx, "s") }, [...]error{ErrDenied, ErrNotFound, ErrDenied}},
		"RunSchedule":    {func(j *Jobs) error { return errorOf(j.RunSchedule(ctx, "s")) }, [...]error{ErrDenied, ErrNotFound, ErrDenied}},
	} {
		for i, j := range clients {
			if err := c.call(j); !errors.Is(err, c.want[i]) {
				t.Errorf("%s as a %s: got %v, want %v", name, roles[i], err, c.want[i])
			}
		}
	}
}
