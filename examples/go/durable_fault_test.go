// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

// family returns a parent that sends its child a number and doubles the child's result, and a handler for both.
func family(j *Jobs) (Kind[int, int], Handler) {
	child := Define(Task{Name: "child"}, func(ctx context.Context, _ int) (int, error) {
		n, err := Receive[int](ctx, "n", Forever)
		if _, again := Receive[int](ctx, "n", 20*time.Millisecond); err == nil && again == nil {
			return 0, Fatal(errors.New("the message has arrived twice"))
		}
		return n, err
	}).Durable()
	parent := Define(Task{Name: "parent"}, func(ctx context.Context, n int) (int, error) {
		job, _ := child.Submit(ctx, j, 0)
		job.Send(ctx, j, Message{Name: "n", Value: n})
		n, err := job.Result(ctx, j)
		return 2 * n, err
	}).Durable()
	return parent, Handlers(parent, child)
}

func TestADurableJobActsForItsOwner(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, _ := join(t, "dtss://"+address)
	admin := newToken(t, address, "", "admin")
	owner := joinWithToken(ctx, t, "dtss://"+address, newToken(t, address, admin, "submitter"))
	worker := joinWithToken(ctx, t, "dtss://"+address, newToken(t, address, admin, "worker"))
	parent, handler := family(worker)
	go worker.Work(ctx, 1, handler)
	job, err := parent.Submit(ctx, owner, 21)
	must(t, err)
	if n, err := job.Result(ctx, owner); n != 42 || err != nil {
		t.Error(n, err)
	}
}

// The scheduler executes a request, but the worker stops before it has recorded the response.
func TestARequestWithoutARecordIsNotExecutedAgain(t *testing.T) {
	t.Parallel()
	for name, kind := range map[string]uint32{"submit": askSubmit, "send": askSend, "wait": askWait} {
		kind := kind
		t.Run(name, func(t *testing.T) {
			_, address := startServer(t, "")
			proxy, lost := losingProxy(t, address, kind, 1)
			ctx, first := join(t, "dtss://"+proxy)
			_, second := join(t, "dtss://"+address)
			parent, handler := family(first)
			job, err := parent.Submit(ctx, second, 21)
			must(t, err)
			working, stop := context.WithCancel(ctx)
			go func() { <-lost; stop() }()
			first.Work(working, 1, handler)
			_, handler = family(second)
			go second.Work(ctx, 1, handler)
			n, err := job.Result(ctx, second)
			tasks, _ := second.List(ctx, Filter{})
			if n != 42 || err != nil || len(tasks) != 2 {
				t.Error(n, err, len(tasks))
			}
		})
	}
}

func TestAnOutageDoesNotLeadASagaIntoItsOtherBranch(t *testing.T) {
	t.Parallel()
	var charges, refunds int32
	ctx, j := working(t, Options{}, Durable(func(ctx context.Context, a *Attempt) ([]byte, error) {
		_, err := Step(ctx, "charge", func() (int, error) {
			if atomic.AddInt32(&charges, 1) == 1 {
				return 0, fmt.Errorf("submit: %w", a.jobs.classify(ctx, fail(ErrNoSpace.Code, "")))
			}
			return 0, nil
		})
		if err != nil {
			Step(ctx, "refund", func() (int32, error) { return atomic.AddInt32(&refunds, 1), nil })
			return []byte("refunded"), nil
		}
		return []byte("shipped"), nil
	}))
	result, err := j.Result(ctx, submit(ctx, t, j, Task{Backoff: time.Millisecond}))
	if string(result) != "shipped" || err != nil || atomic.LoadInt32(&refunds) != 0 {
		t.Error(string(result), err)
	}
}

func TestACancelledDurableJobCanCleanUp(t *testing.T) {
	t.Parallel()
	errs := make(chan error, 3)
	ctx, j := working(t, Options{Queues: []string{"default"}}, Durable(func(ctx context.Context, a *Attempt) ([]byte, error) {
		a.jobs.Cancel(context.Background(), a.Task)
		<-ctx.Done()
		errs <- Sleep(ctx, time.Hour)
		_, err := Step(withoutCancel(ctx), "release", func() (int, error) { return 0, nil })
		errs <- err
		_, err = a.jobs.Submit(withoutCancel(ctx), Task{Name: "cleanup", Queue: "other", Detach: true})
		errs <- err
		return nil, nil
	}))
	submit(ctx, t, j, Task{})
	for _, want := range []error{context.Canceled, nil, nil} {
		if err := <-errs; !errors.Is(err, want) {
			t.Errorf("%v, not %v", err, want)
		}
	}
}
