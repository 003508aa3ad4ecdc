// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

// A blockedWorker has one slot, whose handler is blocked, and holds prefetched attempts.
type blockedWorker struct {
	*Jobs
	ctx     context.Context
	ids     []uint64
	running *Attempt
	waiting []*Attempt
	started []uint64
	resume  chan struct{}
	stop    func() // makes Work return
	over    chan error
}

func blockWorker(t *testing.T) *blockedWorker {
	ctx, j := working(t, Options{SoftStop: time.Hour}, nil)
	tasks := make([]Task, 100)
	for i := range tasks {
		tasks[i].Timeout = time.Hour
	}
	ids, err := j.Submit(ctx, tasks...)
	must(t, err)
	some, stop := context.WithCancel(ctx)
	s := &blockedWorker{Jobs: j, ctx: ctx, ids: ids, resume: make(chan struct{}), stop: stop, over: make(chan error, 1)}
	stalled := make(chan struct{})
	go func() {
		s.over <- j.Work(some, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
			j.mu.Lock()
			s.started = append(s.started, a.Task)
			waiting := append([]*Attempt{}, a.worker.prefetched...)
			j.mu.Unlock()
			if s.running == nil && len(waiting) >= 3 {
				s.running, s.waiting = a, waiting
				close(stalled)
				<-s.resume
			}
			return []byte(fmt.Sprint(a.Number)), ctx.Err()
		})
	}()
	s.await(t, stalled)
	return s
}

func (s *blockedWorker) await(t *testing.T, event chan struct{}) {
	t.Helper()
	select {
	case <-event:
	case <-s.ctx.Done():
		t.Fatal(s.ctx.Err())
	}
}

// finish checks that every task but the cancelled one runs exactly once, in order, and as attempt 1.
func (s *blockedWorker) finish(t *testing.T, cancelled uint64) {
	t.Helper()
	close(s.resume)
	var want []uint64
	for _, id := range s.ids {
		if id == cancelled {
			continue
		}
		want = append(want, id)
		if number, err := s.Result(s.ctx, id); string(number) != "1" {
			t.Fatalf("task %d: attempt %q, %v", id, number, err)
		}
	}
	s.stop()
	if <-s.over; fmt.Sprint(s.started) != fmt.Sprint(want) {
		t.Error(s.started)
	}
}

func TestTheTimeoutOfAPrefetchedTaskBeginsAtItsStart(t *testing.T) {
	s := blockWorker(t)
	resumed := time.Now()
	s.finish(t, 0)
	if a := s.waiting[0]; a.cancel != nil && (a.deadline.Before(resumed.Add(time.Hour)) || a.took == 0) {
		t.Error(a.deadline, a.took)
	}
}

func TestPrefetchedTasksAreReturnedTogether(t *testing.T) {
	for name, event := range map[string]func(*blockedWorker){
		"recall": func(s *blockedWorker) {
			var o writer
			for _, field := range []uint64{s.running.Task, s.running.Fence, s.worker.epoch, s.worker.incarnation} {
				o.u64(field)
			}
			o.u8(causeReleased)
			before := s.worker.number
			if s.worker.take(kindStop, &reader{b: o.b}); s.worker.number == before || s.running.startTold.IsZero() {
				t.Error("no heartbeat has reported the start")
			}
		},
		"long wait": func(s *blockedWorker) { s.worker.fill(s.waiting[0].returnAt) },
		"lease": func(s *blockedWorker) {
			s.waiting[0].from = time.Now().Add(-time.Hour)
			s.worker.fill(time.Now())
		},
	} {
		s := blockWorker(t)
		s.mu.Lock()
		if event(s); len(s.worker.prefetched) > 0 || s.running.stop != 0 {
			t.Error(name, len(s.worker.prefetched), s.running.stop)
		}
		s.mu.Unlock()
		until(s.ctx, t, s.Jobs, s.running.Task, func(i Info) bool { return i.State == Running })
		s.finish(t, 0)
	}
}

func TestACancelledPrefetchedTaskDoesNotStart(t *testing.T) {
	s := blockWorker(t)
	must(t, s.Cancel(s.ctx, s.waiting[1].Task))
	s.await(t, s.waiting[1].ended)
	s.finish(t, s.waiting[1].Task)
}

func TestAStopReturnsPrefetchedTasks(t *testing.T) {
	s := blockWorker(t)
	s.stop()
	close(s.resume)
	<-s.over
	for _, id := range s.ids {
		if o, err := s.Get(s.ctx, id); (id <= s.running.Task && o.State != Succeeded) || (id > s.running.Task && o.State != Ready) {
			t.Error(id, o, err)
		}
	}
	go s.Work(s.ctx, 1, func(_ context.Context, a *Attempt) ([]byte, error) { return []byte(fmt.Sprint(a.Number)), nil })
	if number, err := s.Result(s.ctx, s.waiting[0].Task); string(number) != "1" {
		t.Errorf("attempt %q, %v", number, err)
	}
}

func TestAnotherWorkerGetsTheTasksBehindAWaitingHandler(t *testing.T) {
	s := blockWorker(t)
	defer close(s.resume)
	ctx, other := join(t, s.path)
	var running int32
	go other.Work(ctx, 2, func(context.Context, *Attempt) ([]byte, error) {
		defer atomic.AddInt32(&running, -1)
		if atomic.AddInt32(&running, 1) > 2 {
			t.Error("more handlers than slots")
		}
		return nil, nil
	})
	if o, err := s.Wait(ctx, s.waiting[0].Task); o.State != Succeeded || o.Attempts != 1 {
		t.Error(o, err)
	}
}

func TestOnlyTheEndOfABriefAttemptWaitsForOtherReports(t *testing.T) {
	for took, waits := range map[time.Duration]bool{time.Millisecond: true, 5 * time.Millisecond: false} {
		w, before := newWorker(&Jobs{}), time.Now()
		a := &Attempt{ended: make(chan struct{}), listed: 1}
		a.took = took
		w.end(a, nil)
		if !w.news || w.newsAt.Add(briefTask).After(before) != waits {
			t.Error(took, w.news, w.newsAt)
		}
	}
}

func TestWhenAWorkerOffersToPrefetch(t *testing.T) {
	for _, c := range []struct{ option, tags, want int }{
		{0, 0, prefetchDefault}, {7, 0, 7}, {-1, 0, 0}, {0, tagsMax - 1, 0},
	} {
		var o writer
		w := newWorker(&Jobs{options: Options{Prefetch: c.option, Tags: make([]string, c.tags)}})
		w.encode(&o, nil, 0, nil, 0)
		if w.offered != (c.want > 0) || w.offered != bytes.Contains(o.b, []byte(fmt.Sprint(prefetchTag, c.want, "\x00"))) {
			t.Error(c, w.offered)
		}
	}
	if _, err := (Options{Prefetch: prefetchMax + 1}).Open(context.Background(), newStore(t)); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}
