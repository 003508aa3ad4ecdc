// SPDX-License-Identifier: MIT

package dtss_test

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"dtss"
	"dtss/dtsstest"
)

const nap = 30 * time.Millisecond

// A stage runs one job and its children, either on a real worker or in dtsstest.
type stage struct {
	*testing.T
	ctx    context.Context
	jobs   *dtss.Jobs // nil in dtsstest
	id     uint64
	double *dtsstest.Job

	mu      sync.Mutex
	effects []string
	returns []error // what the middleware has seen of the job
}

// onBoth runs a test with a real scheduler, and with dtsstest.
func onBoth(t *testing.T, test func(s *stage)) {
	t.Parallel()
	t.Run("worker", func(t *testing.T) { test(realStage(t)) })
	t.Run("dtsstest", func(t *testing.T) { test(&stage{T: t, ctx: context.Background()}) })
}

func realStage(t *testing.T) *stage {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	jobs, err := dtss.Open(ctx, filepath.Join(t.TempDir(), "jobs.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { jobs.Close() })
	return &stage{T: t, ctx: ctx, jobs: jobs}
}

func (s *stage) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

// start submits a job with two attempts for a durable function. The worker has one slot, which a blocking wait would use up.
func (s *stage) start(f func(ctx context.Context) (any, error), children ...dtss.NamedHandler) {
	s.startHandler(dtss.Durable(plain(f)), children...)
}

func plain(f func(ctx context.Context) (any, error)) dtss.Handler {
	return dtss.Func(func(ctx context.Context, _ int) (any, error) { return f(ctx) })
}

func (s *stage) startHandler(handler dtss.Handler, children ...dtss.NamedHandler) {
	task := dtss.Task{Name: "main", Key: "main", Payload: []byte("0"), Attempts: 2, Backoff: time.Millisecond}
	others := dtss.Handlers(children...)
	all := func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		if a.Name != task.Name {
			return others(ctx, a)
		}
		result, err := handler(ctx, a)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.returns = append(s.returns, err)
		return result, err
	}
	if s.jobs == nil {
		s.double = dtsstest.New(all, task)
		s.double.RunChildren(all)
		return
	}
	ids, err := s.jobs.Submit(s.ctx, task)
	s.must(err)
	s.id = ids[0]
	go s.jobs.Work(s.ctx, 1, all)
}

func (s *stage) trySend(m dtss.Message) error {
	if s.double != nil {
		return s.double.Send(m)
	}
	return s.jobs.Send(s.ctx, dtss.Recipient{ID: s.id}, m)
}

func (s *stage) send(name string, value any) {
	s.Helper()
	s.must(s.trySend(dtss.Message{Name: name, Value: value}))
}

// awaitReceive returns when the job is suspended for a message without a timeout.
func (s *stage) awaitReceive() {
	s.Helper()
	if s.double != nil {
		if last := s.double.Run(s.ctx); !last.Suspended || last.Awaiting == "" || last.State != dtss.Delayed {
			s.Fatalf("%+v", last)
		}
		return
	}
	for {
		o, err := s.jobs.Get(s.ctx, s.id)
		if s.must(err); o.ReasonCode == "awaiting_message" {
			return
		}
		if o.State >= dtss.Succeeded {
			s.Fatalf("%+v", o)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

func (s *stage) finish() (string, error) {
	if s.double != nil {
		last := s.double.Run(s.ctx)
		return string(last.Value), last.Err
	}
	result, err := s.jobs.Result(s.ctx, s.id)
	return string(result), err
}

func (s *stage) expectResult(want any) {
	s.Helper()
	text, _ := json.Marshal(want)
	if got, err := s.finish(); got != string(text) || err != nil {
		s.Fatalf("the job returned %.200s and %v, not %.200s", got, err, text)
	}
}

func (s *stage) expectFailure(text string) {
	s.Helper()
	if got, err := s.finish(); err == nil || !strings.Contains(err.Error(), text) {
		s.Fatalf("the job returned %s and %v, not the error %q", got, err, text)
	}
}

func (s *stage) warnings() (codes []string) {
	if s.double != nil {
		return s.double.Results[len(s.double.Results)-1].Warnings
	}
	info, err := s.jobs.Info(s.ctx, s.id)
	s.must(err)
	for _, w := range info.Warnings {
		codes = append(codes, w.Code)
	}
	return codes
}

// hasNoted reports whether exactly these side effects have happened.
func (s *stage) hasNoted(effects ...string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.effects, " ") == strings.Join(effects, " ")
}

// note records a side effect, and returns how often it has happened.
func (s *stage) note(effect string) (count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.effects = append(s.effects, effect)
	for _, earlier := range s.effects {
		if earlier == effect {
			count++
		}
	}
	return count
}

// step runs a step whose side effect is its name, and that fails this many times.
func (s *stage) step(ctx context.Context, name string, failures int, options ...dtss.StepOption) error {
	_, err := dtss.Step(ctx, name, func() (int, error) {
		if s.note(name) <= failures {
			return 0, errDeclined
		}
		return 0, nil
	}, options...)
	return err
}

var errDeclined = errors.New("declined")

func (s *stage) expectEffects(want string) {
	s.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if got := strings.Join(s.effects, " "); got != want {
		s.Errorf("the effects are %q, not %q", got, want)
	}
}

// runs returns how often the job's handler has returned.
func (s *stage) runs() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.returns)
}

// group runs n functions like errgroup.WithContext.
func group(ctx context.Context, n int, f func(ctx context.Context, i int) error) (first error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var done sync.WaitGroup
	var once sync.Once
	for i := 0; i < n; i++ {
		done.Add(1)
		go func(i int) {
			defer done.Done()
			if err := f(ctx, i); err != nil {
				once.Do(func() { first = err; cancel() })
			}
		}(i)
	}
	done.Wait()
	return first
}
