// SPDX-License-Identifier: MIT

// What tests/system/story/wrappers.c asks of each language, in Go:
//
//	PATH work N                  works on N tasks at a time until its standard input ends
//	PATH do NAME COUNT ATTEMPTS  submits so many, with the payloads 0, 1, ..., and says what they leave
//	PATH outcomes                is the worker of tests/system/app/outcomes.py
//	PATH cancel                  one that goes on until it is told to stop
//	PATH eta                     submits "greet" with a delay of 90 minutes, and prints its estimate in whole hours
//	PATH result ID               prints "waiting", and then "done" when the task has succeeded
//	PATH list LIMIT BEFORE CELL  prints the IDs of one page, or the error; 0 and -1 are the defaults
//	PATH submit QUEUE            prints only an error
//	PATH get ID                  likewise
//
// WRAPPER_QUEUE restricts a worker to one queue. The task "parent" submits "greet" and returns its result.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"dtss"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func note(file, line string) {
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	check(err)
	_, err = f.WriteString(line + "\n")
	check(err)
	check(f.Close())
}

func lines(file string) int {
	b, _ := os.ReadFile(file)
	return bytes.Count(b, []byte("\n"))
}

var jobs *dtss.Jobs

var handlers = dtss.Names{
	"parent": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		ids, err := jobs.Submit(ctx, dtss.Task{Name: "greet", Payload: []byte(a.Owner)})
		if err != nil {
			return nil, err
		}
		return jobs.Result(ctx, ids[0])
	},
	"greet": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		return append([]byte("hello, "), a.Payload...), nil
	},
	"mark": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		note("marks", string(a.Payload))
		return a.Payload, nil
	},
	"steps": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		all := ""
		for _, name := range []string{"one", "two", "three"} {
			said, err := dtss.Step(ctx, name, func() (string, error) {
				note("marks", name)
				return name + ".", nil
			})
			if err != nil {
				return nil, err
			}
			if all += said; a.Number == 1 && name == "two" {
				return nil, errors.New("no luck")
			}
		}
		return []byte(all), nil
	},
	"meet": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) { // the other one is elsewhere
		for note("met", string(a.Payload)); lines("met") < 2; time.Sleep(time.Millisecond) {
		}
		return []byte("met"), nil
	},
	"slow": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		note("slow", "")
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(2500 * time.Millisecond):
			return []byte(fmt.Sprint("attempt ", a.Number)), nil
		}
	},
	"endless": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		note("begun", "")
		<-ctx.Done()
		note("stopped", "")
		return nil, ctx.Err()
	},
	"unlucky": func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		if a.Number < 3 {
			return nil, errors.New("no luck")
		}
		return []byte(fmt.Sprint("attempt ", a.Number)), nil
	},
}

func end(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
	note(string(a.Payload), "")
	when, how, _ := strings.Cut(string(a.Payload), "-")
	if when != "now" {
		<-ctx.Done()
	}
	err := errors.New("no luck")
	return nil, map[string]error{"fail": err, "fatal": dtss.Fatal(err), "retry": dtss.RetryAfter(time.Hour, err),
		"snooze": dtss.Snooze(time.Hour)}[how]
}

// call is the handler of tests/system/app/stopping.py.
func call(ctx context.Context, a *dtss.Attempt) (_ []byte, err error) {
	what := string(a.Payload)
	nothing := func() (int, error) { return 0, nil }
	passGate := func() (int, error) {
		for note(what, ""); ; time.Sleep(time.Millisecond) {
			if _, err := os.Stat("gate"); err == nil {
				return 0, os.Remove(what)
			}
		}
	}
	if what == "record" {
		_, err = dtss.Step(ctx, "step", passGate)
		return nil, err
	}
	_, err = passGate()
	check(err)
	switch what {
	case "recall":
		_, err = dtss.Step(ctx, "step", nothing)
	case "log":
		panic("the worker appends this to the task's stderr")
	case "progress":
		err = a.Progress(1, 2, "")
	case "input":
		_, err = jobs.Result(ctx, 2)
	case "submit":
		_, err = jobs.Submit(ctx, dtss.Task{Name: "end"})
	case "wait":
		_, err = jobs.Wait(ctx, 1)
	}
	return nil, err
}

func work(ctx context.Context, jobs *dtss.Jobs, n int, handle dtss.Handler) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	if err := jobs.Work(ctx, n, handle); !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}

func cancel(ctx context.Context, jobs *dtss.Jobs) {
	ids, err := jobs.Submit(ctx, dtss.Task{Name: "endless"})
	check(err)
	for lines("begun") == 0 {
		time.Sleep(time.Millisecond)
	}
	check(jobs.Cancel(ctx, ids[0]))
	end, err := jobs.Wait(ctx, ids[0])
	check(err)
	fmt.Println(end.State)
}

func eta(ctx context.Context, jobs *dtss.Jobs) {
	ids, err := jobs.Submit(ctx, dtss.Task{Name: "greet", Delay: 90 * time.Minute})
	check(err)
	e, err := jobs.ETA(ctx, ids[0])
	check(err)
	hours := func(at dtss.TimeRange) int {
		if at.Likely.IsZero() {
			return -1
		}
		return int(time.Until(at.Likely).Hours())
	}
	fmt.Println(e.Status, hours(e.Start), hours(e.Finish), strings.Split(e.Note, ":")[0])
}

func main() {
	ctx := context.Background()
	var err error
	jobs, err = dtss.Options{Queues: strings.Fields(os.Getenv("WRAPPER_QUEUE"))}.Open(ctx, os.Args[1])
	check(err)
	defer jobs.Close()
	var numbers []int
	for _, arg := range os.Args[3:] {
		n, _ := strconv.Atoi(arg)
		numbers = append(numbers, n)
	}
	switch os.Args[2] {
	case "work":
		work(ctx, jobs, numbers[0], handlers.Handle)
	case "outcomes":
		if when := os.Getenv("WRAPPER_EVERY"); when != "" {
			check(jobs.Schedule(ctx, dtss.Schedule{When: when, Zone: "UTC", Task: dtss.Task{Name: "end"}}))
		}
		work(ctx, jobs, 16, func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
			if a.Name == "call" {
				return call(ctx, a)
			}
			return end(ctx, a)
		})
	case "eta":
		eta(ctx, jobs)
	case "cancel":
		cancel(ctx, jobs)
	case "result":
		fmt.Println("waiting")
		_, err := jobs.Result(ctx, uint64(numbers[0]))
		check(err)
		fmt.Println("done")
	case "reasons":
		page, err := jobs.List(ctx, dtss.Filter{})
		check(err)
		for _, task := range page {
			fmt.Print(task.ID, " ", task.ReasonCode)
			if task.State > dtss.Succeeded && task.RetriedBy == 0 {
				_, err = jobs.Result(ctx, task.ID)
				fmt.Print(" ", err)
			}
			fmt.Println()
		}
	case "list":
		filter := dtss.Filter{Limit: numbers[0], Before: uint64(numbers[1])}
		if cell := uint8(numbers[2]); numbers[2] >= 0 {
			filter.Cell = &cell
		}
		var page []dtss.Info
		page, err = jobs.List(ctx, filter)
		for _, task := range page {
			fmt.Println(task.ID)
		}
		if incomplete := (*dtss.IncompleteError)(nil); errors.As(err, &incomplete) {
			fmt.Println("without", incomplete.MissingCells[0])
		}
	case "submit":
		_, err = jobs.Submit(ctx, dtss.Task{Name: "greet", Queue: os.Args[3]})
	case "chord": // The connection breaks after the first task.
		task := dtss.Task{Name: "greet", Queue: os.Args[3]}
		first, err := jobs.Submit(ctx, task)
		check(err)
		fmt.Println("submitted")
		fmt.Scanln()
		_, err = jobs.Get(ctx, first[0])
		check(err)
		second, err := jobs.Submit(ctx, task)
		check(err)
		fmt.Println("cell", second[0]>>40)
		task.After = append(first, second...)
		if _, err = jobs.Submit(ctx, task); err != nil {
			fmt.Println(err)
		} else {
			fmt.Println("done")
		}
	case "get":
		_, err = jobs.Get(ctx, uint64(numbers[0]))
	default:
		var all []uint64
		for i := 0; i < numbers[1]; i++ {
			ids, err := jobs.Submit(ctx, dtss.Task{Name: os.Args[3], Payload: []byte(strconv.Itoa(i)), Attempts: numbers[2],
				Backoff: 10 * time.Millisecond})
			check(err)
			all = append(all, ids...)
		}
		for _, id := range all {
			result, err := jobs.Result(ctx, id)
			if err != nil {
				fmt.Println(err)
			} else {
				fmt.Println(string(result))
			}
		}
	}
	if err != nil {
		fmt.Println(err)
	}
}
