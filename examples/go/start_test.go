// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// These tests are about Options.AllowOffline.

// A gateway responds with an HTTP status, or forwards to a scheduler while the status is 0.
type gateway struct {
	path     string
	status   int32
	requests int32
}

func startGateway(t *testing.T, scheduler string, status int32) *gateway {
	g := &gateway{status: status}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		atomic.AddInt32(&g.requests, 1)
		if status := atomic.LoadInt32(&g.status); status != 0 {
			w.WriteHeader(int(status))
			return
		}
		far, err := net.Dial("tcp", scheduler)
		if err != nil {
			t.Error(err)
			return
		}
		defer far.Close()
		near, _, _ := w.(http.Hijacker).Hijack()
		defer near.Close()
		r.Write(far)
		go io.Copy(near, far)
		io.Copy(far, near)
	}))
	t.Cleanup(server.Close)
	g.path = server.URL
	return g
}

func openOffline(t *testing.T, path string) (context.Context, *Jobs) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	j, err := Options{AllowOffline: true}.Open(ctx, path)
	must(t, err)
	t.Cleanup(func() { j.Close() })
	return ctx, j
}

func TestCallsWaitForTheFirstConnection(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	g := startGateway(t, address, http.StatusBadGateway)
	ctx, first := openOffline(t, g.path)
	_, second := openOffline(t, g.path)
	go first.Work(ctx, 2, Func(func(_ context.Context, n int) (string, error) { return strconv.Itoa(n), nil }))
	// The requests of two programs must not share idempotency keys, although neither has a client name yet.
	callers, done := []*Jobs{first, second, second, first}, make(chan struct{})
	for n, j := range callers {
		go func(n int, j *Jobs) {
			if text, err := Call[string](ctx, j, Task{}, n); text != strconv.Itoa(n) {
				t.Errorf("call %d returned %q, %v", n, text, err)
			}
			done <- struct{}{}
		}(n, j)
	}
	for waiting := 0; waiting < len(callers)+1 && ctx.Err() == nil; time.Sleep(time.Millisecond) {
		waiting = 0
		for _, j := range callers[:2] {
			j.mu.Lock()
			waiting += len(j.unsent)
			j.mu.Unlock()
		}
	}
	atomic.StoreInt32(&g.status, 0)
	for range callers {
		<-done
	}
}

func TestAnUnavailableSchedulerFailsOpenOnlyByDefault(t *testing.T) {
	t.Parallel()
	server, address := startServer(t, "")
	must(t, server.Process.Kill())
	server.Wait()
	if _, err := Open(context.Background(), "dtss://"+address); !errors.Is(err, ErrNotFound) {
		t.Fatalf("by default: %v", err)
	}
	ctx, j := openOffline(t, "dtss://"+address)
	brief, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
	defer cancel()
	_, err := j.Submit(brief, Task{})
	if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrUnknown) {
		t.Errorf("Submit: %v", err)
	}
	if _, err := j.Get(brief, 1); err == nil || !strings.Contains(err.Error(), "the connection was refused") {
		t.Errorf("Get: %v", err)
	}
	if err := j.Work(brief, 1, Names{}.Handle); err != context.DeadlineExceeded {
		t.Errorf("Work: %v", err)
	}
	go j.Close()
	if err := j.Work(ctx, 1, Names{}.Handle); !errors.Is(err, ErrClosed) {
		t.Errorf("Work after Close: %v", err)
	}
}

func TestASilentSchedulerDelaysOpenOnlyBriefly(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	begun := time.Now()
	if openOffline(t, "dtss://"+listener.Addr().String()); time.Since(begun) >= silence {
		t.Errorf("Open took %v", time.Since(begun))
	}
}

func TestAllowOfflineHidesNoMistake(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	for path, message := range map[string]string{
		startGateway(t, "", http.StatusUnauthorized).path: "token",
		startGateway(t, "", http.StatusNotFound).path:     "404",
		"dtsss://" + address:                              noTLS,
		"dtss://no-port":                                  "invalid address",
		t.TempDir() + "/missing/jobs.db":                  "no such file",
	} {
		_, err := Options{AllowOffline: true}.Open(context.Background(), path)
		if err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: expected %q, not %v", path, message, err)
		}
	}
}

func TestATokenThatIsRejectedLaterEndsTheWait(t *testing.T) {
	t.Parallel()
	g := startGateway(t, "", http.StatusServiceUnavailable)
	begun := time.Now()
	ctx, j := openOffline(t, g.path)
	atomic.StoreInt32(&g.status, http.StatusUnauthorized)
	worked := make(chan error)
	go func() { worked <- j.Work(ctx, 1, Names{}.Handle) }()
	_, err := j.Submit(ctx, Task{})
	if workErr := <-worked; !errors.Is(err, ErrDenied) || !errors.Is(workErr, ErrDenied) {
		t.Errorf("Submit: %v; Work: %v", err, workErr)
	}
	if n := atomic.LoadInt32(&g.requests); n > 30+int32(time.Since(begun)/againMax) { // The delay doubles from 5 ms, twice.
		t.Errorf("%d attempts to connect in %v", n, time.Since(begun))
	}
}
