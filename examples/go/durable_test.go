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

// pause suspends the job until the test calls resume.
func pause(ctx context.Context) error {
	_, err := dtss.Receive[any](ctx, "go", dtss.Forever)
	return err
}

func (s *stage) resume() {
	s.Helper()
	s.awaitReceive()
	s.send("go", nil)
}

func TestADurableJobSleepsAndReceivesInOrder(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			s.step(ctx, "draft", 0)
			dtss.Sleep(ctx, nap)
			dtss.SleepNamed(ctx, "later", nap)
			dtss.SleepUntil(ctx, time.Now().Add(-time.Hour))
			var got []int
			for i := 0; i < 3; i++ {
				n, err := dtss.Receive[int](ctx, "add", dtss.Forever)
				if err != nil {
					return nil, err
				}
				got = append(got, n)
			}
			return got, s.step(ctx, "publish", 0)
		})
		first := dtss.Message{Name: "add", Value: 1, Key: "first"}
		s.must(s.trySend(first))
		s.must(s.trySend(first))
		s.send("other", 9)
		s.send("add", 2)
		s.awaitReceive()
		s.send("add", 3)
		s.expectResult([]int{1, 2, 3})
		s.expectEffects("draft publish")
		var refusal *dtss.Error
		if err := s.trySend(dtss.Message{Name: "add"}); !errors.As(err, &refusal) || refusal.Reason != "task_finished" {
			s.Error(err)
		}
		if codes := s.warnings(); codes != nil {
			s.Error(codes)
		}
	})
}

func TestATimeoutIsReplayedAlthoughTheMessageHasArrivedSince(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			_, polled := dtss.Receive[int](ctx, "review", 0)
			limited, cancel := context.WithTimeout(ctx, 0)
			defer cancel()
			_, byContext := dtss.Receive[int](limited, "review", dtss.Forever)
			pause(ctx)
			late, err := dtss.Receive[int](ctx, "review", 0)
			_, never := dtss.Receive[int](ctx, "never", nap)
			return []any{errors.Is(polled, dtss.ErrTimedOut), errors.Is(byContext, context.DeadlineExceeded), late,
				errors.Is(never, dtss.ErrTimedOut)}, err
		})
		s.awaitReceive()
		s.send("review", 7)
		s.send("go", nil)
		s.expectResult([]any{true, true, 7, true})
	})
}

func TestNothingHappensAfterASuspension(t *testing.T) {
	onBoth(t, func(s *stage) {
		child := dtss.Define(dtss.Task{Name: "child"}, func(context.Context, int) (int, error) { return s.note("child"), nil })
		s.start(func(ctx context.Context) (any, error) {
			defer s.step(ctx, "deferred", 0)
			review, _ := dtss.Receive[*struct{ Stars int }](ctx, "review", dtss.Forever)
			s.step(ctx, "ship", 0)
			group(ctx, 1, func(ctx context.Context, _ int) error { return s.step(ctx, "mail", 0) })
			dtss.Call[int](ctx, s.jobs, dtss.Task{Name: "child"}, 0)
			return review.Stars, nil // It panics in a suspended run.
		}, child)
		s.awaitReceive()
		s.expectEffects("")
		s.send("review", map[string]int{"Stars": 5})
		s.expectResult(5)
		s.expectEffects("ship mail child deferred")
		s.mu.Lock()
		defer s.mu.Unlock()
		var decision *dtss.Decision
		if err := s.returns[0]; !errors.Is(err, dtss.ErrSuspended) || !errors.As(err, &decision) || decision.Kind != dtss.DecideSnooze {
			s.Errorf("middleware saw %v", err)
		}
	})
}

func TestALoopThatIgnoresErrorsIsStillSuspended(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			for {
				if n, err := dtss.Receive[int](ctx, "n", dtss.Forever); err == nil {
					return n, nil
				}
			}
		})
		s.awaitReceive()
		s.send("n", 4)
		s.expectResult(4)
	})
}

func TestASuspensionWaitsForOtherGoroutines(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			started, done := make(chan struct{}), make(chan error, 1)
			go func() {
				_, err := dtss.StepContext(ctx, "upload", func(ctx context.Context) (int, error) {
					close(started)
					time.Sleep(nap) // The handler begins its wait meanwhile.
					return s.note("upload"), ctx.Err()
				})
				done <- err
			}()
			select {
			case <-started:
			case err := <-done:
				done <- err
			}
			if err := pause(ctx); err != nil {
				return nil, err
			}
			return "ok", <-done
		})
		s.resume()
		s.expectResult("ok")
		s.expectEffects("upload")
	})
}

func TestAMisplacedWaitFailsTheJobEvenIfItsErrorIsIgnored(t *testing.T) {
	const century = 100 * 365 * 24 * time.Hour
	for text, misuse := range map[string]func(ctx context.Context, s *stage){
		"inside a step": func(ctx context.Context, _ *stage) {
			dtss.Step(ctx, "s", func() (int, error) { return 0, dtss.Sleep(ctx, nap) })
		},
		"Receive cannot suspend the job from another goroutine": func(ctx context.Context, _ *stage) {
			group(ctx, 2, func(ctx context.Context, _ int) error { return pause(ctx) })
		},
		"use dtss.Results": func(ctx context.Context, s *stage) {
			group(ctx, 2, func(ctx context.Context, _ int) error { _, err := s.jobs.Result(ctx, 1); return err })
		},
		"the context ends before the wait": func(ctx context.Context, _ *stage) {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			dtss.Sleep(ctx, time.Hour)
		},
		"the limit is 100 years":             func(ctx context.Context, _ *stage) { dtss.Sleep(ctx, 2*century) },
		"expected a name of 1 to 128":        func(ctx context.Context, _ *stage) { dtss.Receive[int](ctx, "", 0) },
		"cannot start with":                  func(ctx context.Context, s *stage) { s.step(ctx, "#sleep#1", 0) },
		"WithBackoff needs WithRetries":      func(ctx context.Context, s *stage) { s.step(ctx, "s", 0, dtss.WithBackoff(nap)) },
		"a submit in a transaction would be": func(ctx context.Context, s *stage) { s.jobs.SubmitTx(ctx, nil, dtss.Task{}) },
		"a send in a transaction would be": func(ctx context.Context, s *stage) {
			s.jobs.SendTx(ctx, nil, dtss.Recipient{ID: 1}, dtss.Message{Name: "m"})
		},
		"RunSchedule would be repeated": func(ctx context.Context, s *stage) { s.jobs.RunSchedule(ctx, "s") },
	} {
		text, misuse := text, misuse
		t.Run(text, func(t *testing.T) {
			onBoth(t, func(s *stage) {
				s.start(func(ctx context.Context) (any, error) {
					misuse(ctx, s)
					s.step(ctx, "ship", 0)
					return "shipped", nil
				})
				s.expectFailure(text)
				s.expectEffects("")
			})
		})
	}
}

func TestSleepNeedsADurableHandler(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.startHandler(plain(func(ctx context.Context) (any, error) {
			dtss.Sleep(ctx, nap)
			s.step(ctx, "ship", 0)
			return "shipped", nil
		}))
		s.expectFailure("wrap the handler in dtss.Durable")
		s.expectEffects("")
		if err := dtss.Sleep(s.ctx, nap); !errors.Is(err, dtss.ErrState) || s.runs() != 1 {
			s.Error(err, s.runs())
		}
	})
}

func TestAMessageOfAnotherTypeIsAnErrorAndIsConsumed(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			_, first := dtss.Receive[int](ctx, "n", dtss.Forever)
			n, err := dtss.Receive[int](ctx, "n", dtss.Forever)
			return []any{errors.Is(first, dtss.ErrCorrupt), n}, err
		})
		s.send("n", "one")
		s.awaitReceive()
		s.send("n", 2)
		s.expectResult([]any{true, 2})
	})
}

func TestARetrySkipsAMessageThatHasFailedTheJob(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			first, err := dtss.Receive[int](ctx, "n", dtss.Forever)
			if err != nil {
				return nil, err
			}
			second, err := dtss.Receive[int](ctx, "n", dtss.Forever)
			return []int{first, second}, err
		})
		s.send("n", "one")
		s.send("n", 2)
		s.awaitReceive()
		s.send("n", 3)
		s.expectResult([]int{2, 3})
		if codes := s.warnings(); len(codes) != 0 {
			s.Error(codes)
		}
	})
}

func TestARetryGetsAMessageThatItCanDecode(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			text, err := any(nil), error(nil)
			if s.hasNoted("failed") {
				text, err = dtss.Receive[string](ctx, "n", dtss.Forever)
			} else if _, err = dtss.Receive[int](ctx, "n", dtss.Forever); errors.Is(err, dtss.ErrCorrupt) {
				s.note("failed")
			}
			return text, err
		})
		s.send("n", "one")
		s.expectResult("one")
	})
}

func TestAMessageIsNotSkippedAfterACompensation(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			n, err := dtss.Receive[int](ctx, "n", dtss.Forever)
			if errors.Is(err, dtss.ErrCorrupt) {
				s.step(ctx, "refund", 0)
			}
			return n, err
		})
		s.send("n", "one")
		s.expectFailure(`message "n"`)
		s.expectEffects("refund")
	})
}

func TestAMessageWithAnUnknownFieldWaitsForOtherCode(t *testing.T) {
	type old struct{ Approved bool }
	s := realStage(t)
	s.start(func(ctx context.Context) (any, error) {
		if s.hasNoted("declined", "declined") {
			return dtss.Receive[map[string]bool](ctx, "review", dtss.Forever)
		}
		review, err := dtss.Receive[old](ctx, "review", dtss.Forever)
		if errors.Is(err, dtss.ErrNoHandler) {
			s.note("declined")
		}
		return review, err
	})
	newer := map[string]bool{"Approved": true, "DryRun": true}
	s.send("review", newer)
	s.expectResult(newer)
}

func TestMessagesHaveLimits(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) { return nil, pause(ctx) })
		large := strings.Repeat("x", 60000)
		for want, m := range map[error]dtss.Message{
			dtss.ErrTooBig:  {Name: "m", Value: large + large},
			dtss.ErrInvalid: {Name: "m", Value: struct{ hidden int }{1}},
		} {
			if err := s.trySend(m); !errors.Is(err, want) {
				s.Error(err)
			}
		}
		for i := 0; i < 17; i++ {
			s.send("m", large)
		}
		var refusal *dtss.Error
		if err := s.trySend(dtss.Message{Name: "m", Value: large}); !errors.As(err, &refusal) ||
			refusal.Reason != "mailbox_full" || !errors.Is(err, dtss.ErrFull) {
			s.Error(err)
		}
	})
}

func TestASagaDoesNotBothRefundAndShip(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			var failed *dtss.StepFailed
			err := s.step(ctx, "charge", 3, dtss.WithRetries(2), dtss.WithBackoff(nap))
			if !errors.As(err, &failed) {
				return nil, s.step(ctx, "ship", 0)
			}
			s.note(fmt.Sprint(errors.Is(err, errDeclined)))
			s.step(ctx, "refund", 0)
			return []string{failed.Step, failed.Type, failed.Message}, pause(ctx)
		})
		s.resume()
		s.expectResult([]string{"charge", "*errors.errorString", "declined"})
		s.expectEffects("charge charge charge false refund false")
		if codes := s.warnings(); codes != nil {
			s.Error(codes)
		}
	})
}

func TestAnErrorThatEscapesIsNotRecorded(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			return dtss.Step(ctx, "outer", func() (string, error) { return "ok", s.step(ctx, "inner", 3) },
				dtss.WithRetries(1), dtss.WithBackoff(time.Millisecond))
		})
		s.expectFailure(`step "outer" failed: step "outer/inner" failed: declined`)
		s.expectEffects("inner inner inner") // The second attempt repeats only the last try.
	})
}

func TestFatalEndsTheTriesAndTheAttempts(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			return dtss.Step(ctx, "charge", func() (int, error) { return s.note("charge"), dtss.Fatal(errDeclined) }, dtss.WithRetries(3))
		})
		s.expectFailure("declined")
		s.expectEffects("charge")
	})
}

func TestRetryOnSeesTheOriginalError(t *testing.T) {
	onBoth(t, func(s *stage) {
		handler := dtss.Durable(plain(func(ctx context.Context) (any, error) { return "ok", s.step(ctx, "charge", 1) }))
		s.startHandler(dtss.Chain(handler, dtss.RetryOn(errDeclined)))
		s.expectResult("ok")
	})
}

func TestAHandlerCanCallAFailedStepAgain(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			failures := 0
			for ; s.step(ctx, "poll", 2) != nil; failures++ {
				if err := dtss.Sleep(ctx, nap); err != nil {
					return nil, err
				}
			}
			return failures, pause(ctx)
		})
		s.resume()
		s.expectResult(2)
		s.expectEffects("poll poll poll")
	})
}

func TestAnOrdinaryJobRetriesAStepAndKeepsItsErrorAcrossASnooze(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.startHandler(plain(func(ctx context.Context) (any, error) {
			if err := s.step(ctx, "flaky", 1, dtss.WithRetries(1), dtss.WithBackoff(time.Millisecond)); err != nil {
				return nil, err
			}
			err := s.step(ctx, "charge", 1, dtss.WithRetries(0))
			if s.runs() == 0 {
				return nil, dtss.Snooze(0)
			}
			return errors.As(err, new(*dtss.StepFailed)), nil
		}))
		s.expectResult(true)
		s.expectEffects("flaky flaky charge")
	})
}

func TestABranchThatAGroupHasCancelledStaysCancelled(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			err := group(ctx, 2, func(ctx context.Context, i int) error {
				if i == 0 {
					return s.step(ctx, "charge", 1)
				}
				if s.runs() == 0 {
					<-ctx.Done()
				}
				return s.step(ctx, "ship", 0)
			})
			if err != nil {
				s.step(ctx, "refund", 0)
			}
			return "ok", pause(ctx)
		})
		s.resume()
		s.expectResult("ok")
		s.expectEffects("charge refund")
	})
}

func TestLargeStepsAreReplayedUpToTheLimit(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			for i := 0; ; i++ {
				want := strings.Repeat(fmt.Sprint(i), 2<<20-len(`""`))
				got, err := dtss.Step(ctx, fmt.Sprint(i), func() (string, error) { s.note(fmt.Sprint(i)); return want, nil })
				if err == nil && i == 1 {
					err = pause(ctx)
				}
				if err != nil || got != want {
					return "another value", err
				}
			}
		})
		s.resume()
		s.expectFailure("the limit is 16777216")
		s.expectEffects("0 1 2 3 4 5 6 7")
	})
}

func TestARemovedStepCausesAWarning(t *testing.T) {
	onBoth(t, func(s *stage) {
		s.start(func(ctx context.Context) (any, error) {
			if s.runs() == 0 {
				s.step(ctx, "old", 0)
			}
			return "ok", pause(ctx)
		})
		s.resume()
		s.expectResult("ok")
		if codes := s.warnings(); len(codes) != 1 || codes[0] != "unreplayed_steps" {
			s.Error(codes)
		}
	})
}

func TestATaskTimeoutLimitsOneRunButNoWait(t *testing.T) {
	t.Parallel()
	s := realStage(t)
	kind := dtss.Define(dtss.Task{Name: "n", Timeout: time.Minute}, func(ctx context.Context, _ int) (int, error) {
		ctx, cancel := context.WithTimeout(ctx, 3*365*24*time.Hour)
		defer cancel()
		return 0, dtss.Sleep(ctx, 2*365*24*time.Hour)
	}).Durable()
	go s.jobs.Work(s.ctx, 1, kind.Handle)
	job, err := kind.Submit(s.ctx, s.jobs, 0)
	for info := (dtss.Info{}); info.ReasonCode != "sleeping"; time.Sleep(2 * time.Millisecond) {
		s.must(err)
		if info, err = s.jobs.Info(s.ctx, job.ID); info.State >= dtss.Succeeded || info.Failures > 0 {
			t.Fatalf("%+v", info)
		}
	}
	debounced := kind.With(func(_ int, t *dtss.Task) { t.Debounce = dtss.Debounce{Key: "k", Wait: time.Millisecond} })
	if _, err := debounced.Task(0); !errors.Is(err, dtss.ErrInvalid) {
		t.Error(err)
	}
	task := dtss.Task{Name: "n", Attempts: 2, Debounce: dtss.Debounce{Key: "k", Wait: time.Millisecond}}
	var failed *dtss.TaskError
	if _, err := dtss.Call[int](s.ctx, s.jobs, task, 0); !errors.As(err, &failed) || failed.Attempts != 1 ||
		!strings.Contains(failed.Detail, "debounce") {
		t.Error(err)
	}
}

// A shutdown makes the step fail, which must not send the saga into its other branch.
func TestAShutdownIsNotAFailedStep(t *testing.T) {
	t.Parallel()
	s := realStage(t)
	working, stop := context.WithCancel(s.ctx)
	defer stop()
	handler := dtss.Durable(plain(func(ctx context.Context) (any, error) {
		_, err := dtss.Step(ctx, "charge", func() (int, error) {
			if s.note("charge") == 1 {
				stop()
				<-ctx.Done()
			}
			return 0, ctx.Err()
		})
		if err != nil {
			return "refunded", s.step(uncancelled{ctx}, "refund", 0)
		}
		return "shipped", nil
	}))
	ids, err := s.jobs.Submit(s.ctx, dtss.Task{Payload: []byte("0")})
	s.must(err)
	s.id = ids[0]
	s.jobs.Work(working, 1, handler)
	go s.jobs.Work(s.ctx, 1, handler)
	s.expectResult("shipped")
	s.expectEffects("charge charge")
}

// uncancelled is context.WithoutCancel, which Go 1.18 lacks.
type uncancelled struct{ context.Context }

func (uncancelled) Done() <-chan struct{} { return nil }
func (uncancelled) Err() error            { return nil }
