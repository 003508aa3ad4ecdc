// SPDX-License-Identifier: MIT

package dtsstest

import (
	"context"
	"fmt"

	"dtss"
	"dtss/internal/offline"
)

// Cancel cancels the job and its attached descendants, with the rules and errors of dtss.Jobs.Cancel. It cancels the context of
// a running handler. A job that is not running gets a last Result with the state Cancelled.
func (j *Job) Cancel() error {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	if !j.cancel("cancel") {
		return j.finishedError()
	}
	return nil
}

// cancel returns false if the job and its attached descendants have all finished. The caller holds the family's lock.
func (j *Job) cancel(reason string) bool {
	found := j.state < dtss.Succeeded
	if found && j.cancelReason == "" {
		if j.cancelReason = reason; j.interrupt != nil {
			j.interrupt()
		} else {
			j.Results = append(j.Results, Result{State: dtss.Cancelled, Err: context.Canceled})
			j.state, j.suspendedFor = dtss.Cancelled, nil
		}
	}
	for _, child := range j.children {
		if child.isAttached && child.cancel("parent_cancelled") {
			found = true
		}
	}
	return found
}

func (j *Job) finishedError() error {
	return offline.Refuse(dtss.ErrState, "task_finished", fmt.Sprintf("task %d has already finished", j.id))
}

func (j *Job) isCancelled() bool {
	j.family.mu.Lock()
	defer j.family.mu.Unlock()
	return j.cancelReason != ""
}

func (s *store) Cancel(id uint64) error { return s.job.family.job(id).Cancel() }
