// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// working opens a new store with these options, and runs the handler until the test ends.
func working(t *testing.T, o Options, handle Handler) (context.Context, *Jobs) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	t.Cleanup(cancel)
	j, err := o.Open(ctx, newStore(t))
	must(t, err)
	t.Cleanup(func() { j.Close() })
	if handle != nil {
		go j.Work(ctx, 4, handle)
	}
	return ctx, j
}

// until polls a task until the condition holds.
func until(ctx context.Context, t *testing.T, j *Jobs, id uint64, holds func(Info) bool) Info {
	t.Helper()
	for {
		info, err := j.Info(ctx, id)
		if must(t, err); holds(info) {
			return info
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func finished(i Info) bool { return i.State >= Succeeded }

func TestFailuresOmitsAttemptsThatUsedNoRetry(t *testing.T) {
	var seen []int
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		n, err := a.Failures(ctx)
		if seen = append(seen, n); err != nil {
			return nil, Fatal(err)
		}
		if a.Number == 1 {
			return nil, ErrNoHandler
		}
		return nil, errors.New(fmt.Sprint(seen))
	})
	id := submit(ctx, t, j, Task{Name: "count", Attempts: 3, Backoff: time.Millisecond})
	if info := until(ctx, t, j, id, finished); info.Detail != "[0 0 1 2]" {
		t.Errorf("%+v", info)
	}
}

func TestAHandlerDecidesAboutRetries(t *testing.T) {
	failures := map[string]error{"fatal": fmt.Errorf("charge: %w", Fatal(io.EOF)), "soon": RetryAfter(-1, io.EOF),
		"later": RetryAfter(100*time.Hour, io.EOF), "snooze": Snooze(time.Minute), "too long": Snooze(9000 * time.Hour),
		"listed": io.ErrClosedPipe, "unlisted": io.EOF}
	ctx, j := working(t, Options{Middleware: []Middleware{RetryOn(io.ErrClosedPipe)}},
		func(_ context.Context, a *Attempt) ([]byte, error) { return nil, failures[a.Name] })
	for _, c := range []struct {
		name     string
		state    State
		failures int
		wait     time.Duration
		detail   string
	}{
		{"fatal", Failed, 1, 0, "charge: EOF"}, {"soon", Failed, 3, 0, "EOF"}, {"later", Delayed, 1, 100 * time.Hour, "EOF"},
		{"snooze", Delayed, 0, time.Minute, "snoozed for 1m0s"}, {"too long", Failed, 1, 0, "limit is one year"},
		{"listed", Delayed, 1, 4 * time.Minute, "closed pipe"}, {"unlisted", Failed, 1, 0, "EOF"},
	} {
		id := submit(ctx, t, j, Task{Name: c.name, Attempts: 3, Backoff: 4 * time.Minute})
		info := until(ctx, t, j, id, func(i Info) bool { return i.State == c.state })
		wait := info.Due.Sub(info.Started)
		if info.Failures != c.failures || !strings.Contains(info.Detail, c.detail) ||
			(c.wait > 0 && (wait < c.wait || wait > c.wait+90*time.Second)) {
			t.Errorf("%s: %+v", c.name, info)
		}
	}
}

func TestSnoozesKeepStepsAndAddNoAttempts(t *testing.T) {
	var runs, orders int32
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		_, err := Step(ctx, "order", func() (int32, error) { return atomic.AddInt32(&orders, 1), nil })
		if err == nil && atomic.AddInt32(&runs, 1) <= 20 {
			err = Snooze(0)
		}
		return nil, err
	})
	info := until(ctx, t, j, submit(ctx, t, j, Task{}), finished)
	if info.State != Succeeded || info.Snoozes != 20 || info.Attempts != 2 || atomic.LoadInt32(&orders) != 1 {
		t.Errorf("%+v after %d orders", info, orders)
	}
}

func TestProgressIsShownWhileTheAttemptRuns(t *testing.T) {
	seen := make(chan struct{})
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		for i := 1; i <= 10000; i++ {
			if err := Current(ctx).Progress(i, 10000, strings.Repeat("é", 200)); err != nil {
				return nil, err
			}
		}
		<-seen
		return nil, a.Progress(2, 1, "")
	})
	id := submit(ctx, t, j, Task{})
	want := Progress{10000, 10000, strings.Repeat("é", 127)}
	until(ctx, t, j, id, func(i Info) bool { return i.Progress != nil && *i.Progress == want })
	if all, err := j.List(ctx, Filter{}); err != nil || *all[0].Progress != want {
		t.Error(all, err)
	}
	close(seen)
	if info := until(ctx, t, j, id, finished); info.Progress != nil || !strings.Contains(info.Detail, "done is 2") {
		t.Errorf("%+v", info)
	}
}

func TestMiddlewareAndHeaders(t *testing.T) {
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	mark := func(name string) Middleware {
		return func(next Handler) Handler {
			return func(ctx context.Context, a *Attempt) ([]byte, error) {
				result, err := next(ctx, a)
				return append(result, name...), err
			}
		}
	}
	var count int32
	hook := func(_ context.Context, t *Task) error {
		t.Headers["count"] = fmt.Sprint(atomic.AddInt32(&count, 1))
		return map[string]error{"refused": io.EOF}[t.Name]
	}
	ctx, j := working(t, Options{Middleware: []Middleware{mark(" outer"), mark(" inner")}, OnSubmit: []SubmitHook{hook}},
		func(ctx context.Context, a *Attempt) ([]byte, error) {
			if a.Name == "child" {
				return []byte(a.Headers["traceparent"] + " " + a.Headers["count"] + a.Headers["tenant"]), nil
			}
			ids, err := a.jobs.Submit(ctx, Task{Name: "child"})
			if err != nil {
				return nil, err
			}
			return a.jobs.Result(ctx, ids[0])
		})
	task := Task{Key: "k", Headers: map[string]string{"traceparent": parent, "tenant": "acme"}}
	id := submit(ctx, t, j, task)
	if result, err := j.Result(ctx, id); string(result) != parent+" 2 inner outer inner outer" {
		t.Errorf("%s, %v", result, err)
	}
	if again := submit(ctx, t, j, task); again != id || len(task.Headers) != 2 {
		t.Errorf("task %d, headers %v", again, task.Headers)
	}
	if _, err := j.Submit(ctx, Task{Name: "refused"}); err != io.EOF {
		t.Error(err)
	}
	for value, want := range map[string]string{parent: parent, "malformed": ""} {
		t.Setenv("TRACEPARENT", value)
		if info, err := j.Info(ctx, submit(ctx, t, j, Task{Tags: []string{"none"}})); info.Task.Headers["traceparent"] != want {
			t.Error(info.Task.Headers, err)
		}
	}
}

func TestLogRecordsCarryTheTaskID(t *testing.T) {
	var out bytes.Buffer
	log.SetOutput(&out)
	defer log.SetOutput(os.Stderr)
	if (&Attempt{Task: 7}).Logger().Print("hello"); !strings.HasSuffix(out.String(), " task 7: hello\n") {
		t.Error(out.String())
	}
}

func TestResultsBecomeArguments(t *testing.T) {
	type parts struct {
		Parts []Job[int]
		Data  map[string]int
	}
	var broken int32 = 1
	square := Define(Task{Name: "square"}, func(_ context.Context, n int) (int, error) {
		if n < 0 && atomic.LoadInt32(&broken) == 1 {
			return 0, errors.New("negative")
		}
		return n * n, nil
	})
	sum := Define(Task{Name: "sum"}, func(_ context.Context, in parts) (int, error) {
		total := in.Data["$job"]
		for _, part := range in.Parts {
			total += part.Value
		}
		return total, nil
	})
	ctx, j := working(t, Options{}, Handlers(square, sum))
	squares, err := square.SubmitMany(ctx, j, []int{2, 3, -4})
	must(t, err)
	job, err := sum.Submit(ctx, j, parts{Parts: append(squares, squares[0], Job[int]{Value: 100})})
	must(t, err)
	if _, err := job.Result(ctx, j); err == nil || err.Error() != "task 4: skipped: its dependency task 3 (square) failed: negative" {
		t.Error(err)
	}
	atomic.StoreInt32(&broken, 0)
	if id, err := j.Retry(ctx, squares[2].ID); id != 5 {
		t.Error(id, err)
	}
	if total, err := job.Result(ctx, j); total != 133 {
		t.Error(total, err)
	}
	if _, err := sum.Submit(ctx, j, parts{squares, map[string]int{"$job": 1}}); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
	if total, err := Call[int](ctx, j, Task{Name: "sum"}, parts{Data: map[string]int{"$job": 1}}); total != 1 {
		t.Error(total, err)
	}
	if fourth, err := Call[int](ctx, j, Task{Name: "square"}, squares[1]); fourth != 81 {
		t.Error(fourth, err)
	}
}

func TestAnArgumentOutlastsTheRemovalOfItsFailedTask(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	failed := submit(ctx, t, j, Task{Name: "part"})
	payload, err := json.Marshal(Job[int]{ID: failed})
	must(t, err)
	whole := submit(ctx, t, j, Task{Payload: payload})
	must(t, j.Cancel(ctx, failed))
	until(ctx, t, j, whole, finished)
	_, err = j.Retry(ctx, failed)
	must(t, err)
	revived := until(ctx, t, j, whole, func(i Info) bool { return i.State == Blocked })
	for _, id := range []uint64{whole, failed} {
		const askRemove = 20
		_, err = j.ask(ctx, askRemove, func(w *writer) { w.u64(id) })
		must(t, err)
	}
	go j.Work(ctx, 1, func(_ context.Context, a *Attempt) ([]byte, error) { return append(a.Payload, '7'), nil })
	if result, err := j.Result(ctx, revived.ID); string(result) != "77" {
		t.Errorf("%s, %v", result, err)
	}
}

func TestAnArgumentComesFromTheNewestSuccessfulTry(t *testing.T) {
	tries := make(chan string, 2)
	tries <- "1"
	tries <- "2"
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) {
		if len(a.Payload) > 0 {
			return a.Payload, nil
		} else if len(tries) == 0 {
			return nil, Fatal(errors.New("broken"))
		}
		return []byte(<-tries), nil
	})
	id := submit(ctx, t, j, Task{Name: "part"})
	payload, err := json.Marshal(Job[int]{ID: id})
	must(t, err)
	for until(ctx, t, j, id, finished).State == Succeeded {
		id, err = j.Retry(ctx, id)
		must(t, err)
	}
	if result, err := j.Result(ctx, submit(ctx, t, j, Task{Payload: payload})); string(result) != "2" {
		t.Errorf("%s, %v", result, err)
	}
}

func TestSharingOptionsArrive(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	kind := Define(Task{Name: "sync", Key: "k", Debounce: Debounce{"d", time.Second, time.Minute}, PreferTags: []string{"ssd"},
		AvoidTags: []string{"spot"}, Rates: map[string]Rate{"api": {10, time.Second, 2}}},
		func(context.Context, string) (int, error) { return 0, nil },
	).With(func(tenant string, t *Task) {
		t.FairKey, t.Concurrency["tenant:"+tenant], t.Headers["a"] = tenant, 2, "b"
	})
	task, err := kind.Task("acme")
	must(t, err)
	info, err := j.Info(ctx, submit(ctx, t, j, task))
	must(t, err)
	got := info.Task
	if got.FairKey != "acme" || got.Concurrency["tenant:acme"] != 2 || got.Headers["a"] != "b" || got.Debounce != task.Debounce ||
		!reflect.DeepEqual(got.Rates, task.Rates) || got.PreferTags[0] != "ssd" || got.AvoidTags[0] != "spot" {
		t.Errorf("%+v", got)
	}
	task.FairKey = "other"
	for about, task := range map[string]Task{"differs in FairKey": task, "Concurrency": {Concurrency: map[string]int{"a": 0}},
		"Rates": {Rates: map[string]Rate{"a": {Count: 1}}}, "Debounce": {Debounce: Debounce{Key: "a"}}} {
		if _, err := j.Submit(ctx, task); err == nil || !strings.Contains(err.Error(), about) {
			t.Errorf("%s: %v", about, err)
		}
	}
}

func TestWaitingForOnesOwnKeyFails(t *testing.T) {
	keys := map[string]int{"db": 1}
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		_, err := Call[int](ctx, a.jobs, Task{Concurrency: keys, Tags: []string{"none"}}, 0)
		return nil, err
	})
	if o, err := j.Wait(ctx, submit(ctx, t, j, Task{Concurrency: keys})); !strings.Contains(o.Detail, `holds key "db", which task 2`) {
		t.Error(o, err)
	}
}

func TestWaitingForADependencyWithOnesOwnKeyFails(t *testing.T) {
	keys := map[string]int{"db": 1}
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		first, err := a.jobs.Submit(ctx, Task{Concurrency: keys, Tags: []string{"none"}})
		if err == nil {
			_, err = Call[int](ctx, a.jobs, Task{After: first}, 0)
		}
		return nil, err
	})
	if o, err := j.Wait(ctx, submit(ctx, t, j, Task{Concurrency: keys})); !strings.Contains(o.Detail, `holds key "db", which task 2`) {
		t.Error(o, err)
	}
}

func TestList(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	tasks := make([]Task, 1100)
	tasks[5] = Task{Name: "n", Queue: "q", Labels: map[string]string{"user": "7"}}
	_, err := j.Submit(ctx, tasks...)
	must(t, err)
	must(t, j.Cancel(ctx, 3))
	for _, c := range []struct {
		filter       Filter
		count, first int
	}{
		{Filter{}, 100, 1100}, {Filter{Limit: 2000}, 1100, 1100}, {Filter{Before: 11}, 10, 10}, {Filter{Queue: "q"}, 1, 6},
		{Filter{Name: "n"}, 1, 6}, {Filter{Label: "user", LabelValue: "7"}, 1, 6}, {Filter{States: []State{Cancelled}}, 1, 3},
	} {
		if found, err := j.List(ctx, c.filter); len(found) != c.count || found[0].ID != uint64(c.first) {
			t.Errorf("%+v: %d tasks, %v", c.filter, len(found), err)
		}
	}
	if _, err := j.List(ctx, Filter{States: []State{99}}); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestSchedules(t *testing.T) {
	ran := make(chan string, 100)
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) {
		ran <- a.Labels["schedule"]
		return nil, nil
	})
	s := Schedule{When: "@every 1s", Task: Task{Name: "cleanup"}}
	must(t, j.Schedule(ctx, s))
	must(t, j.Schedule(ctx, s))
	select {
	case name := <-ran:
		must(t, j.Unschedule(ctx, name))
	case <-ctx.Done():
		t.Fatal("the schedule did not run")
	}
	if err := j.Unschedule(ctx, "cleanup"); !errors.Is(err, ErrNotFound) {
		t.Error(err)
	}
	if s.When = "often"; !errors.Is(j.Schedule(ctx, s), ErrInvalid) {
		t.Error("an invalid expression was accepted")
	}
}

func TestAnExpiredPythonJobDoesNotRun(t *testing.T) {
	ctx, j := working(t, Options{}, func(context.Context, *Attempt) ([]byte, error) { return nil, nil })
	for year, expired := range map[string]bool{"2001": true, "2190": false} {
		task := Task{Headers: map[string]string{"dtss-expires": year + "-01-31T12:00:00.250000+01:00"}}
		if _, err := j.Result(ctx, submit(ctx, t, j, task)); (err != nil) != expired {
			t.Error(year, err)
		}
	}
}

func TestOnlyPayloadsEscapeHTML(t *testing.T) {
	echo := Define(Task{}, func(_ context.Context, in string) (string, error) { return in, nil })
	task, err := echo.Task("<")
	must(t, err)
	result, err := echo.Handle(context.Background(), &Attempt{Payload: task.Payload})
	if err != nil || string(result) != `"<"` || string(task.Payload) != `"\u003c"` {
		t.Errorf("payload %s, result %s, %v", task.Payload, result, err)
	}
}

// The header of SQLite's WAL index counts transactions. The scheduler also commits on its own, so one clean run suffices.
func TestResultAndSuccessShareACommit(t *testing.T) {
	path, proceed := newStore(t), make(chan struct{})
	ctx, j := join(t, path)
	go j.Work(ctx, 1, func(context.Context, *Attempt) ([]byte, error) { <-proceed; return []byte("42"), nil })
	commits := func() byte {
		index, err := os.ReadFile(path + "-shm")
		must(t, err)
		return index[8] + index[11] // The lowest byte is at one of the ends.
	}
	for try := 0; try < 10; try++ {
		id := submit(ctx, t, j, Task{Name: "a"})
		until(ctx, t, j, id, func(i Info) bool { return i.State == Running })
		before := commits()
		proceed <- struct{}{}
		until(ctx, t, j, id, finished)
		if result, err := j.Result(ctx, id); string(result) != "42" {
			t.Fatal(result, err)
		}
		if commits()-before == 1 {
			return
		}
	}
	t.Fatal("every task took more than one commit")
}
