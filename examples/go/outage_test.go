// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"
)

func TestAnOutageWhileReadingAnInputIsTransient(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	must(t, server.Process.Signal(syscall.SIGSTOP))
	defer server.Process.Signal(syscall.SIGCONT)
	a := &Attempt{jobs: j, timeout: 40 * time.Millisecond}
	_, err := a.readInput(context.WithValue(ctx, attemptKey{}, a), 1)
	if f := describe(err); f == nil || !f.outage {
		t.Errorf("%v is not an outage", err)
	}
}

// With tokens, an attempt opens its own connection. A refused one must not look like a removed input.
func TestARefusedConnectionIsNoMissingInput(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	must(t, server.Process.Kill())
	server.Wait()
	a := &Attempt{jobs: j, link: ownerLink{token: "token"}}
	_, err := a.readInput(context.WithValue(ctx, attemptKey{}, a), 1)
	if f := describe(err); f == nil || !f.outage {
		t.Errorf("%v is not an outage", err)
	}
}

func TestAnOutageUsesNoAttempt(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{})
	go j.Work(ctx, 1, RetryOn(errors.New("another error"))(func(ctx context.Context, a *Attempt) ([]byte, error) {
		if a.Number == 1 {
			return nil, fmt.Errorf("submit: %w", j.classify(ctx, fail(ErrNoSpace.Code, "")))
		}
		return []byte("7"), nil
	}))
	if result, err := j.Result(ctx, id); err != nil || string(result) != "7" {
		t.Errorf("the result is %q, with the error %v", result, err)
	}
}

func TestATimeoutAfterAStalledStepUsesNoAttempt(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{Timeout: 2 * time.Second})
	go j.Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		defer server.Process.Signal(syscall.SIGCONT)
		_, err := Step(ctx, "step", func() (int, error) {
			if a.Number == 1 {
				server.Process.Signal(syscall.SIGSTOP)
				time.Sleep(100 * time.Millisecond) // The outage begins before the step is recorded.
			}
			return 7, nil
		})
		return []byte("7"), err
	})
	if result, err := j.Result(ctx, id); err != nil || string(result) != "7" {
		t.Errorf("the result is %q, with the error %v", result, err)
	}
}
