// SPDX-License-Identifier: MIT

// A Go program for 0.3.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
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

func handle(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
	switch {
	case a.Name == "fatal":
		return nil, dtss.Fatal(errors.New("no luck"))
	case a.Number == 1:
		return nil, dtss.RetryAfter(time.Millisecond, errors.New("busy"))
	}
	return []byte(a.Headers["tenant"]), a.Progress(1, 1, "done")
}

func main() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "go"}.Open(ctx, os.Args[1]))
	defer jobs.Close()
	working, stop := context.WithCancel(ctx)
	defer stop()
	go jobs.Work(working, 2, dtss.Chain(handle))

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
