// SPDX-License-Identifier: MIT

package dtss_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dtss"
)

// These tests cover logs, values and cancellation on a real worker and in dtsstest.

// say logs and emits a word.
func say(ctx context.Context, word string) {
	dtss.Log(ctx, word)
	_ = dtss.Emit(ctx, word)
}

func words(events []dtss.StreamEvent) string {
	var all []string
	for _, e := range events {
		if e.Restart {
			all = append(all, "restart")
		} else {
			all = append(all, strings.Trim(string(e.Value), `"`))
		}
	}
	return strings.Join(all, " ")
}

func readStream(ctx context.Context, jobs *dtss.Jobs, id uint64, cursor string) (events []dtss.StreamEvent, err error) {
	_, err = jobs.Stream(ctx, id, cursor, func(e dtss.StreamEvent) error {
		events = append(events, e)
		return nil
	})
	return events, err
}

// expectOutput checks the words in the finished job's log and stream.
func (s *stage) expectOutput(wantLog, wantValues string) {
	s.Helper()
	var log string
	var events []dtss.StreamEvent
	if s.double != nil {
		log, events = s.double.Log(), s.double.Events()
	} else {
		log, events = string(value(s.jobs.Output(s.ctx, s.id, dtss.Stderr))), value(readStream(s.ctx, s.jobs, s.id, ""))
	}
	if log = strings.Join(strings.Fields(log), " "); log != wantLog || words(events) != wantValues {
		s.Errorf("the log is %q, and the values are %q", log, words(events))
	}
}

func TestPipelineStoresReplayedOutputOnce(t *testing.T) {
	onBoth(t, func(s *stage) {
		child := dtss.Define(dtss.Task{Name: "child"}, echo[int])
		s.start(func(ctx context.Context) (any, error) {
			defer say(ctx, "deferred")
			say(ctx, "start")
			job, _ := child.Submit(ctx, s.jobs, 1)
			say(ctx, "submitted")
			_, _ = job.Result(ctx, s.jobs)
			say(ctx, "awaited")
			_, _ = dtss.Step(ctx, "step", func() (int, error) { say(ctx, "step"); return 0, nil })
			_ = dtss.Sleep(ctx, nap)
			say(ctx, "slept")
			_, err := dtss.Receive[int](ctx, "go", dtss.Forever)
			say(ctx, "received")
			return 0, err
		}, child)
		s.awaitReceive()
		s.send("go", 1)
		s.expectResult(0)
		const want = "start submitted awaited step slept received deferred"
		s.expectOutput(want, want)
	})
}

func TestPipelineStartsOverAfterAFailureButNotAfterASnooze(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			run := s.note("run")
			say(ctx, fmt.Sprint("run", run))
			if _, err := dtss.Step(ctx, "step", func() (int, error) { return 0, nil }); err != nil || run == 4 {
				return 0, err
			}
			if run == 2 {
				return 0, errDeclined
			}
			return 0, dtss.Snooze(time.Millisecond)
		})
		s.expectResult(0)
		s.expectOutput("run3 run4", "run1 run2 restart run3 run4")
	})
}

func TestPipelineReadsTheOutputOfAChild(t *testing.T) {
	onBoth(t, func(s *stage) {
		child := dtss.Define(dtss.Task{Name: "child"}, func(ctx context.Context, _ int) (int, error) {
			say(ctx, "one")
			say(ctx, "two")
			return 0, nil
		})
		s.start(func(ctx context.Context) (any, error) {
			job, _ := child.Submit(ctx, s.jobs, 1)
			if _, err := job.Result(ctx, s.jobs); err != nil {
				return nil, err
			}
			all := value(readStream(ctx, s.jobs, job.ID, ""))
			rest := value(readStream(ctx, s.jobs, job.ID, all[0].Cursor))
			log, err := s.jobs.Output(ctx, job.ID, dtss.Stderr)
			return []string{words(all), words(rest), string(log)}, err
		}, child)
		s.expectResult([]string{"one two", "two", "one\ntwo\n"})
	})
}

// A tree holds the handlers of a job's descendants. Every leaf waits for ever.
type tree struct {
	leaf, detached, middle dtss.Kind[int, int]
}

func newTree(s *stage) (t tree) {
	wait := func(ctx context.Context, _ int) (int, error) { return dtss.Receive[int](ctx, "never", dtss.Forever) }
	t.leaf = dtss.Define(dtss.Task{Name: "leaf"}, wait).Durable()
	t.detached = dtss.Define(dtss.Task{Name: "detached", Detach: true}, wait).Durable()
	t.middle = dtss.Define(dtss.Task{Name: "middle"}, func(ctx context.Context, _ int) (int, error) {
		job, err := t.leaf.Submit(ctx, s.jobs, 0)
		return int(job.ID), err
	})
	return t
}

func (t tree) handlers() []dtss.NamedHandler {
	return []dtss.NamedHandler{t.leaf, t.detached, t.middle}
}

func (s *stage) cancel() error {
	if s.double != nil {
		return s.double.Cancel()
	}
	return s.jobs.Cancel(s.ctx, s.id)
}

// expectCancelled waits until this many tasks are cancelled, and checks that no other is.
func (s *stage) expectCancelled(want int) {
	s.Helper()
	got := 0
	if s.double != nil {
		for rest := append(s.double.Children(), s.double); len(rest) > 0; rest = rest[1:] {
			if rest[0] != s.double {
				rest = append(rest, rest[0].Children()...)
			}
			if rest[0].State() == dtss.Cancelled {
				got++
			}
		}
	}
	for ; s.double == nil && got < want; time.Sleep(2 * time.Millisecond) {
		got = len(value(s.jobs.List(s.ctx, dtss.Filter{States: []dtss.State{dtss.Cancelled}})))
	}
	if got != want {
		s.Errorf("%d tasks are cancelled, not %d", got, want)
	}
}

func TestPipelineIsCancelledWithItsAttachedDescendants(t *testing.T) {
	onBoth(t, func(s *stage) {
		tree := newTree(s)
		s.start(func(ctx context.Context) (any, error) {
			_, _ = tree.detached.Submit(ctx, s.jobs, 0)
			_, _ = tree.leaf.Submit(ctx, s.jobs, 0)
			_, _ = dtss.Step(ctx, "step", func() (uint64, error) {
				job, err := tree.leaf.Submit(ctx, s.jobs, 0)
				return job.ID, err
			})
			middle, _ := tree.middle.Submit(ctx, s.jobs, 0)
			_, _ = middle.Result(ctx, s.jobs)
			return dtss.Receive[int](ctx, "never", dtss.Forever)
		}, tree.handlers()...)
		s.awaitReceive()
		s.must(s.cancel())
		s.expectCancelled(4) // the job and three leaves
		if err := s.cancel(); !errors.Is(err, dtss.ErrState) {
			s.Errorf("the second cancellation returned %v", err)
		}
	})
}

func TestPipelineCanBeCancelledAfterItsJobHasFinished(t *testing.T) {
	onBoth(t, func(s *stage) {
		tree := newTree(s)
		s.start(func(ctx context.Context) (any, error) {
			_, err := tree.leaf.Submit(ctx, s.jobs, 0)
			return 0, err
		}, tree.handlers()...)
		s.expectResult(0)
		s.must(s.cancel())
		s.expectCancelled(1)
	})
}

func TestPipelineOfAnOrdinaryJobIsIndependent(t *testing.T) {
	onBoth(t, func(s *stage) {
		tree := newTree(s)
		s.startHandler(plain(func(ctx context.Context) (any, error) {
			if _, err := tree.leaf.Submit(ctx, s.jobs, 0); err != nil {
				return nil, err
			}
			if err := s.jobs.Cancel(ctx, dtss.Current(ctx).Task); err == nil {
				<-ctx.Done()
			}
			return nil, ctx.Err()
		}), tree.handlers()...)
		s.expectFailure("cancel")
		s.expectCancelled(1)
	})
}

func TestPipelineTellsAJobWhyItsGrandchildWasCancelled(t *testing.T) {
	onBoth(t, func(s *stage) {
		tree := newTree(s)
		s.start(func(ctx context.Context) (any, error) {
			middle, _ := tree.middle.Submit(ctx, s.jobs, 0)
			leaf, _ := middle.Result(ctx, s.jobs)
			_, _ = dtss.Step(ctx, "cancel", func() (int, error) { return 0, s.jobs.Cancel(ctx, middle.ID) })
			outcome, err := s.jobs.Wait(ctx, uint64(leaf))
			return fmt.Sprint(outcome.State, " ", outcome.ReasonCode), err
		}, tree.handlers()...)
		s.expectResult("cancelled parent_cancelled")
	})
}
