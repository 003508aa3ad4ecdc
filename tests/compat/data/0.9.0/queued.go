// SPDX-License-Identifier: MIT

// queued.go submit|work ADDRESS: Go jobs that 0.9.0 has queued, and jobs between Go and Python.
//
// The release ran submit once for each store, before that of queued.py, which checks the marks of both programs. work runs
// the stored jobs, and queued.go.txt is its expected output.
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

const queue = "jobs-go"

type Line struct {
	Price string `json:"price"`
}

type Order struct {
	ID       int    `json:"id"`
	Currency string `json:"currency"`
	Note     string `json:"note"`
	Code     string `json:"code"`
}

type FromPython struct {
	Order    Order `json:"order"`
	Delivery dtss.Job[struct {
		Order Order      `json:"order"`
		To    [2]float64 `json:"to"`
	}] `json:"delivery"`
	Dated dtss.Job[struct {
		Price string `json:"price"`
		Due   string `json:"due"`
	}] `json:"dated"`
	Count int `json:"count"`
}

type ToPython struct {
	Items  []int          `json:"items"`
	Totals map[string]int `json:"totals"`
	Wait   time.Duration  `json:"wait"`
}

type Invoice struct {
	Lines []dtss.Job[Line]
	Large uint64
	Data  []byte
	When  time.Time
}

var (
	ctx  = context.Background()
	jobs *dtss.Jobs

	line = dtss.Define(dtss.Task{Name: "go-line", Queue: queue}, func(_ context.Context, price string) (Line, error) {
		return Line{price}, nil
	})
	invoice = dtss.Define(dtss.Task{Name: "go-invoice", Queue: queue, Strict: true, Allow: []string{"no_worker"}},
		func(_ context.Context, in Invoice) (string, error) {
			return fmt.Sprintln(in.Lines[0].Value, in.Large, in.Data, in.When.Format(time.RFC3339Nano)), nil
		})
	remote = dtss.Define(dtss.Task{Name: "go-remote"}, func(_ context.Context, in FromPython) (string, error) {
		return fmt.Sprintln(in.Order, in.Delivery.Value, in.Dated.Value, in.Count), nil
	})
	stepper = dtss.Define(dtss.Task{Name: "go-stepper", Queue: queue}, step)
	python  = dtss.Python[ToPython, []string](dtss.Task{Name: "from-go", Queue: "jobs-from-go"})
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func step(ctx context.Context, price string) (string, error) {
	isFirst := os.Args[1] == "submit"
	stored, err := dtss.Step(ctx, "outer", func() (Line, error) {
		return dtss.Step(ctx, "inner", func() (Line, error) {
			if !isFirst {
				return Line{}, errors.New("a stored step runs again")
			}
			return Line{price}, nil
		})
	})
	if err == nil && isFirst {
		check(jobs.Pause(ctx, queue))
		err = dtss.Snooze(time.Millisecond)
	}
	return fmt.Sprintln(stored), err
}

// withWorker returns after the worker has reported all outcomes.
func withWorker(f func()) {
	working, stop := context.WithCancel(ctx)
	done := make(chan error)
	go func() { done <- jobs.Work(working, 1, dtss.Handlers(line, invoice, remote, stepper)) }()
	f()
	stop()
	<-done
}

func submit() {
	finished := must(line.Submit(ctx, jobs, "3.50"))
	withWorker(func() {
		must(finished.Result(ctx, jobs))
		snoozed := must(stepper.Submit(ctx, jobs, "4.50"))
		for must(jobs.Info(ctx, snoozed.ID)).Snoozes == 0 {
			time.Sleep(10 * time.Millisecond)
		}
	})
	must(invoice.Submit(ctx, jobs, Invoice{[]dtss.Job[Line]{finished}, 1<<63 + 1, []byte{0, 255},
		time.Date(2026, 1, 31, 12, 0, 0, 5, time.FixedZone("", 7200))}))
	must(python.Submit(ctx, jobs, ToPython{Wait: 90 * time.Second}))
}

func work() {
	check(jobs.Resume(ctx, queue))
	withWorker(func() {
		for _, name := range []string{"go-invoice", "go-remote", "go-stepper"} {
			id := must(jobs.List(ctx, dtss.Filter{Name: name}))[0].ID
			// The scheduler moves a creation time back that lies in its future, which Result takes for another store.
			for must(jobs.Get(ctx, id)).State < dtss.Succeeded {
				time.Sleep(10 * time.Millisecond)
			}
			fmt.Print(name, " ", must(dtss.Job[string]{ID: id}.Result(ctx, jobs)))
		}
	})
}

func main() {
	options := dtss.Options{Worker: "go", Queues: []string{queue}, Tags: []string{"go-remote(order,delivery,dated)"}}
	jobs = must(options.Open(ctx, os.Args[2]))
	defer jobs.Close()
	map[string]func(){"submit": submit, "work": work}[os.Args[1]]()
}
