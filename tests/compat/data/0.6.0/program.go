// SPDX-License-Identifier: MIT

// A Go program for 0.6.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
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

type Order struct {
	Amount int `json:"amount"`
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func total(_ context.Context, order Order) (int, error) { return order.Amount, nil }

func main() {
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "go"}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	working, stop := context.WithCancel(ctx)
	defer stop()
	go jobs.Work(working, 1, dtss.Func(total))
	id := must(jobs.Submit(ctx, dtss.Task{Name: "total", Payload: []byte(`{"amount":3}`), Delay: time.Hour}))[0]
	fmt.Println(must(jobs.Info(ctx, id)).State, jobs.Promote(ctx, id))
	fmt.Println(must(dtss.Job[int]{ID: id}.Result(ctx, jobs)))
	id = must(jobs.Submit(ctx, dtss.Task{Name: "total", Tags: []string{"nobody"}}))[0]
	fmt.Println(errors.Is(jobs.Promote(ctx, id), dtss.ErrState))
}
