// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// This file turns a handler's text into lines of its job's log.

const (
	logNotice = "[dtss: the output exceeds 1 MiB; the rest is only in the worker's output]\n"
	logMax    = logChunkMax - len(logNotice) // bytes of a run's log before the notice
	tokenMask = "***"

	// compat 0.9: Until a cluster is upgraded, each snooze with a log uses up one of a task's 1,000 attempts.
	copiedLogsMax = 100
)

// Log adds a line to the log of the handler's job, and also writes it to Attempt.Logger. It formats its arguments like
// fmt.Println. "dtss logs" and the web UI show the job's log, and Jobs.Output returns it as the stream Stderr.
//
// Log never waits for the scheduler. A run can log 1 MiB, and the worker's token is replaced by "***". A resumed Durable handler
// adds no lines while it replays its earlier runs. Outside a handler, or with Options.NoLogs, only the logger gets the line.
//
// With Go 1.21 or later, NewLogHandler does the same for the records of log/slog.
func Log(ctx context.Context, args ...any) { Current(ctx).logTwice(fmt.Sprintln(args...)) }

// Logf is like Log, but formats its arguments like fmt.Printf.
func Logf(ctx context.Context, format string, args ...any) {
	Current(ctx).logTwice(fmt.Sprintf(format, args...))
}

// logTwice writes to the job's log and to the program's. a may be nil.
func (a *Attempt) logTwice(text string) {
	const handlerDepth = 3
	if a.takesLogs() {
		a.logLine(text)
	}
	_ = a.Logger().Output(handlerDepth, text)
}

// takesLogs reports whether the attempt's job has a log. a may be nil.
func (a *Attempt) takesLogs() bool {
	if !a.hasOutput() || (a.jobs != nil && a.jobs.options.NoLogs) {
		return false
	}
	return a.book.history != historyCopy || a.Number <= copiedLogsMax
}

// logLine adds one record to the log of an attempt that takes logs.
func (a *Attempt) logLine(text string) {
	if errors.Is(a.halted(), ErrSuspended) { // The next run gets here too, for example in a deferred function.
		return
	}
	text = a.asLines(text)
	a.output.mu.Lock()
	defer a.output.mu.Unlock()
	if a.output.isReplaying || a.output.isClosed {
		return
	}
	log := a.open(&a.output.log, Stderr)
	if log.isFull {
		return
	}
	room := logMax - log.written
	if log.isFull = len(text) > room; log.isFull {
		text = cutLines(text, room) + logNotice
	}
	log.write(text)
}

// logFailure adds the text of the handler's failure after its lines, even if the log is off or full, or the run is replaying.
func (a *Attempt) logFailure(text string) {
	text = cutLines(a.asLines(text), logChunkMax)
	if a.offline != nil {
		a.offline.Log(text)
		return
	}
	a.output.mu.Lock()
	defer a.output.mu.Unlock()
	a.open(&a.output.log, Stderr)
	a.output.failure = text
}

// asLines returns the text as valid UTF-8 without NUL bytes and tokens, and with a final newline.
func (a *Attempt) asLines(text string) string {
	if a.jobs != nil {
		for _, token := range [...]string{a.jobs.options.Token, a.link.token} {
			if token != "" {
				text = strings.ReplaceAll(text, token, tokenMask)
			}
		}
	}
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", `\x00`)
	if !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	return text
}

// cutLines shortens lines to at most limit bytes. Unless the result is empty, it ends with a newline.
func cutLines(lines string, limit int) string {
	if len(lines) <= limit {
		return lines
	}
	if limit <= 1 {
		return ""
	}
	return strings.ToValidUTF8(lines[:limit-1], "") + "\n"
}
