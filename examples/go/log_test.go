// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"
)

// discardLog silences the program's log during a test that is not parallel.
func discardLog(t *testing.T) {
	before := log.Writer()
	log.SetOutput(io.Discard)
	t.Cleanup(func() { log.SetOutput(before) })
}

// finalLog waits for a task, and returns its log.
func finalLog(ctx context.Context, t *testing.T, j *Jobs, id uint64) string {
	t.Helper()
	_, err := j.Wait(ctx, id)
	must(t, err)
	text, err := j.Output(ctx, id, Stderr)
	must(t, err)
	return string(text)
}

// expectOwnLines runs 64 jobs at once, each of which writes from two goroutines. write must produce the line prefix+text.
func expectOwnLines(t *testing.T, prefix string, write func(ctx context.Context, text string)) {
	const jobs, lines = 64, 20
	ctx, j := working(t, Options{}, nil)
	var started sync.WaitGroup
	started.Add(jobs)
	go j.Work(ctx, jobs, func(ctx context.Context, a *Attempt) ([]byte, error) {
		started.Done()
		started.Wait()
		forEachIndex(2, func(int) {
			for i := 0; i < lines/2; i++ {
				write(ctx, fmt.Sprint("job ", a.Task))
			}
		})
		return []byte("1"), nil
	})
	ids, err := j.Submit(ctx, make([]Task, jobs)...)
	must(t, err)
	for _, id := range ids {
		if got := finalLog(ctx, t, j, id); got != strings.Repeat(fmt.Sprint(prefix, "job ", id, "\n"), lines) {
			t.Errorf("task %d has the log %q", id, got)
		}
	}
}

func TestLogKeepsConcurrentJobsApart(t *testing.T) {
	discardLog(t)
	expectOwnLines(t, "", func(ctx context.Context, text string) { Log(ctx, text) })
}

func TestLogAlsoReachesTheProgramsLog(t *testing.T) {
	for noLogs, want := range map[bool]string{false: "page 1\npage 2\n", true: ""} {
		own := logOf(func() {
			Log(context.Background(), "outside")
			ctx, j := working(t, Options{NoLogs: noLogs}, func(ctx context.Context, a *Attempt) ([]byte, error) {
				Log(ctx, "page", 1)
				Logf(ctx, "page %d", 2)
				return nil, Emit(ctx, 7)
			})
			id := submit(ctx, t, j, Task{})
			if got, values := finalLog(ctx, t, j, id), streamed(ctx, t, j, id, ""); got != want || values != "7" {
				t.Errorf("with NoLogs=%v, the log is %q and the values are %q", noLogs, got, values)
			}
		})
		for _, line := range []string{"outside\n", "task 1: page 1\n", "task 1: page 2\n"} {
			if !strings.Contains(own, line) {
				t.Errorf("the program's log lacks %q: %q", line, own)
			}
		}
	}
}

func TestLogIsReadableWhileTheJobRuns(t *testing.T) {
	t.Parallel()
	isRead := make(chan struct{})
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		Log(ctx, "first")
		<-isRead
		Log(ctx, "second")
		return nil, nil
	})
	id := submit(ctx, t, j, Task{})
	eventually(ctx, t, "the first line is stored", func() bool {
		text, _ := j.Output(ctx, id, Stderr)
		return string(text) == "first\n"
	})
	close(isRead)
	if got := finalLog(ctx, t, j, id); got != "first\nsecond\n" {
		t.Errorf("the log is %q", got)
	}
}

func TestLogIsLimitedAndPrecedesThePanic(t *testing.T) {
	discardLog(t)
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		Log(ctx, "a\x00\xff")
		for i := 0; i < 3; i++ {
			Log(ctx, strings.Repeat("€", 200000))
		}
		panic("broken")
	})
	got := finalLog(ctx, t, j, submit(ctx, t, j, Task{}))
	lines, trace, _ := strings.Cut(got, logNotice)
	if !strings.HasPrefix(lines, "a\\x00\uFFFD\n€") || !strings.HasSuffix(lines, "€\n") || !utf8.ValidString(lines) {
		t.Errorf("the lines are %.40q", lines)
	}
	if len(lines) > logMax || len(lines) < logMax-utf8.UTFMax || !strings.HasPrefix(trace, "panic: broken\n") {
		t.Errorf("%d bytes are followed by %.40q", len(lines), trace)
	}
}

func TestLogMasksTheTokens(t *testing.T) {
	discardLog(t)
	_, address := startServer(t, "")
	ctx, _ := join(t, "dtss://"+address)
	admin := newToken(t, address, "", "admin")
	token := newToken(t, address, admin, "worker")
	go joinWithToken(ctx, t, "dtss://"+address, token).Work(ctx, 1, func(ctx context.Context, a *Attempt) ([]byte, error) {
		Logf(ctx, "Bearer %s, %s", token, a.link.token)
		panic(token)
	})
	j := joinWithToken(ctx, t, "dtss://"+address, newToken(t, address, admin, "submitter"))
	if got := finalLog(ctx, t, j, submit(ctx, t, j, Task{})); !strings.HasPrefix(got, "Bearer ***, ***\npanic: ***\n") {
		t.Errorf("the log is %.200q", got)
	}
}

func TestLogSurvivesMoreSnoozesThanATaskHasAttempts(t *testing.T) {
	const snoozes = 1100
	discardLog(t)
	var runs int32
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		run := atomic.AddInt32(&runs, 1)
		if Log(ctx, run); run <= snoozes {
			return nil, Snooze(0)
		}
		return nil, nil
	})
	id := submit(ctx, t, j, Task{})
	var want strings.Builder
	for run := 1; run <= snoozes+1; run++ {
		fmt.Fprintln(&want, run)
	}
	if got := finalLog(ctx, t, j, id); got != want.String() {
		t.Errorf("the log has %d lines: %.80q", strings.Count(got, "\n"), got)
	}
	if outcome, err := j.Get(ctx, id); outcome.State != Succeeded || outcome.Attempts > 2 {
		t.Errorf("%+v, %v", outcome, err)
	}
}

func TestLogLeavesATaskItsAttemptsDuringAnUpgrade(t *testing.T) {
	a := &Attempt{jobs: &Jobs{}, worker: &worker{}, Number: copiedLogsMax + 1, book: book{history: historyCopy}}
	if a.takesLogs() {
		t.Error("a task whose snoozes each keep an attempt still has a log")
	}
	if a.book.history = historyContinued; !a.takesLogs() {
		t.Error("a task with many attempts has no log")
	}
}

func TestLogCostsASilentJobNothing(t *testing.T) {
	a := &Attempt{}
	if count := testing.AllocsPerRun(10, func() { a.output.endReplay(); a.finishOutput(nil) }); count != 0 || a.stored {
		t.Errorf("%v allocations", count)
	}
}

func TestLogAndEmitEndWithTheHandler(t *testing.T) {
	t.Parallel()
	leaked := make(chan context.Context, 1)
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		leaked <- ctx
		return nil, nil
	})
	id := submit(ctx, t, j, Task{})
	until(ctx, t, j, id, finished)
	late := <-leaked
	Log(late, "late")
	if err := Emit(late, time.Second); !errors.Is(err, ErrState) || Current(late).output.log != nil {
		t.Errorf("got %v", err)
	}
}
