// SPDX-License-Identifier: MIT

// Two versions of a Go service. Usage: deploy old|new work | deploy old|new NAME FIRST COUNT
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"dtss"
)

type oldCharge struct{ Number int }
type newCharge struct {
	Number int
	DryRun bool
}
type oldRefund struct{ Number, Amount int }
type newRefund struct{ Number, Cents int }

// A service has the handlers of one version, and a function for each that makes the task with a number.
type service struct {
	handlers []dtss.NamedHandler
	tasks    map[string]func(int) (dtss.Task, error)
}

// define adds a handler that appends its effect to the ledger.
func define[In any](s *service, t dtss.Task, argument func(int) In, effect func(In) string) {
	kind := dtss.Define(t, func(_ context.Context, in In) (bool, error) {
		line := effect(in)
		ledger, err := os.OpenFile(os.Getenv("LEDGER"), os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			return false, err
		}
		defer ledger.Close()
		_, err = fmt.Fprintln(ledger, t.Name, line)
		return true, err
	})
	s.handlers = append(s.handlers, kind)
	s.tasks[t.Name] = func(number int) (dtss.Task, error) { return kind.Task(argument(number)) }
}

func same(number int) int { return number }

func passGate(number int) string {
	for {
		if _, err := os.Stat(os.Getenv("LEDGER") + ".gate"); err == nil {
			return strconv.Itoa(number)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func version(name string) *service {
	s := &service{tasks: map[string]func(int) (dtss.Task, error){}}
	define(s, dtss.Task{Name: "ping"}, same, strconv.Itoa)
	if name == "old" {
		define(s, dtss.Task{Name: "charge"}, func(n int) oldCharge { return oldCharge{n} },
			func(c oldCharge) string { return fmt.Sprint(c.Number, " real") })
		define(s, dtss.Task{Name: "refund"}, func(n int) oldRefund { return oldRefund{n, n} },
			func(r oldRefund) string { return fmt.Sprint(r.Number, r.Amount) })
		return s
	}
	define(s, dtss.Task{Name: "charge"}, func(n int) newCharge { return newCharge{n, true} },
		func(c newCharge) string {
			return fmt.Sprint(c.Number, map[bool]string{true: " dry", false: " real"}[c.DryRun])
		})
	define(s, dtss.Task{Name: "refund"}, func(n int) newRefund { return newRefund{n, n} },
		func(r newRefund) string { return fmt.Sprint(r.Number, r.Cents) })
	define(s, dtss.Task{Name: "sms"}, same, passGate)
	return s
}

func run(ctx context.Context, s *service) error {
	jobs, err := dtss.Open(ctx, os.Getenv("LOCATION"))
	if err != nil {
		return err
	}
	defer jobs.Close()
	if os.Args[2] == "work" {
		return jobs.Work(ctx, 8, dtss.Handlers(s.handlers...))
	}
	first, _ := strconv.Atoi(os.Args[3])
	count, _ := strconv.Atoi(os.Args[4])
	tasks := make([]dtss.Task, count)
	for i := range tasks {
		if tasks[i], err = s.tasks[os.Args[2]](first + i); err != nil {
			return err
		}
	}
	_, err = jobs.Submit(ctx, tasks...)
	return err
}

func main() {
	if err := run(context.Background(), version(os.Args[1])); err != nil {
		log.Fatal(err)
	}
}
