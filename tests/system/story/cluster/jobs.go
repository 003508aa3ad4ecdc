// SPDX-License-Identifier: MIT

// This program runs a fan-out and fan-in whose parts snooze, use steps and report progress. cluster_go.c interrupts the
// cluster after the line "running", and then creates the file "resume".
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"dtss"
)

var orders, polls int32

func must[V any](value V, err error) V {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func until(holds func() bool) {
	for !holds() {
		time.Sleep(20 * time.Millisecond)
	}
}

func resumed() bool {
	_, err := os.Stat("resume")
	return err == nil
}

func main() {
	ctx, release := context.Background(), make(chan struct{})
	jobs := must(dtss.Open(ctx, strings.ReplaceAll(os.Getenv("DTSS_URL"), "http://", "dtss://")))
	defer jobs.Close()
	part := dtss.Define(dtss.Task{Name: "part"}, func(ctx context.Context, waits bool) (int32, error) {
		if waits {
			err := dtss.Current(ctx).Progress(1, 2, "waiting")
			<-release
			return 10, err
		}
		order, err := dtss.Step(ctx, "order", func() (int32, error) { return atomic.AddInt32(&orders, 1), nil })
		if err == nil && (!resumed() || atomic.AddInt32(&polls, 1) < 3) {
			err = dtss.Snooze(20 * time.Millisecond)
		}
		return order, err
	})
	sum := dtss.Define(dtss.Task{Name: "sum"}, func(_ context.Context, parts []dtss.Job[int32]) (int32, error) {
		return parts[0].Value + parts[1].Value, nil
	})
	go jobs.Work(ctx, 2, dtss.Handlers(part, sum))
	parts := must(part.SubmitMany(ctx, jobs, []bool{true, false}))
	total := must(sum.Submit(ctx, jobs, parts))
	info := func(i int) dtss.Info {
		found, _ := jobs.Info(ctx, parts[i].ID) // An error during the interruption leaves it empty.
		return found
	}
	until(func() bool { return info(0).Progress != nil && info(1).Snoozes >= 3 })
	fmt.Println("running")
	until(resumed)
	until(func() bool { return info(0).Progress != nil })
	close(release)
	fmt.Println(must(total.Result(ctx, jobs)), info(0).Failures+info(1).Failures, info(1).Snoozes >= 5)
}
