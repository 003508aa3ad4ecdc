// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"
)

const longJobs = "lease_ms = 2000\nheartbeat_ms = 200\nlong_job_ms = 1\n"

// A cable forwards connections to a scheduler. While it is locked, they stay open but silent.
type cable struct {
	sync.RWMutex
	url string
}

type cableEnd struct {
	net.Conn
	cable *cable
}

func (e cableEnd) Write(b []byte) (int, error) {
	e.cable.RLock()
	defer e.cable.RUnlock()
	return e.Conn.Write(b)
}

func newCable(t *testing.T, address string) *cable {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	c := &cable{url: "dtss://" + listener.Addr().String()}
	forward := func(to, from net.Conn) {
		io.Copy(cableEnd{to, c}, from)
		to.Close()
	}
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			if far, err := net.Dial("tcp", address); err == nil {
				go forward(far, near)
				go forward(near, far)
			}
		}
	}()
	return c
}

// A longJob is an attempt with an extended lease, whose worker is behind a cable.
type longJob struct {
	ctx            context.Context
	client, worker *Jobs
	cable          *cable
	id             uint64
	handler        context.Context
	finish         chan struct{} // The handler returns only when this is closed.
	shutDown       context.CancelFunc
}

func startLongJob(t *testing.T, config string, softStop time.Duration) *longJob {
	t.Parallel()
	_, address := startServer(t, longJobs+config)
	l := &longJob{cable: newCable(t, address), finish: make(chan struct{})}
	l.ctx, l.client = join(t, "dtss://"+address)
	_, l.worker = join(t, l.cable.url)
	l.worker.options.SoftStop = softStop
	l.id = submit(l.ctx, t, l.client, Task{})
	working, shutDown := context.WithCancel(l.ctx)
	started := make(chan context.Context, 1)
	go l.worker.Work(working, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		started <- ctx
		<-l.finish
		return []byte("done"), ctx.Err()
	})
	l.handler, l.shutDown = <-started, shutDown
	l.await(t, func(w *worker) bool { return w.held[w.fence].extended != 0 })
	return l
}

func (l *longJob) await(t *testing.T, holds func(*worker) bool) {
	t.Helper()
	for done := false; !done; time.Sleep(time.Millisecond) {
		must(t, l.ctx.Err())
		l.worker.mu.Lock()
		done = holds(l.worker.worker)
		l.worker.mu.Unlock()
	}
}

// cutUntilLost checks that the scheduler gives up the attempt, but only after the worker has cancelled it.
func (l *longJob) cutUntilLost(t *testing.T) {
	t.Helper()
	l.cable.Lock()
	defer l.cable.Unlock()
	defer close(l.finish)
	until(l.ctx, t, l.client, l.id, func(info Info) bool { return info.State != Running })
	if l.handler.Err() == nil {
		t.Error("the handler continues, although another worker may have the task")
	}
}

func TestAnExtendedLeaseOutlastsAPartition(t *testing.T) {
	l := startLongJob(t, "", 0)
	l.cable.Lock()
	l.await(t, func(w *worker) bool { return time.Since(w.heardAt) > 3*w.lease/2 })
	close(l.finish)
	l.cable.Unlock()
	if o, err := l.client.Wait(l.ctx, l.id); err != nil || o.State != Succeeded || o.Attempts != 1 {
		t.Error(o, err)
	}
}

func TestAnExtendedLeaseEndsFirstForTheWorker(t *testing.T) {
	startLongJob(t, "away_ms = 1800\n", 0).cutUntilLost(t)
}

func TestAStopDeadlineEndsAnExtendedLease(t *testing.T) {
	l := startLongJob(t, "", time.Second)
	l.shutDown()
	l.await(t, func(w *worker) bool { return !w.stopBy.IsZero() && w.left != 0 && w.heard >= w.left })
	l.cutUntilLost(t)
}

func TestAStopDeadlineLimitsEveryGrant(t *testing.T) {
	now := time.Now()
	w := &worker{lease: 30 * time.Second, grace: 10 * time.Second, heardAt: now, stopBy: now.Add(time.Minute)}
	for _, a := range []*Attempt{
		{from: now.Add(time.Hour), lease: w.lease},
		{from: now, lease: w.lease, extendedFrom: now, extended: time.Hour},
	} {
		if left := w.term(a).Sub(now); left != 77*time.Second {
			t.Error(left)
		}
	}
}
