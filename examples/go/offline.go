// SPDX-License-Identifier: MIT

package dtss

import (
	"context"

	"dtss/internal/offline"
)

// This file connects the package to dtsstest.

func init() {
	offline.Decode = decodeResult
	offline.MailboxMax = mailboxMax
	offline.Encode = func(message any) (envelope, error) { return seal(Recipient{ID: 1}, message.(Message)) }
	offline.Refuse = func(kind error, reason, text string) error {
		return refuse(kind.(*Error).Code, "%s", text).because(reason)
	}
	offline.Deliver = func(page valuesPage, each any) { _, _ = deliverValues(page, each.(func(StreamEvent) error)) }
	offline.Decision = func(err error) any { return decisionIn(err) }
	offline.Run = func(ctx context.Context, store offline.Store, attempt, handler any) (result []byte, err error) {
		a := attempt.(*Attempt)
		a.offline, a.book.history, a.hasInputs = store, historyContinued, store.HasInputs()
		a.allow = store.Allow()
		a.uniqueKey, a.output.isReplaying = store.UniqueKey(), store.IsResumed()
		done := make(chan struct{})
		go a.call(context.WithValue(ctx, attemptKey{}, a), withInputs(handler.(Handler)), func(r []byte, f *failure) {
			if result = r; f != nil {
				result, err = nil, f.err
			}
			a.output.close()
			close(done)
		})
		<-done
		return result, err
	}
}

// recorder returns the function that receives submissions instead of a scheduler, or nil.
func recorder(ctx context.Context) func(Task) (id uint64, duplicate bool) {
	switch record := ctx.Value(offline.RecorderKey{}).(type) {
	case func(Task) (uint64, bool):
		return record
	case func(Task) uint64:
		return func(t Task) (uint64, bool) { return record(t), false }
	}
	return nil
}

// messageRecorder returns the function that receives messages instead of a scheduler, or nil.
func messageRecorder(ctx context.Context) func(envelope) (uint64, error) {
	deliver, _ := ctx.Value(offline.SenderKey{}).(func(envelope) (uint64, error))
	return deliver
}

// offlineStore returns what stands in for the scheduler if a handler in dtsstest makes a call about this task, and otherwise nil.
func (j *Jobs) offlineStore(ctx context.Context, id uint64) offline.Store {
	a := Current(ctx)
	if a == nil || a.offline == nil || !a.offline.Has(id) {
		return nil
	}
	if j != nil && id == a.Task { // The tested job has the ID 1, which a real scheduler uses too.
		return nil
	}
	return a.offline
}

// A finishedChild is a task that dtsstest has run.
type finishedChild struct {
	TaskError
	value []byte
}

// offlineChild lets dtsstest run a submitted task to its end. It returns false if dtsstest cannot do that.
func offlineChild(ctx context.Context, id uint64) (child finishedChild, ok bool) {
	a := Current(ctx)
	if a == nil || a.offline == nil {
		return child, false
	}
	outcome, value, ok := a.offline.Finish(id)
	if !ok {
		return child, false
	}
	return finishedChild{outcome.(TaskError), value}, true
}

func (c finishedChild) result() ([]byte, error) {
	if c.State != Succeeded {
		return nil, &c.TaskError
	}
	return c.value, nil
}
