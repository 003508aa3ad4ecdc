// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"log"
	"reflect"
	"sync/atomic"
)

// This file acts on the findings of value_encode.go and value_decode.go: in an attempt, in a reader, and at a submission.

// changedHeader names a field that the payload has lost at its submission, so that the worker can store the warning. No key
// compares headers.
const changedHeader = "dtss-changed"

// A finding is a part of a value that does not arrive intact.
type finding struct {
	kind  findingKind
	field string // the argument of the warning; unlike err, it never contains data, such as a map's key
	err   error

	action string       // "encoding" or "decoding"
	root   reflect.Type // of the whole value
}

// tolerate returns the first finding as an error if strict is set. Otherwise it logs one for each action and type.
func tolerate(found []finding, strict bool) error {
	for _, f := range found {
		if strict {
			return f.err
		}
		if f.kind.isSkipped() { // Func logs these once for each handler.
			continue
		}
		if _, known := warned.LoadOrStore([2]any{f.action, f.root}, true); !known {
			log.Printf("dtss: warning: %s %v: %v; Task.Strict makes this an error", f.action, f.root, f.err)
		}
	}
	return nil
}

// admit applies actionFor. If the attempt may use the value, admit adds the warnings and returns nil. An error that declines
// the attempt is ErrNoHandler.
func (a *Attempt) admit(found []finding) error {
	var warnings []finding
	for _, f := range found {
		switch actionFor(f.kind, a.strict, allows(a.allow, f.kind.code()), a.hasAlternative) {
		case actionFail:
			return f.err
		case actionDecline:
			if !a.strict {
				atomic.StoreInt32(&a.passedOn, 1)
				warnOnce("a task named %q waits for a worker with other code; to run such tasks at once, add %q to Task.Allow",
					a.Name, f.kind.code())
			}
			return noHandler{f.err}
		case actionRunAndWarn:
			warnings = append(warnings, f)
		}
	}
	for _, f := range warnings {
		_ = a.Warn(f.kind.code(), f.field) // It fails only for a goroutine that has outlived its handler.
	}
	return tolerate(found, false)
}

// decodeResult decodes a task's result for its reader. A change is an error if strict is set. If the reader is a handler,
// the change also concerns that handler's attempt.
func decodeResult(ctx context.Context, text []byte, into any, strict bool) error {
	found, err := decodePart(text, into)
	if err != nil || len(found) == 0 {
		return err
	}
	a := Current(ctx)
	if strict || a == nil || allows(a.allow, codeValueChanged) {
		return tolerate(found, strict)
	}
	found[0].kind = changedValue // A reader cannot decline.
	return a.admit(found[:1])
}

// checkPayload refuses a strict task whose payload has changed. Kind.Task cannot, if Options.Strict or a hook sets Strict
// later. An ordinary task keeps the header only if that cannot make the scheduler reject the task.
func (t *Task) checkPayload() error {
	field, allowed := t.Headers[changedHeader], allows(t.Allow, codeValueChanged)
	switch {
	case field == "":
	case t.Strict && !allowed:
		return fail(ErrInvalid.Code, `payload: JSON would change %s, but the task is strict; see "Values" in dtss_go(7)`, field)
	case allowed || len(t.Headers) > headersMax:
		t.Headers = clone(t.Headers)
		delete(t.Headers, changedHeader)
	}
	return nil
}

// warnOfChangedPayload turns the header into a warning. It hides the header, because a handler may copy its headers to
// other tasks. A strict task can have the header only as such a copy, made by a worker that does not hide it.
func (a *Attempt) warnOfChangedPayload() {
	if field := a.Headers[changedHeader]; field != "" {
		a.Headers = clone(a.Headers)
		if delete(a.Headers, changedHeader); !a.strict {
			_ = a.Warn(codeValueChanged, field)
		}
	}
}
