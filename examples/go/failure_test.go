// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestAWorkerLogsAFailedStoreOnce(t *testing.T) {
	var logged bytes.Buffer
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	j := &Jobs{worker: &worker{}}
	near, far := net.Pipe()
	defer near.Close()
	go io.Copy(io.Discard, far)
	for i := 0; i < 3; i++ {
		go far.Write(thing(kindWelcome, 2, func(w *writer) { w.u32(uint32(ErrIO.Code)) }))
		if err := j.greet(&wire{Conn: near, in: bufio.NewReader(near)}, false); !errors.Is(err, ErrIO) {
			t.Fatalf("the greeting returned %v", err)
		}
	}
	if strings.Count(logged.String(), "store has failed") != 1 {
		t.Errorf("the log is %q", &logged)
	}
}

func TestAWorkerLogsEachFullDiskOnce(t *testing.T) {
	var logged bytes.Buffer
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	worker := &worker{j: &Jobs{}, number: sentMax + 1} // The responses are too old to renew any lease.
	for _, acks := range []uint32{0, 1, 1, 0, 1} {
		w := &writer{b: make([]byte, 16)} // the store's identity
		w.u64(1)                          // the heartbeat's number
		w.b = append(w.b, make([]byte, 8+8+4+8+8)...)
		w.u32(acks)
		w.b = append(w.b, make([]byte, 8+8)...) // no task and no fencing token
		w.u8(2)
		w.u32(uint32(ErrNoSpace.Code))
		worker.acknowledged(&reader{b: w.b})
	}
	if strings.Count(logged.String(), "disk is full") != 2 {
		t.Errorf("the log is %q", &logged)
	}
}

// workUntilCrash exits when all three tasks are running. From the third attempt on, only the task "crash" exits.
func workUntilCrash(t *testing.T, path string) {
	ctx, j := join(t, path)
	var running int32
	must(t, j.Work(ctx, 3, func(ctx context.Context, a *Attempt) ([]byte, error) {
		time.Sleep(200 * time.Millisecond) // Tasks that were assigned together overlap.
		if a.Number < 3 && atomic.AddInt32(&running, 1) < 3 {
			<-ctx.Done()
		} else if a.Number < 3 || a.Name == "crash" {
			os.Exit(3)
		}
		return nil, nil
	}))
}

func TestOnlyTheCrashingTaskIsQuarantined(t *testing.T) {
	if path := os.Getenv("CRASHING_WORKER"); path != "" {
		workUntilCrash(t, path)
	}
	t.Parallel()
	path := t.TempDir() + "/jobs.db"
	ctx, j := join(t, path)
	ids, err := j.Submit(ctx, Task{Name: "healthy"}, Task{Name: "healthy"}, Task{Name: "crash"})
	must(t, err)
	work, stop := context.WithCancel(ctx)
	stopped := make(chan struct{})
	defer func() { stop(); <-stopped }()
	go func() {
		defer close(stopped)
		for work.Err() == nil {
			worker := exec.CommandContext(work, os.Args[0], "-test.run=^"+t.Name()+"$")
			worker.Env = append(os.Environ(), "CRASHING_WORKER="+path)
			worker.Run()
		}
	}()
	for i, want := range []State{Succeeded, Succeeded, Quarantined} {
		if o, err := j.Wait(ctx, ids[i]); err != nil || o.State != want {
			t.Fatalf("task %d is %v instead of %v, with the error %v", ids[i], o.State, want, err)
		}
	}
	cli := "dtss"
	if program := os.Getenv("DTSSD"); program != "" {
		cli = filepath.Join(filepath.Dir(program), cli)
	}
	why, err := exec.Command(cli, "why", "--path", path, strconv.FormatUint(ids[2], 10)).Output()
	if err != nil || !strings.Contains(string(why), "it was running alone") {
		t.Errorf("dtss why printed %q, with the error %v", why, err)
	}
}
