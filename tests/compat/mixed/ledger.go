// SPDX-License-Identifier: MIT

// ledger LOCATION QUEUE THREADS: the Go version of ledger.py.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"dtss"
)

const jobTime = 20 * time.Millisecond

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func note(_ context.Context, a *dtss.Attempt) ([]byte, error) {
	runs, err := os.OpenFile("runs", os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	must(err)
	_, err = fmt.Fprintf(runs, "%s\n", a.Payload)
	must(err)
	must(runs.Close())
	for {
		time.Sleep(jobTime)
		if _, err := os.Stat("gate"); err == nil || !strings.Contains(string(a.Payload), "long") {
			return a.Payload, nil
		}
	}
}

func obey(ctx context.Context, jobs *dtss.Jobs, queue, command, argument string) {
	if command == "submit" {
		ids, err := jobs.Submit(ctx, dtss.Task{Name: "note", Queue: queue, Payload: []byte(argument)})
		must(err)
		fmt.Println(ids[0])
		return
	}
	id, err := strconv.ParseUint(argument, 10, 64)
	must(err)
	result, err := jobs.Result(ctx, id)
	must(err)
	fmt.Printf("%s\n", result)
}

func main() {
	queue := os.Args[2]
	threads, err := strconv.Atoi(os.Args[3])
	must(err)
	ctx, stop := context.WithCancel(context.Background())
	jobs, err := dtss.Options{Queues: []string{queue}}.Open(ctx, os.Args[1])
	must(err)
	go func() {
		defer stop()
		for {
			var command, argument string
			if _, err := fmt.Scan(&command, &argument); err != nil {
				return
			}
			obey(ctx, jobs, queue, command, argument)
		}
	}()
	if threads > 0 {
		if err := jobs.Work(ctx, threads, dtss.Names{"note": note}.Handle); ctx.Err() == nil {
			must(err)
		}
	}
	<-ctx.Done()
	must(jobs.Close())
}
