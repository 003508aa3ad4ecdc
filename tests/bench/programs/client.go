// SPDX-License-Identifier: MIT

// This program is make bench-go. It compares the Go package with client.c on empty tasks in a SQLite store.
// Each client submits a batch, runs it, and submits the next one. Usage: client C-CLIENT MILLISECONDS
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"time"

	"dtss"
)

const rounds = 5

func must[V any](value V, err error) V {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func runGo(store string, batch int, length time.Duration) float64 {
	ctx, stop := context.WithCancel(context.Background())
	jobs := must(dtss.Open(ctx, store))
	defer jobs.Close()
	ran, stopped := make(chan struct{}, batch), make(chan error)
	go func() {
		stopped <- jobs.Work(ctx, batch, func(context.Context, *dtss.Attempt) ([]byte, error) {
			ran <- struct{}{}
			return nil, nil
		})
	}()
	tasks := make([]dtss.Task, batch)
	for i := range tasks {
		tasks[i].Name = "empty"
	}
	begin, done := time.Now(), 0
	for ; time.Since(begin) < length; done += batch {
		for range must(jobs.Submit(ctx, tasks...)) {
			<-ran
		}
	}
	stop()
	<-stopped // The last outcomes are now stored.
	return float64(done) / time.Since(begin).Seconds()
}

func runC(store string, batch int) float64 {
	client := exec.Command(os.Args[1], store, strconv.Itoa(batch), os.Args[2])
	client.Stderr = os.Stderr
	return must(strconv.ParseFloat(strings.TrimSpace(string(must(client.Output()))), 64))
}

func median(values []float64) float64 {
	sort.Float64s(values)
	return values[len(values)/2]
}

func main() {
	length := must(time.ParseDuration(os.Args[2] + "ms"))
	dir := must(os.MkdirTemp("", "dtss-bench"))
	defer os.RemoveAll(dir)
	fmt.Printf("%-6s %10s %10s %6s\n", "batch", "C tasks/s", "Go tasks/s", "ratio")
	for _, batch := range []int{1, 100} {
		var c, golang []float64
		for round := 0; round < rounds; round++ {
			store := filepath.Join(dir, fmt.Sprint(batch, "-", round))
			c, golang = append(c, runC(store+"-c.db", batch)), append(golang, runGo(store+"-go.db", batch, length))
		}
		fmt.Printf("%-6d %10.0f %10.0f %6.2f\n", batch, median(c), median(golang), median(golang)/median(c))
	}
}
