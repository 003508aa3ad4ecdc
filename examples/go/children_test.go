// SPDX-License-Identifier: MIT

package dtss_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"dtss"
)

// square fails for a negative number.
func (s *stage) square() dtss.Kind[int, int] {
	return dtss.Define(dtss.Task{Name: "square"}, func(_ context.Context, n int) (int, error) {
		if s.note("square"); n < 0 {
			return 0, errDeclined
		}
		return n * n, nil
	})
}

func TestAFanOutSubmitsOnceAndSuspendsOnce(t *testing.T) {
	onBoth(t, func(s *stage) {
		square := s.square()
		s.start(func(ctx context.Context) (any, error) {
			parts, err := square.SubmitMany(ctx, s.jobs, []int{1, 2, 3})
			if err != nil {
				return nil, err
			}
			squares, _ := dtss.Results(ctx, s.jobs, parts)
			again, _ := parts[2].Result(ctx, s.jobs)
			outcome, _ := s.jobs.Wait(ctx, parts[0].ID)
			return []any{squares, again, outcome.State.String()}, pause(ctx)
		}, square)
		s.resume()
		s.expectResult([]any{[]int{1, 4, 9}, 9, "succeeded"})
		s.expectEffects("square square square")
		if s.runs() != 3 || s.warnings() != nil {
			s.Error(s.runs(), s.warnings())
		}
	})
}

func TestGoroutinesSubmitTheirOwnChildren(t *testing.T) {
	onBoth(t, func(s *stage) {
		square := s.square()
		sum := dtss.Define(dtss.Task{Name: "sum"}, func(_ context.Context, parts []dtss.Job[int]) (string, error) {
			return fmt.Sprint(parts[0].Value, parts[1].Value, parts[2].Value), nil
		})
		s.start(func(ctx context.Context) (any, error) {
			parts := make([]dtss.Job[int], 3)
			err := group(ctx, len(parts), func(ctx context.Context, i int) (err error) {
				parts[i], err = square.Submit(ctx, s.jobs, i)
				return err
			})
			if err != nil {
				return nil, err
			}
			total, _ := sum.Submit(ctx, s.jobs, parts)
			return total.Result(ctx, s.jobs)
		}, square, sum)
		s.expectResult("0 1 4")
		s.expectEffects("square square square")
	})
}

func TestAFailedChildIsReplayed(t *testing.T) {
	onBoth(t, func(s *stage) {
		square := s.square()
		s.start(func(ctx context.Context) (any, error) {
			parts, _ := square.SubmitMany(ctx, s.jobs, []int{-1, 2})
			squares, err := dtss.Results(ctx, s.jobs, parts)
			var failed *dtss.TaskError
			if !errors.As(err, &failed) {
				return nil, err
			}
			s.note(fmt.Sprint(failed.Task == parts[0].ID, failed.State, failed.ExitCode))
			return []any{squares, failed.Name}, pause(ctx)
		}, square)
		s.resume()
		s.expectResult([]any{[]int{0, 4}, "square"})
		s.expectEffects("square square true failed 1 true failed 1")
	})
}

func TestAContextLimitsTheWaitForAChild(t *testing.T) {
	onBoth(t, func(s *stage) {
		slow := dtss.Define(dtss.Task{Name: "slow"}, func(ctx context.Context, _ int) (string, error) {
			return dtss.Receive[string](ctx, "answer", dtss.Forever)
		}).Durable()
		s.start(func(ctx context.Context) (any, error) {
			child, _ := slow.Submit(ctx, s.jobs, 0)
			limited, cancel := context.WithTimeout(ctx, nap)
			defer cancel()
			_, first := child.Result(limited, s.jobs)
			child.Send(ctx, s.jobs, dtss.Message{Name: "answer", Value: "done"})
			answer, err := child.Result(ctx, s.jobs)
			return []any{errors.Is(first, dtss.ErrTimedOut), answer}, err
		}, slow)
		s.expectResult([]any{true, "done"})
	})
}

func TestChangedArgumentsFailTheJobUnlessThereIsAKey(t *testing.T) {
	onBoth(t, func(s *stage) {
		square := s.square()
		keyed := square.With(func(_ int, t *dtss.Task) { t.Key = "k" })
		s.start(func(ctx context.Context) (any, error) {
			task, _ := keyed.Task(s.runs())
			first, _ := s.jobs.SubmitDetailed(ctx, task)
			second, _ := s.jobs.SubmitDetailed(ctx, task)
			if first[0].Duplicate || !second[0].Duplicate || first[0].ID != second[0].ID {
				return nil, fmt.Errorf("%v, then %v", first, second)
			}
			square.Submit(ctx, s.jobs, s.runs())
			return "ok", pause(ctx)
		}, square)
		s.resume()
		s.expectFailure(`the submit of "square" has other arguments than in an earlier run`)
	})
}

func TestARetryOfAnOrdinaryJobDoesNotSendAgain(t *testing.T) {
	onBoth(t, func(s *stage) {
		sender := dtss.Define(dtss.Task{Name: "sender", Attempts: 2, Backoff: nap}, func(ctx context.Context, _ int) (int, error) {
			err := s.jobs.Send(ctx, dtss.Recipient{Key: "main"}, dtss.Message{Name: "hello", Value: "once"})
			if s.note("sender") == 1 {
				return 0, errDeclined
			}
			return 0, err
		})
		s.start(func(ctx context.Context) (any, error) {
			if _, err := dtss.Call[int](ctx, s.jobs, dtss.Task{Name: "sender", Attempts: 2, Backoff: nap}, 0); err != nil {
				return nil, err
			}
			first, err := dtss.Receive[string](ctx, "hello", 0)
			_, second := dtss.Receive[string](ctx, "hello", 0)
			return []any{first, errors.Is(second, dtss.ErrTimedOut)}, err
		}, sender)
		s.expectResult([]any{"once", true})
		s.expectEffects("sender sender")
	})
}

func TestTheFailureOfAChildTellsToRetryItFirst(t *testing.T) {
	onBoth(t, func(s *stage) {
		broken := dtss.Define(dtss.Task{Name: "broken"}, func(context.Context, int) (int, error) { return 0, errDeclined })
		s.start(func(ctx context.Context) (any, error) {
			return dtss.Call[int](ctx, s.jobs, dtss.Task{Name: "broken"}, 0)
		}, broken)
		s.expectFailure("declined; retry task ")
	})
}

func TestARefusedSendIsReplayed(t *testing.T) {
	onBoth(t, func(s *stage) {
		square := s.square()
		s.start(func(ctx context.Context) (any, error) {
			child, _ := square.Submit(ctx, s.jobs, 2)
			child.Result(ctx, s.jobs)
			var refusal *dtss.Error
			if err := child.Send(ctx, s.jobs, dtss.Message{Name: "late"}); errors.Is(err, dtss.ErrState) && errors.As(err, &refusal) {
				s.note(refusal.Reason)
			}
			return "ok", pause(ctx)
		}, square)
		s.resume()
		s.expectResult("ok")
		s.expectEffects("square task_finished task_finished")
	})
}

func TestSendChecksItsRecipient(t *testing.T) {
	t.Parallel()
	s := realStage(t)
	for to, want := range map[dtss.Recipient]error{
		{}: dtss.ErrInvalid, {ID: 1, Key: "k"}: dtss.ErrInvalid, {ID: 1, Queue: "q"}: dtss.ErrInvalid, {Ref: "r"}: dtss.ErrInvalid,
		{ID: 99}: dtss.ErrNotFound, {Key: "k", Queue: "q"}: dtss.ErrNotFound,
	} {
		if err := s.jobs.Send(s.ctx, to, dtss.Message{Name: "m"}); !errors.Is(err, want) {
			t.Errorf("%+v: %v", to, err)
		}
	}
}
