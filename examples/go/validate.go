// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"
	"time"
)

const (
	checkWait  = time.Second      // how long a transaction waits for the scheduler to validate a task
	checkPause = 10 * time.Second // how long a scheduler that did not respond is not asked again
	checksMax  = 250              // how many tasks of one call are validated at a time
)

// validate rejects a task that is stored in a transaction or recorded by a test, if the scheduler would reject it for its
// content. Both work without a scheduler, so j may be nil or disconnected.
func (j *Jobs) validate(ctx context.Context, t Task) error {
	if err := t.checkEarly(); err != nil || j == nil || j.neverConnected() {
		return err
	}
	j.mu.Lock()
	available := time.Since(j.checkMissed) > checkPause
	j.mu.Unlock()
	if !available {
		return nil
	}
	t.After = append([]uint64{}, t.After...)
	for range t.AfterRefs {
		t.After = append(t.After, 1) // The check does not look up IDs.
	}
	limited, cancel := context.WithTimeout(ctx, checkWait)
	defer cancel()
	_, err := j.ask(limited, askCheck, func(w *writer) {
		w.u32(1)
		t.appendSpec(w)
	})
	if errors.Is(err, ErrInvalid) || errors.Is(err, ErrTooBig) {
		return err
	}
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.checkMissed = time.Now()
	}
	return ctx.Err()
}

// validateAll returns the error of the first invalid task. A request validates only one task, so the requests are pipelined.
func (j *Jobs) validateAll(ctx context.Context, tasks []Task) error {
	errs := make([]error, len(tasks))
	slots := make(chan struct{}, checksMax)
	var pending sync.WaitGroup
	for i := range tasks {
		slots <- struct{}{}
		pending.Add(1)
		go func(i int) {
			defer pending.Done()
			errs[i] = j.validate(ctx, tasks[i])
			<-slots
		}(i)
	}
	pending.Wait()
	for i, err := range errs {
		if err != nil {
			return atTask(tasks, i, err)
		}
	}
	return nil
}

var variable = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// checkEarly finds the common mistakes without a scheduler.
func (t *Task) checkEarly() error {
	if t.Debounce.Key != "" && len(t.After)+len(t.AfterRefs) > 0 {
		return fail(ErrInvalid.Code, "a task with Debounce cannot wait for other tasks; submit it from a task that waits")
	}
	if len(t.Secrets) > 0 && len(t.Argv) == 0 && t.Image == "" {
		return fail(ErrInvalid.Code, "Secrets apply only to commands; set Argv or Image")
	}
	for _, name := range t.Secrets {
		if _, inEnv := t.Env[name]; inEnv || !variable.MatchString(name) || strings.HasPrefix(name, "DTSS_") {
			return fail(ErrInvalid.Code, "Secrets: expected variable names that are not in Env and do not start with DTSS_")
		}
	}
	for name := range t.Env {
		if name == "" || strings.Contains(name, "=") {
			return fail(ErrInvalid.Code, "Env: expected non-empty variable names without '='")
		}
	}
	for name, amount := range t.Needs {
		if name == "" || amount == 0 {
			return fail(ErrInvalid.Code, "Needs[%q] is %d, but needs a name and a positive amount", name, amount)
		}
	}
	return nil
}
