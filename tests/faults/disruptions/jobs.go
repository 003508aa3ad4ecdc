// SPDX-License-Identifier: MIT

// The Go part of the workload. Usage: jobs work | jobs submit ROUND
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"dtss"
)

type sum struct {
	Round int
	Parts []dtss.Job[int]
}

func ledger(round int, name string) string {
	return fmt.Sprintf("%s/%d.%s", os.Getenv("LEDGER"), round, name)
}

func passGate(ctx context.Context, round int) error {
	err := os.WriteFile(ledger(round, "go.started"), nil, 0o600)
	for err == nil {
		if _, missing := os.Stat(ledger(round, "gate")); missing == nil {
			break
		}
		time.Sleep(100 * time.Millisecond)
		err = ctx.Err()
	}
	return err
}

var double = dtss.Define(dtss.Task{Name: "double", Queue: "go"}, func(ctx context.Context, round int) (int, error) {
	return 2 * round, passGate(ctx, round)
})

var large = dtss.Define(dtss.Task{Name: "large", Queue: "go"}, func(ctx context.Context, round int) (string, error) {
	return strings.Repeat("x", 1000000), passGate(ctx, round)
})

var record = dtss.Define(dtss.Task{Name: "record", Queue: "go"}, func(_ context.Context, s sum) (int, error) {
	total := 0
	for _, part := range s.Parts {
		total += part.Value
	}
	return total, os.WriteFile(ledger(s.Round, "go"), []byte(strconv.Itoa(total)), 0o600)
})

type link struct {
	Round int `json:"round"`
	Value int `json:"value"`
}

// chain ends a chain that Python submits, and that passes through Python and TypeScript.
var chain = dtss.Define(dtss.Task{Name: "chain", Queue: "go"}, func(_ context.Context, l link) (int, error) {
	return l.Value, os.WriteFile(ledger(l.Round, "chain"), []byte(strconv.Itoa(l.Value)), 0o600)
})

func run(ctx context.Context) error {
	jobs, err := dtss.Options{Queues: []string{"go"}, Tags: []string{"chain(round,value)"}}.Open(ctx, os.Getenv("LOCATION"))
	if err != nil {
		return err
	}
	defer jobs.Close()
	if os.Args[1] == "work" {
		return jobs.Work(ctx, 6, dtss.Handlers(double, large, record, chain))
	}
	round, _ := strconv.Atoi(os.Args[2])
	parts, err := double.SubmitMany(ctx, jobs, []int{round, round})
	if err == nil {
		_, err = record.Submit(ctx, jobs, sum{round, parts})
	}
	return err
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}
