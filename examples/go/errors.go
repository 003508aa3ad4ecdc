// SPDX-License-Identifier: MIT

package dtss

import "fmt"

// An Error is why something was refused. errors.Is(err, dtss.ErrConflict) holds for each that has its number, whatever it
// is about.
type Error struct {
	Code  int    // as in man page dtss_errname(3)
	About string // what was wrong, and what is expected; "": nothing to say
	text  string
}

func (e *Error) Error() string {
	if e.About == "" {
		return e.text
	}
	return e.About + ": " + e.text
}

// Is compares their numbers.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}

var all = map[int]*Error{}

func known(code int, text string) *Error {
	all[code] = &Error{Code: code, text: text}
	return all[code]
}

func fail(code int, format string, args ...interface{}) *Error {
	e := &Error{Code: code, About: fmt.Sprintf(format, args...), text: "unknown error"}
	if k := all[code]; k != nil {
		e.text = k.text
	}
	return e
}

// A TaskError says that a task did not succeed.
type TaskError struct {
	Task uint64
	Outcome
}

func (e *TaskError) Error() string {
	if e.Detail == "" {
		return fmt.Sprintf("task %d: %s", e.Task, e.State)
	}
	return fmt.Sprintf("task %d: %s: %s", e.Task, e.State, e.Detail)
}
