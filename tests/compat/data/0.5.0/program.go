// SPDX-License-Identifier: MIT

// A Go program for 0.5.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"dtss"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func twice(ctx context.Context, n int) (int, error) {
	first := must(dtss.Step(ctx, "add", func() (int, error) { return n, nil }))
	return dtss.Step(ctx, "add", func() (int, error) { return first + 1, nil })
}

func main() {
	ctx := context.Background()
	warn := func(_ context.Context, w dtss.Warning) { fmt.Println("warning:", w.Code, w.Subject) }
	jobs := must(dtss.Options{Worker: "go", Prefetch: -1, OnWarning: warn}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	working, stop := context.WithCancel(ctx)
	defer stop()
	go jobs.Work(working, 1, dtss.Func(twice))
	for _, task := range []dtss.Task{{}, {Allow: []string{"repeated_step"}}, {Strict: true, Key: "k"}} {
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
