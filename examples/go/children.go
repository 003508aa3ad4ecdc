// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
)

// This file submits tasks from a durable handler, and waits for tasks in any handler.

const (
	resultPrefix     = "#result/"    // a task's result, or the message of its error
	failurePrefix    = "#failure/"   // the fields of that error, if it is a TaskError
	outcomePrefix    = "#outcome/"   // what Wait has returned
	duplicatesSuffix = "#duplicates" // It follows the name of a submit whose keys have matched existing tasks.
)

// submitOnce is SubmitDetailed for a durable handler, outside a step.
func (j *Jobs) submitOnce(ctx context.Context, a *Attempt, tasks []Task) ([]Submission, error) {
	if err := checkNUL("Name", tasks[0].Name); err != nil {
		return nil, err
	}
	c := &recordedCall{group: "#submit/" + shortName(tasks[0].Name, namePartMax) + "/", hasKey: true,
		description: fmt.Sprintf("the submit of %.40q", tasks[0].Name)}
	for i := range tasks {
		if t := &tasks[i]; t.Key != "" {
			c.arguments.add("key", t.Queue, t.Key)
		} else {
			c.hasKey = false
			c.arguments.add("task", t.Name, strconv.Itoa(len(t.Argv)))
			c.arguments.add(t.Argv...)
			c.arguments.addJSON(t.Payload)
		}
	}
	c.perform = func(run context.Context, name string) ([]*record, error) {
		submissions, err := j.submitAs(run, name, tasks)
		if err != nil {
			return nil, err
		}
		return childRecords(name, tasks, submissions), nil
	}
	r, err := a.once(ctx, c)
	if err != nil {
		return nil, err
	}
	duplicates, err := a.recall(ctx, r.name+duplicatesSuffix)
	var indices []int
	if err == nil && duplicates != nil {
		err = json.Unmarshal(duplicates.value, &indices)
	}
	if err != nil {
		return nil, a.abandon(err)
	}
	submissions := make([]Submission, len(r.jobs))
	for i, id := range r.jobs {
		submissions[i].ID = id
		if len(indices) > 0 && indices[0] == i {
			submissions[i].Duplicate, indices = true, indices[1:]
		}
	}
	return submissions, nil
}

func childRecords(name string, tasks []Task, submissions []Submission) []*record {
	child := &record{name: name, kind: stepChild}
	var duplicates []int
	for i, s := range submissions {
		child.jobs = append(child.jobs, s.ID)
		if s.Duplicate && tasks[i].Key != "" { // Any other duplicate is this job's own submit from before a crash.
			duplicates = append(duplicates, i)
		}
	}
	if duplicates == nil {
		return []*record{child}
	}
	return []*record{jsonRecord(name+duplicatesSuffix, duplicates), child}
}

// jsonRecord returns a record for a value of this package, all of which can be encoded.
func jsonRecord(name string, value any) *record {
	text, _ := json.Marshal(value)
	return &record{name: name, value: text}
}

// Results waits for all of the tasks, and returns their results in the same order. A Durable handler is suspended only once for
// up to 10,000 tasks. If tasks did not succeed, the error is that of the first one, and the other results are still returned.
func (j *Jobs) Results(ctx context.Context, ids ...uint64) ([][]byte, error) {
	results, errs := j.results(ctx, ids)
	return results, firstError(errs)
}

// Results is like Jobs.Results, but decodes each result like Job.Result.
func Results[T any](ctx context.Context, j *Jobs, jobs []Job[T]) ([]T, error) {
	var ids []uint64
	for _, job := range jobs {
		if job.ID == 0 && job.Ref != "" {
			return nil, errNoID(job.Ref)
		}
		if job.ID != 0 {
			ids = append(ids, job.ID)
		}
	}
	results, errs := j.results(ctx, ids)
	values, next := make([]T, len(jobs)), 0
	for i, job := range jobs {
		if job.ID == 0 {
			values[i] = job.Value
			continue
		}
		if errs[next] == nil {
			if err := decodeResult(results[next], &values[i]); err != nil {
				errs[next] = refuse(ErrCorrupt.Code, "result of task %d: %v", job.ID, err)
			}
		}
		next++
	}
	return values, firstError(errs)
}

func firstError(errs []error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// results returns the result or the error of each task.
func (j *Jobs) results(ctx context.Context, ids []uint64) ([][]byte, []error) {
	results, errs := make([][]byte, len(ids)), make([]error, len(ids))
	a := Current(ctx)
	if !a.isReplayed(ctx) {
		forEachIndex(len(ids), func(i int) { results[i], errs[i] = j.result(ctx, ids[i], false) })
		return results, errs
	}
	var err error
	for from := 0; from < len(ids) && err == nil; from += submitMax {
		group := ids[from:]
		if len(group) > submitMax {
			group = group[:submitMax]
		}
		err = j.awaitJobs(ctx, group, resultPrefix, j.resultRecords)
	}
	for i, id := range ids {
		if errs[i] = err; err == nil {
			results[i], errs[i] = a.recallResult(ctx, id)
		}
	}
	return results, errs
}

// forEachIndex calls f for 0 to n-1, in up to inputsReaders goroutines at a time.
func forEachIndex(n int, f func(i int)) {
	if n == 1 {
		f(0)
		return
	}
	var wait sync.WaitGroup
	readers := make(chan struct{}, inputsReaders)
	for i := 0; i < n; i++ {
		readers <- struct{}{}
		wait.Add(1)
		go func(i int) {
			defer func() { <-readers; wait.Done() }()
			f(i)
		}(i)
	}
	wait.Wait()
}

func jobRecordName(prefix string, id uint64) string { return prefix + strconv.FormatUint(id, 10) }

// A jobReader returns the records for a finished task. The last one has the task's ID after the prefix of its wait.
type jobReader func(run context.Context, id uint64) ([]*record, error)

func (j *Jobs) resultRecords(run context.Context, id uint64) ([]*record, error) {
	name := jobRecordName(resultPrefix, id)
	result, err := j.result(run, id, false)
	var failed *TaskError
	if errors.As(err, &failed) {
		return []*record{jsonRecord(jobRecordName(failurePrefix, id), failed), errorRecord(name, stepError, failed)}, nil
	}
	return []*record{{name: name, value: result}}, err
}

// recallResult returns what awaitJobs has recorded for a task.
func (a *Attempt) recallResult(ctx context.Context, id uint64) ([]byte, error) {
	r, err := a.recall(ctx, jobRecordName(resultPrefix, id))
	if err != nil {
		return nil, err
	}
	if r.kind == stepValue {
		return append([]byte(nil), r.value...), nil
	}
	fields, err := a.recall(ctx, jobRecordName(failurePrefix, id))
	if err != nil || fields == nil {
		return nil, refusalOf(r, nil)
	}
	failed := &TaskError{}
	if err := json.Unmarshal(fields.value, failed); err != nil {
		return nil, a.abandon(err)
	}
	if !a.book.isInherited(r.name) {
		a.flow.expectEscape(escape{failed, "retry task " + strconv.FormatUint(failed.Task, 10) + " before this one", nil})
	}
	return nil, failed
}

// waitDurably is Wait for a durable handler, outside a step.
func (j *Jobs) waitDurably(ctx context.Context, a *Attempt, id uint64) (outcome Outcome, err error) {
	name := jobRecordName(outcomePrefix, id)
	err = j.awaitJobs(ctx, []uint64{id}, outcomePrefix, func(run context.Context, id uint64) ([]*record, error) {
		outcome, err := j.waitInProcess(run, id)
		return []*record{jsonRecord(name, outcome)}, err
	})
	if err != nil {
		return outcome, err
	}
	r, err := a.recall(ctx, name)
	if err != nil {
		return outcome, err
	}
	if r.kind == stepError {
		return outcome, refusalOf(r, nil)
	}
	err = a.abandon(json.Unmarshal(r.value, &outcome))
	return outcome, err
}

// awaitJobs suspends the job until the tasks have finished. If it returns nil, each task has a record with this prefix.
func (j *Jobs) awaitJobs(ctx context.Context, ids []uint64, prefix string, read jobReader) error {
	a, run, err := beginWait(ctx, "a wait for a task")
	if err != nil {
		return err
	}
	if a.offline == nil && j.ownAttempt(ctx) == nil {
		return a.halt(Fatal(refuse(ErrState.Code, "a durable job can suspend only for tasks of its own scheduler; "+
			"use the worker's *dtss.Jobs, or wait inside dtss.Step")))
	}
	var list digest
	for _, id := range ids {
		list.parts.u64(id)
	}
	w := waitRequest{Step: a.flow.nextName("#jobs/" + list.String()), Timeout: Forever}
	verdict, err := a.recall(run, w.Step)
	if err == nil && verdict != nil && verdict.verdict == verdictTimedOut {
		return ErrTimedOut
	}
	if err == nil {
		w.Jobs, err = a.unrecordedJobs(run, ids, prefix)
	}
	if err != nil || len(w.Jobs) == 0 {
		return a.abandon(err)
	}
	if verdict, err = a.decide(ctx, run, w); err != nil {
		return err
	}
	if verdict.verdict == verdictJobsEnded {
		return a.abandon(a.recordJobs(run, w.Jobs, prefix, read, verdict))
	}
	if err := a.record(run, verdict); err != nil {
		return a.abandon(err)
	}
	return ErrTimedOut
}

// unrecordedJobs returns each of the IDs that has no record with this prefix, once.
func (a *Attempt) unrecordedJobs(run context.Context, ids []uint64, prefix string) (missing []uint64, err error) {
	seen := make(map[uint64]bool, len(ids))
	for _, id := range ids {
		r, err := a.recall(run, jobRecordName(prefix, id))
		if err != nil {
			return nil, err
		}
		if r == nil && !seen[id] {
			seen[id], missing = true, append(missing, id)
		}
	}
	return missing, nil
}

// recordJobs reads finished tasks, and records them before the verdict. Errors stay pending, and the verdict with them.
func (a *Attempt) recordJobs(run context.Context, ids []uint64, prefix string, read jobReader, verdict *record) error {
	records, errs := make([][]*record, len(ids)), make([]error, len(ids))
	var size int64
	forEachIndex(len(ids), func(i int) {
		if atomic.LoadInt64(&size) > stepsMax {
			return
		}
		if records[i], errs[i] = read(run, ids[i]); errs[i] == nil {
			atomic.AddInt64(&size, int64(len(records[i][0].value)))
		} else if !isInterruption(run, errs[i]) {
			records[i], errs[i] = []*record{refusalRecord(jobRecordName(prefix, ids[i]), errs[i])}, nil
		}
	})
	if err := firstError(errs); err != nil {
		return err
	}
	if size > stepsMax {
		return Fatal(refuse(ErrTooBig.Code, "the awaited results exceed the %d MiB that a durable job can record; "+
			"return less, or pass the jobs as arguments to another task", stepsMax>>20))
	}
	var values, failures []*record
	for _, own := range records {
		if own[len(own)-1].kind == stepError {
			failures = append(failures, own...)
		} else {
			values = append(values, own...)
		}
	}
	if failures == nil {
		return a.record(run, append(values, verdict)...)
	}
	a.book.postpone(append(failures, verdict)...)
	return a.record(run, values...)
}
