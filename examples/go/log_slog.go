// SPDX-License-Identifier: MIT

//go:build go1.21

package dtss

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"strings"
	"time"
)

// NewLogHandler returns a handler that passes each record to next, and adds it to the log of the job of the record's context.
//
//	slog.SetDefault(slog.New(dtss.NewLogHandler(slog.NewJSONHandler(os.Stderr, nil))))
//	slog.InfoContext(ctx, "resized", "width", 200) // The job's log gets: INFO resized width=200
//
// Only next decides which levels are enabled. If it is nil, it is the handler of slog.Default. Calls without a context, such as
// slog.Info, reach only next. The rules of Log apply to the job's log.
//
// The option ReplaceAttr of next does not affect the job's log. To hide a secret in both, give its type a method LogValue.
func NewLogHandler(next slog.Handler) slog.Handler {
	if next == nil {
		next = slog.Default().Handler()
	}
	h := &logHandler{next: next}
	if fmt.Sprintf("%T", next) == "*slog.defaultHandler" && !isLogRedirected() {
		h.standard = log.New(log.Writer(), log.Prefix(), log.Flags()&^(log.Lshortfile|log.Llongfile))
	}
	return h
}

type logHandler struct {
	next   slog.Handler
	groups []string
	attrs  string // those of WithAttrs, as text

	// The built-in handler of slog writes to package log, which slog.SetDefault redirects to the new handler. Wrapping it would
	// then deadlock, so this copy of the standard logger takes its place. It is nil for any other handler.
	standard *log.Logger
}

// loggedKey marks the context of a record that the job's log already has, in case next wraps another logHandler.
type loggedKey struct{}

// isLogRedirected reports whether slog.SetDefault has redirected package log.
func isLogRedirected() bool { return fmt.Sprintf("%T", log.Writer()) == "*slog.handlerWriter" }

func (h *logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

func (h *logHandler) Handle(ctx context.Context, r slog.Record) error {
	if a := Current(ctx); a.takesLogs() && ctx.Value(loggedKey{}) == nil {
		a.logLine(h.line(r))
		ctx = context.WithValue(ctx, loggedKey{}, true)
	}
	if h.standard != nil && isLogRedirected() {
		return h.standard.Output(0, h.line(r))
	}
	return h.next.Handle(ctx, r)
}

func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	var r slog.Record
	r.AddAttrs(attrs...)
	derived := *h
	derived.attrs += h.formatAttrs(r)
	derived.next = h.next.WithAttrs(attrs)
	return &derived
}

func (h *logHandler) WithGroup(name string) slog.Handler {
	if name == "" {
		return h
	}
	derived := *h
	derived.groups = append(append([]string{}, h.groups...), name)
	derived.next = h.next.WithGroup(name)
	return &derived
}

// line formats a record like the built-in handler of slog.
func (h *logHandler) line(r slog.Record) string {
	return r.Level.String() + " " + r.Message + h.attrs + h.formatAttrs(r)
}

// formatAttrs returns the attributes of a record as slog.TextHandler writes them, with a space before each.
func (h *logHandler) formatAttrs(r slog.Record) string {
	const emptyRecord = `level=INFO msg=""`
	if r.NumAttrs() == 0 {
		return ""
	}
	var text strings.Builder
	var formatter slog.Handler = slog.NewTextHandler(&text, nil)
	for _, name := range h.groups {
		formatter = formatter.WithGroup(name)
	}
	r.Time, r.Level, r.Message = time.Time{}, slog.LevelInfo, ""
	_ = formatter.Handle(context.Background(), r) // A strings.Builder never fails.
	return strings.TrimSuffix(strings.TrimPrefix(text.String(), emptyRecord), "\n")
}
