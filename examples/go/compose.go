// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"sync"

	"dtss/internal/offline"
)

const (
	inputsTag     = offline.InputsTag // A task with this tag has references to results in its payload.
	inputsMax     = 64 << 20          // bytes of a payload with its results filled in
	inputsReaders = 16                // results that an attempt reads at a time
)

// A Job is a submitted task whose result has the type T.
//
// A Job can be part of another task's arguments, alone or in a slice. That task then waits for the job, and its handler finds
// the job's result in Value. If the job does not succeed, the other task is skipped.
type Job[T any] struct {
	// ID is the task's ID. Submit sets it. In a handler's arguments, the job has finished, and ID is 0.
	ID uint64

	// Value is the job's result. It is set in a handler's arguments. If you submit a Job without ID and Ref, the new task
	// receives Value and waits for nothing.
	Value T

	// Ref stands for the ID of a job that SubmitTx or SubmitPgx submitted. Only those calls accept such a job as an argument.
	Ref Ref
}

// Result waits for the job and decodes its JSON result. If the job did not succeed, the error is a *TaskError.
// In a Durable handler, outside a step, it suspends the handler's own job instead of blocking.
func (job Job[T]) Result(ctx context.Context, j *Jobs) (out T, err error) {
	values, err := Results(ctx, j, []Job[T]{job})
	if len(values) == 0 {
		return out, err
	}
	return values[0], err
}

func errNoID(ref Ref) error {
	return fail(ErrInvalid.Code, "submission %s has no ID; commit, and set Job.ID to the result of Accepted", ref)
}

// A Job is marshalled with a random member name, which linkInputs replaces. Data from outside can therefore not pass for one.
var (
	jobPrefix = randomPrefix()
	anyJob    = regexp.MustCompile(`^\{"\$job\.[0-9a-f]+":(?:([1-9][0-9]{0,15})|"([0-9a-f-]+)")\}$`)
	ownJob    = regexp.MustCompile(regexp.QuoteMeta(jobPrefix) + `([1-9][0-9]{0,15})\}`)
	ownRow    = regexp.MustCompile(regexp.QuoteMeta(jobPrefix) + `"[0-9a-f-]+"\}`)
	row       = regexp.MustCompile(`\{"\$row":[0-9]+\}`)
	reference = regexp.MustCompile(`\{"\$job":([1-9][0-9]{0,15})\}`)
)

func randomPrefix() string {
	var random [12]byte
	if _, err := rand.Read(random[:]); err != nil {
		panic(err)
	}
	return fmt.Sprintf(`{"$job.%x":`, random)
}

// MarshalJSON writes a reference to the job, which Submit turns into a dependency. The reference has a random member name;
// Submit replaces it with "$job".
func (job Job[T]) MarshalJSON() ([]byte, error) {
	if job.ID == 0 && job.Ref != "" {
		text := []byte(jobPrefix + `"` + string(job.Ref) + `"}`)
		if !anyJob.Match(text) {
			return nil, fmt.Errorf("%q is not a Ref from SubmitTx", job.Ref)
		}
		return text, nil
	}
	if job.ID == 0 {
		return json.Marshal(job.Value)
	}
	return []byte(jobPrefix + strconv.FormatUint(job.ID, 10) + "}"), nil
}

// UnmarshalJSON reads a result into Value. It also reads what MarshalJSON wrote, so a step can return a Job.
func (job *Job[T]) UnmarshalJSON(text []byte) error {
	*job = Job[T]{}
	if found := anyJob.FindSubmatch(text); found != nil {
		if job.Ref = Ref(found[2]); job.Ref != "" {
			return nil
		}
		return json.Unmarshal(found[1], &job.ID)
	}
	return (&decoding{text: text}).unmarshal(&job.Value)
}

// A valueHolder is a Job of any type. Its marshalling methods know neither its path nor its receiver, so the checks of the
// enclosing value examine its Value.
type valueHolder interface{ value() reflect.Value }

// value returns a copy of Value, or the zero reflect.Value if the job is a reference.
func (job Job[T]) value() reflect.Value { return job.target() }

// A valueTarget is a pointer to a Job of any type.
type valueTarget interface{ target() reflect.Value }

// target is like value, but returns Value itself.
func (job *Job[T]) target() reflect.Value {
	if job.ID != 0 || job.Ref != "" {
		return reflect.Value{}
	}
	return reflect.ValueOf(&job.Value).Elem()
}

// referenced returns the IDs that the pattern finds and that are not among the known ones, each once.
func referenced(pattern *regexp.Regexp, payload []byte, known []uint64) (ids []uint64) {
	seen := map[uint64]bool{}
	for _, id := range known {
		seen[id] = true
	}
	for _, found := range pattern.FindAllSubmatch(payload, -1) {
		if id, _ := strconv.ParseUint(string(found[1]), 10, 64); !seen[id] {
			seen[id], ids = true, append(ids, id)
		}
	}
	return ids
}

// linkInputs turns the jobs in the payload into dependencies; see "Results as arguments" in dtss_go(7).
func (t *Task) linkInputs() error {
	if !bytes.Contains(t.Payload, []byte(jobPrefix)) {
		return nil
	}
	found := reference.Find(t.Payload)
	if found == nil && (len(t.AfterRefs) > 0 || ownRow.Match(t.Payload)) {
		found = row.Find(t.Payload)
	}
	if found != nil {
		return fail(ErrInvalid.Code, "the payload has both a Job and the data %s, which would be mistaken for one", found)
	}
	t.linkRows()
	t.After = append(t.After[:len(t.After):len(t.After)], referenced(ownJob, t.Payload, t.After)...)
	t.Tags = append(t.Tags[:len(t.Tags):len(t.Tags)], inputsTag)
	t.Payload = bytes.ReplaceAll(t.Payload, []byte(jobPrefix), []byte(`{"$job":`))
	return nil
}

// linkRows replaces each job that has only a Ref with its position in AfterRefs, for which the outbox fills in the ID.
func (t *Task) linkRows() {
	t.AfterRefs = append([]Ref(nil), t.AfterRefs...)
	positions := map[Ref]int{}
	for i, ref := range t.AfterRefs {
		positions[ref] = i + 1
	}
	t.Payload = ownRow.ReplaceAllFunc(t.Payload, func(found []byte) []byte {
		ref := Ref(bytes.Trim(found[len(jobPrefix):], `"}`))
		if positions[ref] == 0 {
			t.AfterRefs = append(t.AfterRefs, ref)
			positions[ref] = len(t.AfterRefs)
		}
		return []byte(fmt.Sprintf(`{"$row":%d}`, positions[ref]))
	})
}

var errRefs = fail(ErrInvalid.Code, "only SubmitTx and SubmitPgx accept a dependency by its Ref; get its ID from Accepted")

// readInputs replaces the references in the payload with the results of their tasks.
func (a *Attempt) readInputs(ctx context.Context) error {
	results, err := a.readResults(ctx, referenced(reference, a.Payload, nil))
	if err != nil {
		return err
	}
	for id, result := range results {
		if err := lossIn(result); err != nil {
			return Fatal(fmt.Errorf("result of task %d: %w", id, err))
		}
	}
	a.unspliced = a.Payload
	a.Payload, err = a.splice(a.Payload, results)
	return err
}

// splice returns the payload with the results in place of the references. In a JSON payload, each result fills exactly
// one value, so that it cannot change the other arguments; see dtss_results(7).
func (a *Attempt) splice(payload []byte, results map[uint64][]byte) ([]byte, error) {
	size, whole := len(payload), len(reference.Find(payload)) == len(payload)
	if !whole && json.Valid(payload) {
		for id, result := range results {
			if len(result) > 0 && !json.Valid(result) {
				results[id], a.rawInputs = quote(result), append(a.rawInputs, string(result))
			}
		}
	}
	payload = reference.ReplaceAllFunc(payload, func(found []byte) []byte {
		id, _ := strconv.ParseUint(string(found[len(`{"$job":`):len(found)-1]), 10, 64)
		result := results[id]
		if len(result) == 0 && !whole {
			result = []byte("null")
		}
		if size += len(result) - len(found); size > inputsMax {
			return nil
		}
		return result
	})
	if size > inputsMax {
		return nil, errInputsTooBig
	}
	return payload, nil
}

// quote returns a JSON string. Unlike json.Marshal, it keeps bytes that are not UTF-8.
func quote(text []byte) []byte {
	quoted := []byte{'"'}
	for _, c := range text {
		if c < ' ' || c == '"' || c == '\\' {
			quoted = append(quoted, fmt.Sprintf(`\u%04x`, c)...)
		} else {
			quoted = append(quoted, c)
		}
	}
	return append(quoted, '"')
}

var errInputsTooBig = Fatal(errors.New("the arguments and the results in them exceed the limit of 64 MiB"))

func (a *Attempt) readResults(ctx context.Context, ids []uint64) (map[uint64][]byte, error) {
	var (
		mu      sync.Mutex
		wait    sync.WaitGroup
		first   error
		size    int
		results = map[uint64][]byte{}
		readers = make(chan struct{}, inputsReaders)
	)
	for _, id := range ids {
		readers <- struct{}{}
		wait.Add(1)
		go func(id uint64) {
			defer func() { <-readers; wait.Done() }()
			result, err := a.readInput(ctx, id)
			mu.Lock()
			defer mu.Unlock()
			if size += len(result); size > inputsMax {
				err = errInputsTooBig
			}
			if first == nil {
				first, results[id] = err, result
			}
		}(id)
	}
	wait.Wait()
	return results, first
}

// readInput waits for a limited time, so that an outage neither uses up the task's timeout nor holds its slot.
func (a *Attempt) readInput(ctx context.Context, id uint64) ([]byte, error) {
	wait := patience
	if a.timeout > 0 && a.timeout/4 < wait {
		wait = a.timeout / 4
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	var result []byte
	err := a.watch(ctx, func() (err error) {
		result, err = a.jobs.result(ctx, id, true)
		return err
	})
	if errors.Is(err, ErrNotFound) && !isOutage(err) {
		result, err = a.readRetried(ctx, id)
	}
	if err == nil {
		return result, nil
	}
	var failed *TaskError
	switch err = fmt.Errorf("cannot read the result of task %d: %w", id, err); {
	case errors.Is(err, ErrNotFound) && !isOutage(err):
		return nil, Fatal(err)
	case errors.As(err, &failed) || errors.Is(err, ErrDenied) || a.offline != nil:
		return nil, err
	}
	return nil, outage{err}
}

// readRetried handles a task that failed, was retried and was then removed. The dependencies name its retry, which leads
// back to it.
func (a *Attempt) readRetried(ctx context.Context, removed uint64) ([]byte, error) {
	j, err := a.jobs.acting(ctx)
	if err != nil {
		return nil, err
	}
	for _, dependency := range a.after {
		id := dependency
		for id > removed {
			v, err := j.view(ctx, id)
			if err != nil && !errors.Is(err, ErrNotFound) {
				return nil, err
			}
			id = v.retryOf
		}
		if id == removed {
			result, err := j.result(ctx, dependency, true)
			return result, err
		}
	}
	return nil, ErrNotFound
}
