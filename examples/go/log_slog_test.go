// SPDX-License-Identifier: MIT

//go:build go1.21

package dtss

import (
	"context"
	"io"
	"log"
	"log/slog"
	"strings"
	"testing"
)

// slogged returns the log of a job that calls f.
func slogged(t *testing.T, o Options, f func(ctx context.Context)) string {
	ctx, j := working(t, o, func(ctx context.Context, a *Attempt) ([]byte, error) {
		f(ctx)
		return nil, nil
	})
	return finalLog(ctx, t, j, submit(ctx, t, j, Task{}))
}

func TestSlogKeepsConcurrentJobsApart(t *testing.T) {
	logger := slog.New(NewLogHandler(slog.NewTextHandler(io.Discard, nil)))
	expectOwnLines(t, "INFO ", func(ctx context.Context, text string) { logger.InfoContext(ctx, text) })
}

type password string

func (password) LogValue() slog.Value { return slog.StringValue("hidden") }

func TestSlogKeepsTheLevelsAndAttributes(t *testing.T) {
	const line = `WARN two words app=shop user.id=7 user.name="A B" user.password=hidden` + "\n"
	for noLogs, want := range map[bool]string{false: line, true: ""} {
		var own strings.Builder
		next := slog.NewJSONHandler(&own, &slog.HandlerOptions{Level: slog.LevelWarn})
		logger := slog.New(NewLogHandler(NewLogHandler(next))).With("app", "shop").WithGroup("user").With("id", 7)
		got := slogged(t, Options{NoLogs: noLogs}, func(ctx context.Context) {
			logger.InfoContext(ctx, "too low")
			logger.WarnContext(ctx, "two words", "name", "A B", "password", password("secret"))
			logger.Warn("no context")
		})
		if got != want {
			t.Errorf("with NoLogs=%v, the job's log is %q", noLogs, got)
		}
		hasRecord := strings.Contains(own.String(), `"app":"shop","user":{"id":7,"name":"A B","password":"hidden"}`)
		if !hasRecord || strings.Count(own.String(), "\n") != 2 {
			t.Errorf("the wrapped handler wrote %s", &own)
		}
	}
}

func TestSlogCanWrapAndReplaceTheDefaultHandler(t *testing.T) {
	defer log.SetFlags(log.Flags())
	defer slog.SetDefault(slog.Default())
	log.SetFlags(0)
	var got string
	own := logOf(func() {
		slog.SetDefault(slog.New(NewLogHandler(nil)))
		got = slogged(t, Options{}, func(ctx context.Context) {
			slog.DebugContext(ctx, "too low")
			slog.InfoContext(ctx, "resized", "width", 200)
			Log(ctx, "plain")
		})
	})
	if got != "INFO resized width=200\nplain\n" || own != "INFO resized width=200\nINFO task 1: plain\n" {
		t.Errorf("the job's log is %q, and the program's %q", got, own)
	}
}
