// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"strings"
)

// An escape is the error of a wait that a retry can get past, unless the handler goes on to another recorded call.
type escape struct {
	err    error
	advice string  // It is added to the job's failure.
	mark   *record // It is stored if the job fails; it may be nil.
}

func (f *flow) expectEscape(e escape) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.escapes = append(f.escapes, e)
}

// settleEscapes returns the failure of a durable handler that has returned err.
func (a *Attempt) settleEscapes(ctx context.Context, err error) error {
	if decision := decisionIn(err); isInterruption(ctx, err) || decision != nil && decision.Kind == DecideSnooze {
		return err
	}
	a.flow.mu.Lock()
	escapes := a.flow.escapes
	a.flow.mu.Unlock()
	advice := ""
	for _, e := range escapes {
		if e.mark != nil {
			if err := a.record(ctx, e.mark); err != nil {
				return err
			}
		}
		if advice == "" && errors.Is(err, e.err) {
			advice = e.advice
		}
	}
	if advice == "" {
		return err
	}
	return withAdvice(err, advice)
}

// advised is an error with another text.
type advised struct {
	err  error
	text string
}

func (e advised) Error() string { return e.text }
func (e advised) Unwrap() error { return e.err }

// withAdvice shortens the error's text as far as needed, so that the advice fits into the outcome of an attempt.
func withAdvice(err error, advice string) error {
	const detailMax, gap = 255, "..."
	text, end := err.Error(), "; "+advice
	if len(text)+len(end) > detailMax {
		text = strings.ToValidUTF8(text[:detailMax-len(end)-len(gap)], "") + gap
	}
	return advised{err, text + end}
}
