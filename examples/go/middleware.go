// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"log"
	"os"
	"regexp"
	"strconv"
)

// Middleware wraps a handler, for example to trace, log or report errors. Put it in Options.Middleware, or use Chain.
type Middleware func(Handler) Handler

// Chain wraps a handler in middleware. The first middleware is the outermost.
func Chain(handle Handler, middleware ...Middleware) Handler {
	for i := len(middleware) - 1; i >= 0; i-- {
		handle = middleware[i](handle)
	}
	return handle
}

// A SubmitHook can change a task before it is submitted; t.Headers and t.Labels are not nil, and are the hook's to modify.
// An error stops the whole submission. Put hooks in Options.OnSubmit.
type SubmitHook func(ctx context.Context, t *Task) error

// Current returns the attempt whose handler received ctx, or nil outside a handler.
func Current(ctx context.Context) *Attempt {
	a, _ := ctx.Value(attemptKey{}).(*Attempt)
	return a
}

// Logger returns a logger like the standard one, whose messages start with the task's ID. It writes to the program's log,
// not to the job's; Log writes to both.
func (a *Attempt) Logger() *log.Logger {
	if a == nil {
		return log.Default()
	}
	return log.New(log.Writer(), log.Prefix()+"task "+strconv.FormatUint(a.Task, 10)+": ", log.Flags()|log.Lmsgprefix)
}

// prepare completes a copy of the caller's task, without modifying the maps and slices that they share. j is nil if a test
// records the submission.
func (j *Jobs) prepare(ctx context.Context, t *Task) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	inheritTrace(ctx, t)
	t.Strict = t.Strict || (j != nil && j.options.Strict)
	if j != nil && len(j.options.OnSubmit) > 0 {
		t.Headers, t.Labels = clone(t.Headers), clone(t.Labels)
		for _, hook := range j.options.OnSubmit {
			if err := hook(ctx, t); err != nil {
				return err
			}
		}
	}
	if err := t.labelGroup(); err != nil {
		return err
	}
	if err := t.linkInputs(); err != nil {
		return err
	}
	return t.check()
}

func clone[V any](m map[string]V) map[string]V {
	copied := make(map[string]V, len(m))
	for name, value := range m {
		copied[name] = value
	}
	return copied
}

var traceparent = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)

// inheritTrace continues the W3C trace of the submitting attempt, or else that of the process.
func inheritTrace(ctx context.Context, t *Task) {
	parent, state := os.Getenv("TRACEPARENT"), os.Getenv("TRACESTATE")
	if a := Current(ctx); a != nil && a.Headers["traceparent"] != "" {
		parent, state = a.Headers["traceparent"], a.Headers["tracestate"]
	}
	if parent == "" || t.Headers["traceparent"] != "" || !traceparent.MatchString(parent) {
		return
	}
	t.Headers = clone(t.Headers)
	t.Headers["traceparent"] = parent
	if state != "" && len(state) <= headerValueMax {
		t.Headers["tracestate"] = state
	}
}
