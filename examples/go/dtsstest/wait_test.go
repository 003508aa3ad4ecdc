// SPDX-License-Identifier: MIT

package dtsstest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"dtss"
	"dtss/dtsstest"
)

var publish = dtss.Define(dtss.Task{Name: "publish"}, func(ctx context.Context, doc string) (string, error) {
	delay, err := dtss.Receive[time.Duration](ctx, "review", 72*time.Hour)
	if errors.Is(err, dtss.ErrTimedOut) {
		return "expired", nil
	}
	if err == nil {
		err = dtss.Sleep(ctx, delay)
	}
	return "published " + doc, err
}).Durable()

// A test delivers a message, and skips a sleep or a timeout.
func ExampleJob_Send() {
	task, _ := publish.Task("report")

	approved := dtsstest.New(publish.Handle, task)
	fmt.Println("awaiting", approved.Attempt(ctx).Awaiting)
	approved.Send(dtss.Message{Name: "review", Value: 24 * time.Hour})
	fmt.Println(string(approved.Run(ctx).Value), "after", approved.Elapsed())

	ignored := dtsstest.New(publish.Handle, task)
	fmt.Println(string(ignored.Run(ctx).Value), "after", ignored.Elapsed())
	// Output:
	// awaiting review
	// "published report" after 24h0m0s
	// "expired" after 72h0m0s
}

func TestAStepsBackoffDoublesUpToFiveMinutes(t *testing.T) {
	job := dtsstest.New(dtss.Durable(func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
		return dtss.Step(ctx, "s", func() ([]byte, error) { return nil, errors.New("no") }, dtss.WithRetries(11))
	}), dtss.Task{})
	if last := job.Run(ctx); last.State != dtss.Failed || job.Elapsed() != (511+2*300)*time.Second {
		t.Errorf("%+v after %v", last, job.Elapsed())
	}
}

func TestAStepBlocksForAChild(t *testing.T) {
	job := dtsstest.New(dtss.Durable(func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
		text, err := dtss.Step(ctx, "s", func() (string, error) { return dtss.Call[string](ctx, nil, dtss.Task{Name: "publish"}, "a") })
		return []byte(text), err
	}), dtss.Task{})
	job.RunChildren(publish.Handle)
	if last := job.Run(ctx); string(last.Value) != "expired" || len(job.Results) != 1 {
		t.Errorf("%+v", job.Results)
	}
}

func TestRunReturnsIfNobodyRunsTheChild(t *testing.T) {
	job := dtsstest.New(dtss.Durable(func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
		_, err := dtss.Call[string](ctx, nil, dtss.Task{Name: "publish"}, "a")
		return nil, err
	}), dtss.Task{})
	if last := job.Run(ctx); !last.Suspended || len(last.Submitted) != 1 || len(job.Results) != 1 {
		t.Errorf("%+v", job.Results)
	}
}

func TestRecordHoldsMessages(t *testing.T) {
	ctx, recorder := dtsstest.Record(ctx)
	var jobs *dtss.Jobs
	m := dtss.Message{Name: "review", Value: 5}
	if err := jobs.Send(ctx, dtss.Recipient{Key: "doc"}, m); err != nil {
		t.Fatal(err)
	}
	if err := jobs.SendTx(ctx, nil, dtss.Recipient{Ref: "1001"}, m); err != nil {
		t.Fatal(err)
	}
	sent := recorder.Messages()
	if len(sent) != 2 || sent[0].To.Key != "doc" || sent[1].To.Ref != "1001" || string(sent[1].Value.(json.RawMessage)) != "5" {
		t.Errorf("%+v", sent)
	}
}
