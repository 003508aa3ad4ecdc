// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// These start real schedulers: dtssd is to be in PATH, or where DTSSD says.

func join(t *testing.T, path string) (context.Context, *Jobs) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	j, err := Open(ctx, path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.Close() })
	return ctx, j
}

func submit(ctx context.Context, t *testing.T, j *Jobs, task Task) uint64 {
	t.Helper()
	ids, err := j.Submit(ctx, task)
	if err != nil {
		t.Fatal(err)
	}
	return ids[0]
}

func TestRefusalsSayWhat(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	submit(ctx, t, j, Task{Name: "a", Key: "k"})
	for _, c := range []struct {
		task  Task
		want  error
		about string
	}{
		{Task{Name: "b", Key: "k"}, ErrConflict, ""},
		{Task{Payload: make([]byte, 1<<20+1)}, ErrTooBig, "payload"},
		{Task{Payload: make([]byte, 1<<20+1)}, ErrTooBig, "at most 1048576 bytes; the payload has 1048577 bytes"},
		{Task{Payload: make([]byte, frameMax)}, ErrTooBig, "the limit is 67108864; the payload has 67108864 bytes"},
		{Task{Attempts: 5000}, ErrTooBig, "retry.attempts_max"},
		{Task{Attempts: -1}, ErrInvalid, "Attempts"},
		{Task{Timeout: -1}, ErrInvalid, "Timeout"},
		{Task{After: []uint64{99}}, ErrNotFound, "after"},
	} {
		_, err := j.Submit(ctx, c.task)
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.about) {
			t.Errorf("%v, expected %v about %q", err, c.want, c.about)
		}
	}
	if err := j.Cancel(ctx, 99); !errors.Is(err, ErrNotFound) || errors.Is(err, ErrConflict) {
		t.Error(err)
	}
	if err := j.Work(ctx, 0, nil); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
	j.Close()
	if _, err := j.Submit(ctx, Task{}); !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
}

func TestOpenSaysWhyNot(t *testing.T) {
	ctx := context.Background()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte("this is no store, and long enough to be looked at"), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]error{"": ErrInvalid, "dtss://host": ErrInvalid, "/nothing/here/jobs.db": ErrIO,
		file: ErrNotOurs} {
		if path == "" && embed != nil {
			continue
		}
		if _, err := Open(ctx, path); !errors.Is(err, want) {
			t.Errorf("%s: %v, expected %v", path, err, want)
		}
	}
	t.Setenv("DTSSD", "/nothing/here")
	if _, err := Open(ctx, filepath.Join(t.TempDir(), "jobs.db")); !errors.Is(err, ErrUnsupported) {
		t.Error(err)
	}
}

func TestAPathMayBeLong(t *testing.T) {
	dir := filepath.Join(t.TempDir(), strings.Repeat("a-long-name-", 10))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	ctx, j := join(t, filepath.Join(dir, "jobs.db"))
	submit(ctx, t, j, Task{Name: "a"})
}

// What was begun is given back when Work ends, does not count as tried, and is done by whoever works then.
func TestWorkGivesBackWhatItLeaves(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	id := submit(ctx, t, j, Task{Name: "a"})
	for round := 0; round < 3; round++ {
		some, stop := context.WithCancel(ctx)
		err := j.Work(some, 2, func(ctx context.Context, a *Attempt) ([]byte, error) {
			stop()
			<-ctx.Done()
			return nil, ctx.Err()
		})
		if !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
	}
	go j.Work(ctx, 2, func(ctx context.Context, a *Attempt) ([]byte, error) { return []byte("done"), nil })
	if result, err := j.Result(ctx, id); string(result) != "done" {
		t.Fatal(err)
	}
	if o, err := j.Get(ctx, id); err != nil || o.Attempts != 4 {
		t.Error(o, err)
	}
}

func TestOnlyAHandlerThatCouldSeeTheStopRunsAgain(t *testing.T) {
	for name, attempts := range map[string]int{"watches": 2, "ignores": 1} {
		ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
		id := submit(ctx, t, j, Task{Name: name})
		some, stop := context.WithCancel(ctx)
		j.Work(some, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
			stop()
			if a.Name == "ignores" {
				ctx = ctx.(*watchedContext).Context // Wait for the stop without the worker noticing.
			}
			<-ctx.Done()
			return nil, nil
		})
		go j.Work(ctx, 1, func(context.Context, *Attempt) ([]byte, error) { return nil, nil })
		if o, err := j.Wait(ctx, id); err != nil || o.State != Succeeded || o.Attempts != attempts {
			t.Error(name, o, err)
		}
	}
}

// What is on its way to a program that ends its work is given back, too: nobody waits for a lease.
func TestNothingIsLostWhenWorkEnds(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	ids, err := j.Submit(ctx, make([]Task, 300)...)
	if err != nil {
		t.Fatal(err)
	}
	for left := int64(len(ids)); left > 0; {
		some, stop := context.WithCancel(ctx)
		until := left - 10
		j.Work(some, 4, func(ctx context.Context, a *Attempt) ([]byte, error) {
			if n := atomic.AddInt64(&left, -1); n <= until || n == 0 {
				stop()
			}
			return nil, nil
		})
		stop()
	}
	for _, id := range ids {
		r, err := j.ask(ctx, askGet, func(w *writer) { w.u64(id) })
		if err != nil {
			t.Fatal(err)
		}
		r.take(8 + 8 + 3 + 4)
		if lost := r.u32(); lost != 0 {
			t.Errorf("task %d was lost %d times", id, lost)
		}
		if o, err := j.Wait(ctx, id); o.State != Succeeded {
			t.Error(id, o, err)
		}
	}
}

func TestATimeoutStopsTheHandler(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	_, err := j.Result(ctx, submit(ctx, t, j, Task{Name: "a", Timeout: 20 * time.Millisecond}))
	var failed *TaskError
	if !errors.As(err, &failed) || failed.State != Failed {
		t.Error(err)
	}
}

func TestAnOverrunIsReportedAsATimeout(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		<-ctx.Done()
		return nil, nil
	})
	_, err := j.Result(ctx, submit(ctx, t, j, Task{Name: "a", Timeout: 20 * time.Millisecond}))
	if err == nil || err.Error() != "task 1: failed: timed out" {
		t.Error(err)
	}
	if outcome, err := j.Get(ctx, 1); outcome.Reason != "timeout" {
		t.Error(outcome, err)
	}
}

func TestAResultIsOfItsLengthOrRefused(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		return make([]byte, 2*len(a.Payload)+len(a.Name)), nil
	})
	for n, want := range map[int]bool{0: true, 65536: true, 65537: true, 2 << 20: true, 2<<20 + 1: false} {
		result, err := j.Result(ctx, submit(ctx, t, j, Task{Name: "x"[:n%2], Payload: make([]byte, n/2)}))
		if (err == nil) != want || (want && (len(result) != n || result == nil)) {
			t.Errorf("%d: %d bytes, %v", n, len(result), err)
		}
	}
}

func TestACallEndsWithItsContext(t *testing.T) {
	_, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	ids, err := j.Submit(context.Background(), Task{Name: "nobody works"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := j.Wait(ctx, ids[0]); !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
}

// Each is done once, although the task is begun three times.
func TestStepsAreNotDoneAgain(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	calls := 0
	count := func(ctx context.Context, rounds int) (int, error) {
		for i := 0; i < rounds; i++ {
			before := calls
			n, err := Step(ctx, fmt.Sprint("round ", i), func() (int, error) {
				calls++
				return i * i, nil
			})
			if err != nil || n != i*i {
				return 0, fmt.Errorf("round %d is %d: %v", i, n, err)
			}
			if i%2 == 1 && calls > before {
				return 0, errors.New("no luck")
			}
		}
		return calls, nil
	}
	go j.Work(ctx, 1, Func(count))
	if n, err := Call[int](ctx, j, Task{Attempts: 3, Backoff: time.Millisecond}, 5); n != 5 || err != nil {
		t.Error(n, err)
	}
	if n, err := count(ctx, 1); n != 6 || err != nil { // nobody remembers it here
		t.Error(n, err)
	}
}

// A process, as an agent runs it.
func TestAnAgentRunsProcesses(t *testing.T) {
	dir := t.TempDir()
	program := "dtss-agent"
	if served := os.Getenv("DTSSD"); served != "" {
		program = filepath.Join(filepath.Dir(served), program)
	}
	file := filepath.Join(dir, "jobs.db")
	ctx, j := join(t, file)
	agent := exec.CommandContext(ctx, program, "--server", file, "--allow-root", "--work-dir", filepath.Join(dir, "work"),
		"--log-file", filepath.Join(dir, "log"))
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	defer agent.Wait()
	defer agent.Process.Signal(os.Interrupt)
	id := submit(ctx, t, j, Task{Name: "sum", Argv: []string{"sh", "-c", `pwd; echo "$A $B"; echo oh >&2; echo 3 >"$DTSS_RESULT"`},
		Env: map[string]string{"B": "2", "A": "1"}, Dir: "/usr", Labels: map[string]string{"x": "y"}})
	if result, err := j.Result(ctx, id); string(result) != "3\n" || err != nil {
		t.Errorf("%q, %v", result, err)
	}
	if out, err := j.Output(ctx, id, Stdout); string(out) != "/usr\n1 2\n" || err != nil {
		t.Errorf("%q, %v", out, err)
	}
	if out, err := j.Output(ctx, id, Stderr); string(out) != "oh\n" || err != nil {
		t.Errorf("%q, %v", out, err)
	}
	id = submit(ctx, t, j, Task{Argv: []string{"sh", "-c", "exit 7"}})
	if o, err := j.Wait(ctx, id); o.State != Failed || o.ExitCode != 7 || err != nil {
		t.Error(o, err)
	}
	id = submit(ctx, t, j, Task{Argv: []string{"true"}, Needs: map[string]uint64{"gpu": 1}})
	if o, err := j.Get(ctx, id); o.State != Ready || err != nil {
		t.Error(o, err)
	}
}

// What comes over a link has a sum, but who sends it may be wrong.
func TestAnyBytesDoNoHarm(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for i := 0; i < 20000; i++ {
		j := &Jobs{vigils: map[uint64]*vigil{1: {news: make(chan struct{})}}}
		w := newWorker(j)
		j.worker, w.incarnation, w.number = w, 1, 3
		b := make([]byte, random.Intn(200))
		for at := range b {
			if random.Intn(4) == 0 {
				b[at] = byte(random.Intn(3)) * byte(random.Intn(256))
			}
		}
		w.take([]uint8{kindAcknowledged, kindAssignment, kindRenewed, kindStop}[i%4], &reader{b: b})
		j.events(&reader{b: b}, fromNow)
		answered(&reader{b: b})
		(&Attempt{}).specified(&reader{b: b})
		decodeRecords(b)
	}
}

func TestSecretsAreStoredAndCompared(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	task := Task{Argv: []string{"true"}, Key: "k", Delay: time.Hour, Secrets: []string{"B", "A"}}
	id := submit(ctx, t, j, task)
	v, err := j.view(ctx, id)
	if stored := v.Task.Secrets; err != nil || strings.Join(stored, " ") != "A B" {
		t.Errorf("stored %v, %v", stored, err)
	}
	if again := submit(ctx, t, j, task); again != id {
		t.Errorf("the key gave task %d, and then task %d", id, again)
	}
	task.Secrets = []string{"A"}
	if _, err := j.Submit(ctx, task); !errors.Is(err, ErrConflict) || !strings.Contains(err.Error(), "Secrets") {
		t.Error(err)
	}
}
