// SPDX-License-Identifier: MIT

// A Go program for 0.2.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"dtss"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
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

func main() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "go", Tags: []string{"gpu"}, StopWait: time.Second}.Open(ctx, os.Args[1]))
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
