// SPDX-License-Identifier: MIT

// The Go API. The argument is the address of an empty scheduler.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"dtss"
)

type Order struct {
	Amount int `json:"amount"`
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// work starts a worker. The function that it returns stops the worker, and waits for it.
func work(jobs *dtss.Jobs, slots int, handler dtss.Handler) func() {
	working, stop := context.WithCancel(context.Background())
	stopped := make(chan error)
	go func() { stopped <- jobs.Work(working, slots, handler) }()
	return func() {
		stop()
		<-stopped
	}
}

var handlers = dtss.Names{
	"greet": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		return []byte(fmt.Sprintf("%s %s from task %d", a.Name, a.Payload, a.Task)), nil
	},
	"fails": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		return nil, errors.New("no luck")
	},
	"steps": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		first := must(dtss.Step(ctx, "first", func() (int, error) { return a.Number, nil }))
		if a.Number == 1 {
			return nil, errors.New("try again")
		}
		return []byte(fmt.Sprintf("attempt %d ran the step, attempt %d finished", first, a.Number)), nil
	},
	"add": dtss.Func(func(ctx context.Context, in [2]int) (int, error) { return in[0] + in[1], nil }),
}

func report(ctx context.Context, jobs *dtss.Jobs, id uint64) {
	end := must(jobs.Wait(ctx, id))
	result, err := jobs.Result(ctx, id)
	var failed *dtss.TaskError
	if errors.As(err, &failed) && failed.State == dtss.Failed {
		result = []byte(failed.Detail)
	}
	fmt.Printf("task %d: %v, %d attempts, exit code %d, error %t: %s\n", id, end.State, end.Attempts, end.ExitCode,
		failed != nil, result)
}

func results() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "results", Tags: []string{"gpu"}, StopWait: time.Second}.Open(ctx, os.Args[1]))
	defer jobs.Close()
	working, stop := context.WithCancel(ctx)
	stopped := make(chan error)
	go func() { stopped <- jobs.Work(working, 2, handlers.Handle) }()

	greet := dtss.Task{Name: "greet", Payload: []byte("world"), Queue: "mail", Key: "k", Tags: []string{"gpu"},
		Labels: map[string]string{"team": "x"}, Priority: 1, Timeout: time.Minute}
	ids := must(jobs.Submit(ctx, greet, dtss.Task{Name: "steps", Attempts: 2, Backoff: time.Millisecond},
		dtss.Task{Name: "fails"}))
	ids = append(ids, must(jobs.Submit(ctx, greet, dtss.Task{Name: "greet", After: ids[2:]}))...)
	for _, id := range ids {
		report(ctx, jobs, id)
	}
	greet.Payload = nil
	_, err := jobs.Submit(ctx, greet)
	var refused *dtss.Error
	fmt.Println("conflict:", errors.Is(err, dtss.ErrConflict), errors.As(err, &refused) && refused.Code == -6)
	_, err = jobs.Get(ctx, 4711)
	fmt.Println("not found:", errors.Is(err, dtss.ErrNotFound))
	fmt.Println("sum:", must(dtss.Call[int](ctx, jobs, dtss.Task{Name: "add"}, [2]int{40, 2})))

	id := must(jobs.Submit(ctx, dtss.Task{Argv: []string{"true"}, Env: map[string]string{"A": "b"}, Dir: "/",
		Needs: map[string]uint64{"gpu": 1}, Start: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)}))[0]
	fmt.Println(must(jobs.Get(ctx, id)).State, jobs.Cancel(ctx, id))
	report(ctx, jobs, id)
	stop()
	fmt.Println("stopped:", errors.Is(<-stopped, context.Canceled))
}

func uniqueKeys() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "uniqueKeys"}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	large := dtss.Task{Name: "echo", Key: "large", Unique: true, Payload: make([]byte, 300000)}
	id := must(jobs.Submit(ctx, large))[0]
	large.Payload = []byte("another")
	fmt.Println(id, must(jobs.Submit(ctx, large)))

	defer work(jobs, 1, func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		return bytes.Repeat(a.Payload, 2), nil
	})()
	fmt.Println(must(jobs.Wait(ctx, id)).State, len(must(jobs.Result(ctx, id))))
	fmt.Println(must(jobs.Submit(ctx, large)))
}

func twice(ctx context.Context, n int) (int, error) {
	first := must(dtss.Step(ctx, "add", func() (int, error) { return n, nil }))
	if err := dtss.Current(ctx).Warn("ignored_field", "add"); err != nil {
		return 0, err
	}
	return dtss.Step(ctx, "again", func() (int, error) { return first + 1, nil })
}

func repeatedSteps() {
	ctx := context.Background()
	warn := func(_ context.Context, w dtss.Warning) { fmt.Println("warning:", w.Code, w.Subject) }
	jobs := must(dtss.Options{Worker: "repeatedSteps", Prefetch: -1, OnWarning: warn}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	defer work(jobs, 1, dtss.Func(twice))()
	for _, task := range []dtss.Task{{}, {Allow: []string{"ignored_field"}}, {Strict: true, Key: "strict"}} {
		task.Name, task.Payload = "twice", []byte("1")
		id := must(jobs.Submit(ctx, task))[0]
		must(jobs.Wait(ctx, id))
		info := must(jobs.Info(ctx, id))
		fmt.Println(id, info.State, info.ReasonCode, info.Task.Strict, info.Task.Allow)
		for _, w := range info.Warnings {
			fmt.Println("stored:", w.Code, w.Subject)
		}
	}

	var refusal *dtss.Error
	err := jobs.Cancel(ctx, 1)
	fmt.Println(errors.As(err, &refusal), refusal.Reason)
}

func total(_ context.Context, order Order) (int, error) { return order.Amount, nil }

func promotion() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "promotion"}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	defer work(jobs, 1, dtss.Func(total))()
	id := must(jobs.Submit(ctx, dtss.Task{Name: "total", Payload: []byte(`{"amount":3}`), Delay: time.Hour}))[0]
	fmt.Println(must(jobs.Info(ctx, id)).State, jobs.Promote(ctx, id))
	fmt.Println(must(dtss.Job[int]{ID: id}.Result(ctx, jobs)))
	id = must(jobs.Submit(ctx, dtss.Task{Name: "total", Tags: []string{"nobody"}}))[0]
	fmt.Println(errors.Is(jobs.Promote(ctx, id), dtss.ErrState), jobs.Cancel(ctx, id))
}

func totalWithWarning(ctx context.Context, order Order) (int, error) {
	attempt := dtss.Current(ctx)
	fmt.Println(attempt.Warn("value_changed", "amount"), errors.Is(attempt.Warn("none", ""), dtss.ErrInvalid))
	return order.Amount, nil
}

func warnings() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "warnings"}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	defer work(jobs, 1, dtss.Func(totalWithWarning))()
	id := must(jobs.Submit(ctx, dtss.Task{Name: "total", Payload: []byte(`{"amount":3}`)}))[0]
	fmt.Println(must(dtss.Job[int]{ID: id}.Result(ctx, jobs)))
	for _, warning := range must(jobs.Info(ctx, id)).Warnings {
		fmt.Println(warning.Code)
	}
}

func deliver(ctx context.Context, to string) (string, error) {
	failures := must(dtss.Current(ctx).Failures(ctx))
	fmt.Println("failures:", failures)
	if failures == 0 {
		return "", errors.New("down")
	}
	return "sent to " + to, nil
}

func failures() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "failures"}.Open(ctx, os.Args[1]))
	defer jobs.Close()
	defer work(jobs, 1, dtss.Func(deliver))()

	task := dtss.Task{Name: "deliver", Payload: []byte(`"ann"`), Key: "ann", Attempts: 2, Backoff: time.Millisecond}
	id := must(jobs.Submit(ctx, task))[0]
	fmt.Println(must(dtss.Job[string]{ID: id}.Result(ctx, jobs)))
	fmt.Println("found:", must(jobs.Find(ctx, "ann", dtss.Filter{})).ID == id)
}

func handle(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
	switch {
	case a.Name == "fatal":
		return nil, dtss.Fatal(errors.New("no luck"))
	case a.Number == 1:
		return nil, dtss.RetryAfter(time.Millisecond, errors.New("busy"))
	}
	return []byte(a.Headers["tenant"]), a.Progress(1, 1, "done")
}

func limits() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "limits"}.Open(ctx, os.Args[1]))
	defer jobs.Close()
	defer work(jobs, 2, dtss.Chain(handle))()

	fmt.Println(jobs.SetQueue(ctx, "mail", dtss.WithConcurrency(2), dtss.WithWeight(3)),
		jobs.SetLimit(ctx, "db", "", dtss.WithConcurrency(1)))
	ids := must(jobs.Submit(ctx, dtss.Task{Name: "busy", Queue: "mail", Attempts: 2, Delay: time.Millisecond,
		Headers: map[string]string{"tenant": "acme"}, Concurrency: map[string]int{"db": 2}, FairKey: "acme"},
		dtss.Task{Name: "fatal", Attempts: 3}))
	for _, id := range ids {
		end := must(jobs.Wait(ctx, id))
		fmt.Println(id, end.State, end.Attempts)
	}
	fmt.Printf("%s\n", must(jobs.Result(ctx, ids[0])))
	fmt.Println(jobs.Pause(ctx, "default"), must(jobs.Retry(ctx, ids[1])))
	for _, info := range must(jobs.List(ctx, dtss.Filter{})) {
		fmt.Println(info.ID, info.Task.Name, info.Task.Queue, info.State)
	}
}

func main() {
	log.SetOutput(io.Discard) // The workers log failures and warnings.
	results()
	uniqueKeys()
	repeatedSteps()
	promotion()
	warnings()
	failures()
	limits() // It leaves the default queue paused.
}
