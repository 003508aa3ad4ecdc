// SPDX-License-Identifier: MIT

package dtss

import (
	"fmt"
	"strings"
)

// An Error is a libdtss error code with context. Test for a code with errors.Is, as in errors.Is(err, dtss.ErrConflict).
type Error struct {
	Code   int    // error code; see the man page dtss_errname(3)
	Reason string // stable code of the reason, such as "queue_full"; see the man page dtss_reasons(7)
	About  string // context, such as the invalid field and the expected value; may be empty
	text   string

	index   uint64 // the position of the task that Submit refused
	subject uint64 // the task that has its key
	cell    bool   // Another cell has caused the error, and About is a sentence.
	outage  bool   // See classify.

	isComplete bool // About is the whole message, because the general text of the code would be untrue or redundant.
}

func (e *Error) Error() string {
	if e.About == "" {
		return e.text
	}
	if e.isComplete {
		return e.About
	}
	if !e.cell {
		return e.About + ": " + e.text
	}
	if e.Code == ErrUnknown.Code && e.Reason == "cell_unavailable" { // The other sentences describe the outcome.
		return e.About + "; " + e.text
	}
	return e.About
}

// Is reports whether target is an *Error with the same Code.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}

var all = map[int]*Error{}

func known(code int, reason, text string) *Error {
	all[code] = &Error{Code: code, Reason: reason, text: text}
	return all[code]
}

func fail(code int, format string, args ...interface{}) *Error {
	e := &Error{Code: code, About: fmt.Sprintf(format, args...), text: "unknown error"}
	if k := all[code]; k != nil {
		e.Reason, e.text = k.Reason, k.text
	}
	return e
}

// refuse is like fail, for a message that is complete without the general text of the code.
func refuse(code int, format string, args ...any) *Error {
	e := fail(code, format, args...)
	e.isComplete = true
	return e
}

// because replaces the general reason, unless the given one is empty.
func (e *Error) because(reason string) *Error {
	if reason != "" {
		e.Reason = reason
	}
	return e
}

// A TaskError reports that a task finished without succeeding.
type TaskError struct {
	Task uint64
	Outcome
	Name  string
	Cause *TaskError // for a skipped task, the dependency that did not succeed
}

func (e *TaskError) Error() string {
	c := e.Cause
	if c == nil {
		return fmt.Sprintf("task %d: %s", e.Task, e.summary())
	}
	if c.State == 0 { // The dependency has been removed.
		return fmt.Sprintf("task %d: %s: its dependency task %d did not succeed", e.Task, e.State, c.Task)
	}
	return fmt.Sprintf("task %d: %s: its dependency task %d (%s) %s", e.Task, e.State, c.Task, c.Name, c.summary())
}

// summary returns the state, the reason and the detail, such as "failed: timed out".
func (e *TaskError) summary() string {
	parts, reason := []string{e.State.String()}, wording(e.ReasonCode)
	if reason == "" || e.ReasonCode == "exit" || e.ReasonCode == "cancel" {
		reason = e.Reason
	}
	for _, part := range []string{reason, e.Detail} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ": ")
}
