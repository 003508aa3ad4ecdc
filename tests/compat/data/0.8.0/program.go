// SPDX-License-Identifier: MIT

// A Go program for 0.8.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"dtss"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func deliver(ctx context.Context, to string) (string, error) {
	failures := must(dtss.Current(ctx).Failures(ctx))
	fmt.Println("failures:", failures)
	if failures == 0 {
		return "", errors.New("down")
	}
	return "sent to " + to, nil
}

func main() {
	log.SetOutput(io.Discard) // The worker logs the failure.
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "go"}.Open(ctx, os.Args[1]))
	defer jobs.Close()
	working, stop := context.WithCancel(ctx)
	defer stop()
	go jobs.Work(working, 1, dtss.Func(deliver))

	task := dtss.Task{Name: "deliver", Payload: []byte(`"ann"`), Attempts: 2, Backoff: time.Millisecond}
	id := must(jobs.Submit(ctx, task))[0]
	fmt.Println(must(dtss.Job[string]{ID: id}.Result(ctx, jobs)))
}
