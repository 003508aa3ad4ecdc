// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// These tests are about a worker whose scheduler goes away, or that goes away itself.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startServer returns a dtssd with that configuration, and its HOST:PORT.
func startServer(t *testing.T, config string) (*exec.Cmd, string) {
	return startServerAt(t, t.TempDir(), "127.0.0.1:0", config)
}

// startServerAt is like startServer, for a given directory and address.
func startServerAt(t *testing.T, dir, listen, config string) (*exec.Cmd, string) {
	return startServerOn(t, "sqlite:"+dir+"/s.db", dir, listen, config)
}

// startServerOn is like startServerAt, for a given store.
func startServerOn(t *testing.T, store, dir, listen, config string) (*exec.Cmd, string) {
	program := os.Getenv("DTSSD")
	if program == "" {
		program = "dtssd"
	}
	must(t, os.WriteFile(dir+"/conf", []byte(config), 0o600))
	server := exec.Command(program, "--listen", listen, "--open-loopback", "--store", store, "--config", dir+"/conf")
	out, err := server.StdoutPipe()
	must(t, err)
	must(t, server.Start())
	t.Cleanup(func() { server.Process.Kill(); server.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	must(t, err)
	_, address, _ := strings.Cut(strings.TrimSpace(line), "http://")
	return server, address
}

// startAttempt returns when the scheduler knows that it runs. It runs until it is told to stop, which closes the channel.
func startAttempt(ctx context.Context, t *testing.T, j *Jobs) <-chan struct{} {
	stopped := make(chan struct{})
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		<-ctx.Done()
		if a.Number == 1 {
			close(stopped)
		}
		return nil, ctx.Err()
	})
	for id := submit(ctx, t, j, Task{}); ; {
		o, err := j.Get(ctx, id)
		must(t, err)
		if o.State == Running {
			return stopped
		}
	}
}

func TestAProxyThatRefusesRenewsNoLease(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "lease_ms = 2000\n")
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	far, err := net.Dial("tcp", address)
	must(t, err)
	go func() {
		if near, err := proxy.Accept(); err == nil {
			go io.Copy(far, near)
			io.Copy(near, far)
			near.Close()
		}
	}()
	ctx, j := join(t, "dtss://"+proxy.Addr().String())
	stopped := startAttempt(ctx, t, j)
	proxy.Close()
	far.Close()
	select {
	case <-stopped:
	case <-time.After(10 * time.Second):
		t.Error("it goes on, although another worker may have the task")
	}
}

func TestAnOrderlyStopGrantsLeave(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "heartbeat_ms = 4000\n")
	ctx, j := join(t, "dtss://"+address)
	startAttempt(ctx, t, j)
	must(t, server.Process.Signal(syscall.SIGTERM))
	must(t, server.Wait())
	for left, connected := time.Duration(0), true; left < 5*time.Minute; time.Sleep(time.Millisecond) {
		if !connected {
			t.Fatal("its leave is", left)
		}
		j.mu.Lock()
		left, connected = time.Until(j.worker.held[j.worker.fence].from), j.conn != nil
		j.mu.Unlock()
	}
}

func TestWaitingForTheSchedulerDoesNotCountAgainstTheTimeout(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{Timeout: 2 * time.Second})
	go j.Work(ctx, 1, func(context.Context, *Attempt) ([]byte, error) {
		time.AfterFunc(3*time.Second, func() { server.Process.Signal(syscall.SIGCONT) })
		return []byte("7"), server.Process.Signal(syscall.SIGSTOP)
	})
	o, err := j.Wait(ctx, id)
	must(t, err)
	if o.State != Succeeded {
		t.Error("its state is", o.State)
	}
	response, err := http.Get(fmt.Sprint("http://", address, "/api/v2/tasks/", id))
	must(t, err)
	defer response.Body.Close()
	var task struct {
		Attempts []struct {
			Started time.Time `json:"started_at"`
			Ended   time.Time `json:"ended_at"`
		}
	}
	must(t, json.NewDecoder(response.Body).Decode(&task))
	if took := task.Attempts[0].Ended.Sub(task.Attempts[0].Started); took >= 2*time.Second {
		t.Error("its duration includes the wait:", took)
	}
}

func TestWorkEndsWithoutAServer(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	j.options.StopWait = 50 * time.Millisecond
	submit(ctx, t, j, Task{})
	defer time.AfterFunc(10*time.Second, func() { j.Close() }).Stop()
	some, stop := context.WithCancel(ctx)
	defer stop()
	err := j.Work(some, 1, func(context.Context, *Attempt) ([]byte, error) {
		server.Process.Kill()
		server.Wait()
		stop()
		return []byte("nobody stores this"), nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestCloseReportsEveryStart(t *testing.T) {
	t.Parallel()
	for round := 0; round < 5; round++ {
		path := filepath.Join(t.TempDir(), "jobs.db")
		ctx, j := join(t, path)
		_, leaver := join(t, path)
		id := submit(ctx, t, j, Task{})
		leaver.Work(ctx, 1, func(context.Context, *Attempt) ([]byte, error) { return nil, leaver.Close() })
		for state := Leased; state == Leased || state == Running; {
			o, err := j.Get(ctx, id)
			must(t, err)
			state = o.State
		}
		r, err := j.ask(ctx, askGet, func(w *writer) { w.u64(id) })
		must(t, err)
		r.take(8 + 8 + 3 + 4)
		if lost := r.u32(); lost != 1 {
			t.Fatal("attempts that count as lost:", lost)
		}
	}
}

func TestAnExpiredAssignmentIsDropped(t *testing.T) {
	for age, want := range map[time.Duration]uint64{0: 7, 28 * time.Second: 0} {
		w := newWorker(&Jobs{})
		w.handle = func(context.Context, *Attempt) ([]byte, error) { return nil, nil }
		var o writer
		for _, field := range []uint64{1, 7, 1, 0, 30000} { // task, fence, epoch, incarnation, lease_ms
			o.u64(field)
		}
		spec := thing(kindSpec, 1, (&Task{}).encode)
		o.u32(1)
		o.u32(uint32(len(spec)))
		w.assigned(&reader{b: append(o.b, spec...)}, time.Now().Add(-age))
		if w.fence != want {
			t.Errorf("after %v it has seen fence %d", age, w.fence)
		}
	}
}

func TestCommandsAreTakenOnlyOnRequest(t *testing.T) {
	path := filepath.Join(t.TempDir(), "jobs.db")
	ctx, j := join(t, path)
	says := func(word string) Handler {
		return func(context.Context, *Attempt) ([]byte, error) { return []byte(word), nil }
	}
	command := submit(ctx, t, j, Task{Argv: []string{"true"}})
	go j.Work(ctx, 1, says("plain"))
	_, err := j.Result(ctx, submit(ctx, t, j, Task{}))
	must(t, err)
	runner, err := Options{Tags: []string{"dtss:takes:commands"}}.Open(ctx, path)
	must(t, err)
	defer runner.Close()
	go runner.Work(ctx, 1, says("runner"))
	if who, err := j.Result(ctx, command); string(who) != "runner" {
		t.Errorf("%q, %v", who, err)
	}
}

func TestARelativePathSurvivesChdir(t *testing.T) {
	before, err := os.Getwd()
	must(t, err)
	defer os.Chdir(before)
	must(t, os.Chdir(t.TempDir()))
	ctx, j := join(t, "jobs.db")
	id := submit(ctx, t, j, Task{})
	must(t, os.Chdir(t.TempDir()))
	j.mu.Lock()
	j.conn.Close()
	j.mu.Unlock()
	_, err = j.Get(ctx, id)
	must(t, err)
}
