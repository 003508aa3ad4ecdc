// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

func newStore(t *testing.T) string {
	return filepath.Join(t.TempDir(), "jobs.db")
}

// runTwice runs f as a task that has two attempts, and returns the task's result and its last attempt's stderr.
func runTwice(t *testing.T, f func(ctx context.Context, a *Attempt) (string, error)) (string, string, error) {
	ctx, j := join(t, newStore(t))
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		text, err := f(ctx, a)
		return []byte(text), err
	})
	id := submit(ctx, t, j, Task{Attempts: 2, Backoff: time.Millisecond})
	result, err := j.Result(ctx, id)
	log, _ := j.Output(ctx, id, Stderr)
	return string(result), string(log), err
}

func pay(ctx context.Context, who string) (string, error) {
	return Step(ctx, "pay", func() (string, error) { return "paid " + who, nil })
}

func payWithin(ctx context.Context, parent, who string) (string, error) {
	return Step(ctx, parent, func() (string, error) { return pay(ctx, who) })
}

var errOnce = errors.New("the first attempt fails")

func TestNestedStepsAreScopedByTheirParent(t *testing.T) {
	long := strings.Repeat("é", 127)
	got, log, err := runTwice(t, func(ctx context.Context, a *Attempt) (string, error) {
		seller, _ := payWithin(ctx, "seller", "seller")
		if a.Number == 1 {
			return "", errOnce
		}
		courier, _ := pay(ctx, "courier")
		bank, err := payWithin(ctx, long, "bank")
		return seller + ", " + courier + ", " + bank, err
	})
	if got != "paid seller, paid courier, paid bank" || log != "" || err != nil {
		t.Error(got, log, err)
	}
}

func TestANestedStepDoesNotGetTheResultOfATopLevelStep(t *testing.T) {
	got, _, err := runTwice(t, func(ctx context.Context, a *Attempt) (string, error) {
		if a.Number == 1 {
			pay(ctx, "courier")
			return "", errOnce
		}
		return payWithin(ctx, "seller", "seller")
	})
	if got != "paid seller" || err != nil {
		t.Error(got, err)
	}
}

func TestANestedStepOfRelease02Resumes(t *testing.T) {
	got, _, err := runTwice(t, func(ctx context.Context, a *Attempt) (string, error) {
		if a.Number == 1 {
			a.record(ctx, &record{name: "pay", value: []byte(`"paid by 0.2"`)})
			return "", errOnce
		}
		seller, _ := payWithin(ctx, "seller", "seller")
		bank, err := payWithin(ctx, "bank", "bank")
		return seller + ", " + bank, err
	})
	if got != "paid by 0.2, paid bank" || err != nil {
		t.Error(got, err)
	}
}

// Both outer steps are running when their inner steps start, each in yet another goroutine.
func TestConcurrentStepsKeepTheirOwnScopes(t *testing.T) {
	got, _, err := runTwice(t, func(ctx context.Context, a *Attempt) (string, error) {
		var started, done sync.WaitGroup
		started.Add(2)
		done.Add(2)
		for _, who := range []string{"a", "b"} {
			go func(who string) {
				defer done.Done()
				StepContext(ctx, who, func(ctx context.Context) (string, error) {
					started.Done()
					started.Wait()
					paid := make(chan string)
					go func() { text, _ := pay(ctx, who); paid <- text }()
					return <-paid, nil
				})
			}(who)
		}
		done.Wait()
		first, _ := a.recall(ctx, "a/pay")
		second, err := a.recall(ctx, "b/pay")
		return string(first.value) + string(second.value), err
	})
	if got != `"paid a" "paid b" ` || err != nil {
		t.Error(got, err)
	}
}

func TestARepeatedStepNameIsFatalEvenIfItsErrorIsIgnored(t *testing.T) {
	var charged []string
	attempts := 0
	_, _, err := runTwice(t, func(ctx context.Context, a *Attempt) (string, error) {
		attempts++
		for _, who := range []string{"a", "b", "c"} {
			Step(ctx, "charge", func() (int, error) { charged = append(charged, who); return 0, nil })
		}
		return "done", nil
	})
	if err == nil || !strings.Contains(err.Error(), `step "charge" was already`) || attempts != 1 || len(charged) != 1 {
		t.Error(err, attempts, charged)
	}
}

func TestAFailedStepCanBeCalledAgainWithItsNestedSteps(t *testing.T) {
	payments := 0
	got, log, err := runTwice(t, func(ctx context.Context, a *Attempt) (text string, err error) {
		for _, failure := range []error{errOnce, nil} {
			text, err = Step(ctx, "order", func() (string, error) {
				paid, err := Step(ctx, "pay", func() (int, error) { payments++; return payments, nil })
				if err != nil {
					return "", err
				}
				return fmt.Sprint(paid, a.Number), failure
			})
		}
		return text, err
	})
	if got != "1 1" || log != "" || err != nil {
		t.Error(got, log, err)
	}
}

func TestANulDoesNotTruncateTheError(t *testing.T) {
	_, _, err := runTwice(t, func(context.Context, *Attempt) (string, error) { return "", errors.New("a\x00b") })
	var failed *TaskError
	if !errors.As(err, &failed) || failed.Detail != `a\x00b` {
		t.Error(err)
	}
}

func TestAPanicFailsTheAttempt(t *testing.T) {
	attempts := 0
	_, log, err := runTwice(t, func(ctx context.Context, a *Attempt) (string, error) {
		attempts++
		return Step(ctx, "inner", func() (string, error) { panic("out of stock") })
	})
	var failed *TaskError
	if !errors.As(err, &failed) || failed.Detail != "panic: out of stock" || attempts != 2 || !strings.Contains(log, "edges_test.go") {
		t.Error(err, attempts, log)
	}
}

// The busy service always has a higher load than the other, so the placement policy alone would never choose it.
func TestServicesWithDifferentHandlersShareAStore(t *testing.T) {
	store := newStore(t)
	ctx, busy := join(t, store)
	_, other := join(t, store)
	reply := func(text string) Handler {
		return func(context.Context, *Attempt) ([]byte, error) { return []byte(text), nil }
	}
	started := make(chan struct{})
	go busy.Work(ctx, 20, Names{"mail": reply("mail"), "endless": func(ctx context.Context, _ *Attempt) ([]byte, error) {
		close(started)
		<-ctx.Done()
		return nil, ctx.Err()
	}}.Handle)
	submit(ctx, t, busy, Task{Name: "endless"})
	<-started
	go other.Work(ctx, 20, Names{"resize": reply("resize")}.Handle)
	wanted := map[uint64]string{}
	for i := 0; i < 100; i++ {
		name := []string{"resize", "mail"}[i%2]
		wanted[submit(ctx, t, busy, Task{Name: name})] = name
	}
	for id, name := range wanted {
		if got, err := busy.Result(ctx, id); string(got) != name || err != nil {
			t.Fatal(id, string(got), err)
		}
	}
}

func TestResultsFollowARetriedTask(t *testing.T) {
	store, program := newStore(t), "dtss"
	if served := os.Getenv("DTSSD"); served != "" {
		program = filepath.Join(filepath.Dir(served), program)
	}
	ctx, j := join(t, store)
	go j.Work(ctx, 1, func(_ context.Context, a *Attempt) ([]byte, error) {
		if a.Task == 1 {
			return nil, errOnce
		}
		return []byte(a.Name), nil
	})
	first := submit(ctx, t, j, Task{Name: "first"})
	second := submit(ctx, t, j, Task{Name: "second", After: []uint64{first}})
	if o, err := j.Wait(ctx, second); o.State != Skipped || err != nil {
		t.Fatal(o, err)
	}
	if out, err := exec.Command(program, "--path", store, "retry", fmt.Sprint(first)).CombinedOutput(); err != nil {
		t.Fatal(string(out), err)
	}
	for id, name := range map[uint64]string{first: "first", second: "second"} {
		if got, err := j.Result(ctx, id); string(got) != name || err != nil {
			t.Error(id, string(got), err)
		}
		if o, err := j.Get(ctx, id); o.State != Succeeded || err != nil {
			t.Error(id, o, err)
		}
	}
	if out, err := exec.Command(program, "--path", store, "rm", "4", "3").CombinedOutput(); err != nil {
		t.Fatal(string(out), err)
	}
	if o, err := j.Wait(ctx, first); o.State != Failed || err != nil {
		t.Error(o, err)
	}
}

func TestAKeyWithADelayNamesTheSameTask(t *testing.T) {
	ctx, j := join(t, newStore(t))
	a, b := Task{Key: "a", Delay: time.Hour, Tags: []string{"y", "x"}}, Task{Key: "b", Delay: time.Hour}
	for round := 0; round < 2; round++ {
		if ids, err := j.Submit(ctx, a, b); fmt.Sprint(ids) != "[1 2]" || err != nil {
			t.Fatal(ids, err)
		}
	}
	if o, err := j.Get(ctx, 1); o.State != Delayed || err != nil {
		t.Error(o, err)
	}
	later, other := a, a
	later.Delay, other.Priority = 2*time.Hour, 1
	for field, task := range map[string]Task{"Delay": later, "Priority": other} {
		_, err := j.Submit(ctx, b, task)
		if !errors.Is(err, ErrConflict) || !strings.Contains(err.Error(), "task 1, which differs in "+field) {
			t.Error(field, err)
		}
	}
	if _, err := j.Submit(ctx, Task{Delay: time.Hour, Start: time.Now()}); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestAUniqueKeyMatchesOnlyAnUnfinishedTask(t *testing.T) {
	ctx, j := join(t, newStore(t))
	first := submit(ctx, t, j, Task{Key: "k", Unique: true, Payload: []byte("a")})
	other := Task{Key: "k", Unique: true, Payload: []byte("b")}
	if id := submit(ctx, t, j, other); id != first {
		t.Errorf("got task %d while task %d was waiting", id, first)
	}
	if err := j.Cancel(ctx, first); err != nil {
		t.Fatal(err)
	}
	if id := submit(ctx, t, j, other); id == first {
		t.Error("the key matched a finished task")
	}
	if _, err := j.Submit(ctx, Task{Unique: true}); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestAScheduledTaskMustBeSmall(t *testing.T) {
	ctx, j := join(t, newStore(t))
	err := j.Schedule(ctx, Schedule{When: "@daily", Task: Task{Name: "large", Payload: make([]byte, scheduledMax)}})
	if !errors.Is(err, ErrTooBig) {
		t.Error(err)
	}
}

func TestADelayCountsFromTheSchedulersClock(t *testing.T) {
	ctx, j := join(t, newStore(t))
	if _, err := j.Submit(ctx, Task{Delay: time.Hour}); err != nil {
		t.Fatal(err)
	}
	if info, err := j.Info(ctx, 1); err != nil || info.Due.Sub(info.Created) != time.Hour {
		t.Error(info, err)
	}
}

func TestAKeyComparesDelaysExactly(t *testing.T) {
	ctx, j := join(t, newStore(t))
	if _, err := j.Submit(ctx, Task{Key: "k", Delay: time.Hour}); err != nil {
		t.Fatal(err)
	}
	_, err := j.Submit(ctx, Task{Key: "k", Delay: time.Hour + time.Millisecond})
	if !errors.Is(err, ErrConflict) || !strings.Contains(err.Error(), "task 1, which differs in Delay") {
		t.Error(err)
	}
}
