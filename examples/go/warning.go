// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"fmt"
	"log"
	"regexp"
	"strings"
	"sync"
	"time"
)

// A Warning reports that a request or a task has probably not done what you meant; see the man page dtss_warnings(7).
type Warning struct {
	Code    string // stable, such as "key_failed"
	Subject string // such as "submission" or "attempt"
	Message string // names the fix
	Count   int    // how many tasks of the request, or attempts of the task, have it
	Index   int    // for a submission, the position of the first task that has it
}

// namesHourOrDay matches cron expressions that depend on the time zone, as in lib/runtime/warning.c.
var namesHourOrDay = regexp.MustCompile(`(?i)^ *@(an|da|mid|mo|w|y|at +[0-9-]+[ T]+[0-9:]+ *$)|^[^@]* [^*? ][^ ]*( +[^ ]+){0,3} *$`)

// warningBits returns these codes as a set, without those that are unknown.
func warningBits(codes ...string) (bits uint64) {
	for _, code := range codes {
		for value, known := range warningCodes {
			if known == code {
				bits |= 1 << (value - warningFirst)
			}
		}
	}
	return bits
}

var warned sync.Map // Its keys name tasks and codes, never data, so the program's code bounds its size.

// warnOnce logs a text unless the process has already logged it.
func warnOnce(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if _, known := warned.LoadOrStore(text, true); !known {
		log.Print("dtss: warning: ", text)
	}
}

// allows reports whether a task's Allow has the code.
func allows(allow []string, code string) bool {
	for _, allowed := range allow {
		if allowed == code {
			return true
		}
	}
	return false
}

// Warn stores a warning with the attempt's outcome, for a handler that decodes its own payload. The code is one of
// dtss_warnings(7), such as "ignored_field" or "value_changed". The detail names the field, and is cut to 80 bytes.
//
// An attempt keeps the first detail of each code, and no code that its task allows. Like any warning, this one fails a strict
// task when the handler has returned, so return an error instead if the work must not happen.
//
// Warn returns ErrInvalid for an unknown code, ErrFull for a fifth code, and ErrState after the attempt has ended. On a nil
// Attempt, or on one that you have built yourself, it only checks the code.
func (a *Attempt) Warn(code, detail string) error {
	if warningBits(code) == 0 {
		return fail(ErrInvalid.Code, "Warn: %q is not the code of a warning", code)
	}
	if a == nil || allows(a.allow, code) {
		return nil
	}
	if a.offline != nil {
		a.offline.Warn(code)
	}
	if a.jobs == nil {
		return nil
	}
	a.jobs.mu.Lock()
	defer a.jobs.mu.Unlock()
	switch _, known := a.warnings[code]; {
	case a.state == ended:
		return fail(ErrState.Code, "Warn: the attempt of task %d has ended", a.Task)
	case known:
		return nil
	case len(a.warnings) == warningsMax:
		return fail(ErrFull.Code, "Warn: an attempt can have at most %d codes", warningsMax)
	}
	if detail = strings.ToValidUTF8(detail, "?"); len(detail) > warningArgumentMax {
		detail = strings.ToValidUTF8(detail[:warningArgumentMax], "")
	}
	a.warnings = clone(a.warnings)
	a.warnings[code] = detail
	return nil
}

func codesOf(bits uint64) (codes []string) {
	for value := uint32(warningFirst); bits != 0; value, bits = value+1, bits>>1 {
		if bits&1 != 0 && warningCodes[value] != "" {
			codes = append(codes, warningCodes[value])
		}
	}
	return codes
}

func decodeWarning(r *reader) Warning {
	w := Warning{Code: warningCodes[r.u32()], Subject: subjectNames[r.u32()]}
	r.u32() // attempt
	w.Index, w.Count, w.Message = int(r.u32()), int(r.u64()), r.text()
	return w
}

// reportWarnings passes on the warnings that follow the body of a response.
func (j *Jobs) reportWarnings(ctx context.Context, r *reader, own ...Warning) {
	_, warnings := decodeLinks(r, nil)
	for _, w := range append(warnings, own...) {
		if j.options.OnWarning != nil {
			j.options.OnWarning(ctx, w)
		} else if _, known := warned.LoadOrStore(w.Code, true); !known {
			warnOnce("%s", w.Message)
		}
	}
}

// zoneWarnings returns a warning if the schedule means other times in UTC than in the time zone of now.
func (s *Schedule) zoneWarnings(now time.Time) []Warning {
	const code = "schedule_utc"
	_, offset := now.Zone()
	_, later := now.AddDate(0, 6, 0).Zone()
	if s.Zone != "" || offset|later == 0 || warningBits(s.Task.Allow...)&warningBits(code) != 0 || !namesHourOrDay.MatchString(s.When) {
		return nil
	}
	return []Warning{{code, "submission", fmt.Sprintf(
		`schedule %s reads %q as UTC, not as local time; set Zone to your time zone, or to "UTC"`, s.Name, s.When), 1, 0}}
}
