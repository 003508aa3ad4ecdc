// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// withoutCancel returns a context that has the attempt of ctx and is never done, as context.WithoutCancel does since Go 1.21.
func withoutCancel(ctx context.Context) context.Context {
	return context.WithValue(context.Background(), attemptKey{}, Current(ctx))
}

func expectReason(t *testing.T, err error, reason, advice string) {
	t.Helper()
	var e *Error
	if !errors.As(err, &e) || e.Reason != reason || !strings.Contains(e.Error(), advice) {
		t.Errorf("got %v; want the reason %s and %q", err, reason, advice)
	}
}

// runUntilCancelled starts a task, and returns its handler's context and its ID. The handler returns when the test ends.
func runUntilCancelled(t *testing.T) (j *Jobs, handlerCtx context.Context, id uint64) {
	started, over := make(chan context.Context, 1), make(chan struct{})
	ctx, j := working(t, Options{Queues: []string{"default"}}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		started <- withoutCancel(ctx)
		<-over
		return nil, nil
	})
	t.Cleanup(func() { close(over) })
	id = submit(ctx, t, j, Task{Name: "parent"})
	return j, <-started, id
}

func TestACancelledHandlerSubmitsOnlyItsCleanup(t *testing.T) {
	j, ctx, id := runUntilCancelled(t)
	child := Task{Name: "child", Queue: "other"}
	first := submit(ctx, t, j, child)
	must(t, j.Cancel(context.Background(), id))
	_, err := j.Submit(ctx, child)
	expectReason(t, err, "submitter_cancelled", "detach")
	cleanup := Task{Name: "cleanup", Queue: "other", Detach: true}
	if _, err := j.Submit(ctx, cleanup, child); !errors.Is(err, ErrInvalid) {
		t.Errorf("tasks with and without Detach: %v", err)
	}
	if id := submit(ctx, t, j, cleanup); id != first+1 {
		t.Errorf("the cleanup has the ID %d, so a refused task was created after task %d", id, first)
	}
}

func TestAHandlerIsNoSubmitterInAnotherStore(t *testing.T) {
	_, ctx, _ := runUntilCancelled(t)
	other, _, namesake := runUntilCancelled(t)
	must(t, other.Cancel(context.Background(), namesake))
	submit(ctx, t, other, Task{Name: "child", Queue: "other"})
}

func TestTheLastReleaseGetsNoSubmitter(t *testing.T) {
	j, ctx, id := runUntilCancelled(t)
	must(t, j.Cancel(context.Background(), id))
	pretendLastRelease(j)
	submit(ctx, t, j, Task{Name: "child", Queue: "other"})
}

func TestAUniqueTaskCannotSubmitItself(t *testing.T) {
	task, errs := Task{Name: "poll", Key: "k", Unique: true}, make(chan error, 2)
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		_, err := a.jobs.Submit(ctx, task)
		errs <- err
		_, err = a.jobs.SubmitTx(ctx, nil, task)
		errs <- err
		return nil, nil
	})
	submit(ctx, t, j, task)
	expectReason(t, <-errs, "submits_itself", "dtss.Snooze")
	expectReason(t, <-errs, "submits_itself", "dtss.Snooze")
}

func TestAUniqueCallForNowDoesNotWaitForALaterTask(t *testing.T) {
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) { return a.Payload, nil })
	later := submit(ctx, t, j, Task{Name: "sync", Key: "k", Unique: true, Delay: time.Hour})
	now := submit(ctx, t, j, Task{Name: "sync", Key: "k", Unique: true, Payload: []byte("now")})
	if now == later {
		t.Fatal("the call was merged into the later task")
	}
	if result, err := j.Result(ctx, now); err != nil || string(result) != "now" {
		t.Errorf("%q, %v", result, err)
	}
}
