// SPDX-License-Identifier: MIT

// A Go program for 0.7.0. Its argument is the address of an empty scheduler. program.go.txt is its expected output.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"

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

func total(ctx context.Context, order Order) (int, error) {
	attempt := dtss.Current(ctx)
	fmt.Println(attempt.Warn("value_changed", "amount"), errors.Is(attempt.Warn("none", ""), dtss.ErrInvalid))
	return order.Amount, nil
}

func main() {
	log.SetOutput(io.Discard) // The worker logs a warning about the unknown field.
	ctx := context.Background()
	jobs := must(dtss.Options{Worker: "go"}.Open(ctx, os.Args[1]))
	defer jobs.Close()

	working, stop := context.WithCancel(ctx)
	defer stop()
	go jobs.Work(working, 1, dtss.Func(total))
	id := must(jobs.Submit(ctx, dtss.Task{Name: "total", Payload: []byte(`{"amount":3,"discount":1}`)}))[0]
	fmt.Println(must(dtss.Job[int]{ID: id}.Result(ctx, jobs)))
	for _, warning := range must(jobs.Info(ctx, id)).Warnings {
		fmt.Println(warning.Code)
	}
}
