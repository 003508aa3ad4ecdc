// SPDX-License-Identifier: MIT

package dtsstest

import (
	"context"
	"errors"
	"strings"
	"testing"

	"dtss"
)

// uncancelled keeps the values of a context, as context.WithoutCancel does since Go 1.21.
type uncancelled struct{ context.Context }

func (uncancelled) Done() <-chan struct{} { return nil }
func (uncancelled) Err() error            { return nil }

func TestACancelledHandlerSubmitsOnlyItsCleanup(t *testing.T) {
	var jobs *dtss.Jobs
	var refusal error
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	last := New(func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		cancel()
		_, refusal = jobs.Submit(uncancelled{ctx}, dtss.Task{Name: "child"})
		_, err := jobs.Submit(uncancelled{ctx}, dtss.Task{Name: "cleanup", Detach: true})
		return nil, err
	}, dtss.Task{Name: "parent"}).Run(ctx)
	if !errors.Is(refusal, dtss.ErrFenced) || len(last.Submitted) != 1 || last.Submitted[0].Name != "cleanup" {
		t.Errorf("%v, %+v", refusal, last.Submitted)
	}
}

func TestAUniqueTaskCannotSubmitItself(t *testing.T) {
	var jobs *dtss.Jobs
	task := dtss.Task{Name: "poll", Key: "k", Unique: true}
	last := New(func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		_, err := jobs.Submit(ctx, task)
		return nil, err
	}, task).Run(context.Background())
	if last.State != dtss.Failed || !strings.Contains(last.Err.Error(), "dtss.Snooze") || len(last.Submitted) != 0 {
		t.Errorf("%+v", last)
	}
}
