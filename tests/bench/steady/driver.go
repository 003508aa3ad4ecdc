// SPDX-License-Identifier: MIT

// The Go driver of make bench-steady. ledger.py describes its roles and its input.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"dtss"
)

const batchMax = 1000

type settings struct{ jobs, threads, producers, jobUs, pauseUs, lengthUs, logs int64 }
type entry struct{ submitted, returned, started, ended, runs int64 }

var (
	ctx     = context.Background()
	plan    *settings
	entries []entry
	lastJob int64
	logLine func(context.Context, ...any) // driver_log.go sets it.
)

func must[V any](value V, err error) V {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// now reads CLOCK_MONOTONIC, which processes can compare. The time package does not expose its value.
func now() int64 {
	var t syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, 1, uintptr(unsafe.Pointer(&t)), 0)
	return t.Nano()
}

func runJob(ctx context.Context, attempt *dtss.Attempt) ([]byte, error) {
	job := &entries[must(strconv.Atoi(string(attempt.Payload)))]
	job.started = now()
	if plan.logs != 0 {
		logLine(ctx, "processing", string(attempt.Payload))
	}
	time.Sleep(time.Duration(plan.jobUs) * time.Microsecond)
	atomic.AddInt64(&job.runs, 1)
	atomic.StoreInt64(&job.ended, now())
	return nil, nil
}

func newJob(job int64) dtss.Task {
	entries[job].submitted = now()
	return dtss.Task{Name: "job", Payload: []byte(fmt.Sprintf("%0100d", job))}
}

func fill(jobs *dtss.Jobs) {
	for job := int64(0); job < plan.jobs; {
		var batch []dtss.Task
		for ; len(batch) < batchMax && job < plan.jobs; job++ {
			batch = append(batch, newJob(job))
		}
		must(jobs.Submit(ctx, batch...))
	}
}

func produce(jobs *dtss.Jobs, group *sync.WaitGroup) {
	defer group.Done()
	until := now() + plan.lengthUs*1000
	for job := atomic.AddInt64(&lastJob, 1); job < plan.jobs; job = atomic.AddInt64(&lastJob, 1) {
		ids := must(jobs.Submit(ctx, newJob(job)))
		if plan.pauseUs > 0 {
			must(jobs.Wait(ctx, ids[0]))
		}
		if entries[job].returned = now(); entries[job].returned > until {
			return
		}
		time.Sleep(time.Duration(plan.pauseUs) * time.Microsecond)
	}
}

func main() {
	ledger := must(syscall.Mmap(0, 0, int(must(os.Stdin.Stat()).Size()), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	plan = (*settings)(unsafe.Pointer(&ledger[0]))
	entries = unsafe.Slice((*entry)(unsafe.Pointer(&ledger[unsafe.Sizeof(*plan)])), plan.jobs)
	jobs := must(dtss.Open(ctx, os.Args[2]))
	switch os.Args[1] {
	case "work":
		log.Fatal(jobs.Work(ctx, int(plan.threads), runJob))
	case "fill":
		fill(jobs)
	case "produce":
		must(jobs.Submit(ctx, newJob(0)))
		for atomic.LoadInt64(&entries[0].ended) == 0 {
			time.Sleep(time.Millisecond)
		}
		var group sync.WaitGroup
		for i := int64(0); i < plan.producers; i++ {
			group.Add(1)
			go produce(jobs, &group)
		}
		group.Wait()
	case "wait":
		ids := must(jobs.Submit(ctx, dtss.Task{Name: "job", Delay: time.Hour}))
		fmt.Fprintln(os.Stderr, "waiting")
		must(jobs.Wait(ctx, ids[0]))
	default:
		log.Fatal("unknown role")
	}
}
