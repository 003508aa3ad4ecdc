// SPDX-License-Identifier: MIT

// A Go program for 0.4.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
package main

import (
	"bytes"
	"context"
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

func main() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "go"}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	large := dtss.Task{Name: "echo", Key: "k", Unique: true, Payload: make([]byte, 300000)}
	id := must(jobs.Submit(ctx, large))[0]
	large.Payload = []byte("another")
	fmt.Println(id, must(jobs.Submit(ctx, large)))

	working, stop := context.WithCancel(ctx)
	defer stop()
	go jobs.Work(working, 1, func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		return bytes.Repeat(a.Payload, 2), nil
	})
	fmt.Println(must(jobs.Wait(ctx, id)).State, len(must(jobs.Result(ctx, id))))
	fmt.Println(must(jobs.Submit(ctx, large)))
}
