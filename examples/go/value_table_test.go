// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"dtss/internal/offline"
)

var findingNames = map[findingKind]string{renamedField: "unknown", changedValue: "changed", addedField: "added", skippedNull: "null"}

// vectors returns the columns of the lines in values.txt that start with the word.
func vectors(t *testing.T, word string, least int) (rows [][]string) {
	text, err := os.ReadFile("testdata/values.txt")
	must(t, err)
	for _, line := range strings.Split(string(text), "\n") {
		if row := strings.Fields(line); len(row) > 0 && row[0] == word {
			rows = append(rows, row[1:])
		}
	}
	if len(rows) < least {
		t.Fatalf("the file has only %d lines of %s", len(rows), word)
	}
	return rows
}

func TestTheDecisionsAgreeWithTheVectors(t *testing.T) {
	type value struct {
		Amount int
		Note   string `json:",omitempty"`
		Part   charge
	}
	examples := map[string]struct{ payload, code string }{
		"none":    {`{"amount":1}`, codeUnknownField},
		"unknown": {`{"cents":1}`, codeUnknownField},
		"added":   {`{"amount":1,"note":"","part":{},"dry_run":true}`, codeUnknownField},
		"changed": {`{"amount":null}`, codeValueChanged},
		"null":    {`{"part":null}`, codeValueChanged},
	}
	for _, row := range vectors(t, "decide", 40) {
		example, ran := examples[row[0]], false
		a := &Attempt{Payload: []byte(example.payload), strict: row[1] == "1", hasAlternative: row[3] == "1", jobs: &Jobs{}}
		if row[2] == "1" {
			a.allow = []string{example.code}
		}
		_, err := Func(func(context.Context, value) (int, error) { ran = true; return 0, nil })(context.Background(), a)
		got := strings.Join(names(a.warnings), ",")
		if errors.Is(err, ErrNoHandler) {
			got += "decline"
		} else if err != nil {
			got += "fail"
		} else if got == "" {
			got = "run"
		}
		if row[4] != "-" && (got != row[4] || ran != (err == nil)) {
			t.Errorf("%v, but Go has %s; the function ran: %v", row, got, ran)
		}
	}
}

func TestAWorkerThatPassesATaskOnLogsHowToAvoidTheWait(t *testing.T) {
	handler := Func(func(context.Context, struct{ Amount int }) (int, error) { return 0, nil })
	for _, strict := range []bool{false, true} {
		a := &Attempt{Payload: []byte(`{"cents":1}`), strict: strict, hasAlternative: true, jobs: &Jobs{}}
		logged := logOf(func() { _, _ = handler(context.Background(), a) })
		if strings.Contains(logged, `add "ignored_field" to Task.Allow`) == strict {
			t.Errorf("strict: %v, log: %s", strict, logged)
		}
	}
}

func TestTheFindingsAgreeWithTheVectors(t *testing.T) {
	type Order struct {
		Amount int    `json:"amount"`
		Note   string `json:"note,omitempty"`
	}
	type Basket struct {
		Name   string  `json:"name"`
		Orders []Order `json:"orders"`
		Pair   [2]int  `json:"pair"`
	}
	for _, row := range vectors(t, "payload", 15) {
		got := "none"
		found, err := decode([]byte(strings.Join(row[3:], " ")), map[string]any{"Order": &Order{}, "Basket": &Basket{}}[row[0]])
		if err != nil {
			got = "invalid"
		} else if len(found) > 0 {
			got = findingNames[found[0].kind]
		}
		if got != row[1] {
			t.Errorf("%v, but Go has %s", row, got)
		}
	}
}

// expectStored waits for a task, and checks its state and its warnings. Each of those is a code and a part of the message.
func expectStored(ctx context.Context, t *testing.T, j *Jobs, id uint64, state State, warnings ...string) Info {
	t.Helper()
	_, err := j.Wait(ctx, id)
	must(t, err)
	info, err := j.Info(ctx, id)
	must(t, err)
	if info.State != state || len(info.Warnings) != len(warnings) {
		t.Errorf("expected %v with %q, not %v (%s) with %+v", state, warnings, info.State, info.Detail, info.Warnings)
		return info
	}
	for i, w := range info.Warnings {
		code, field, _ := strings.Cut(warnings[i], " ")
		if w.Code != code || !strings.Contains(w.Message, field) || strings.Contains(w.Message, "secret") {
			t.Errorf("expected %q, not %+v", warnings[i], w)
		}
	}
	return info
}

// memo changes in JSON if it is cutMemo.
type memo struct{ Texts map[string]string }

var cutMemo = memo{map[string]string{"secret": "\xff"}}

type oldCharge struct{ Cents int }

func TestAnOrdinaryTaskStoresAWarningWhereverAValueChanges(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	source := func(text string) uint64 { return submit(ctx, t, j, Task{Name: "raw", Payload: []byte(text)}) }
	go j.Work(ctx, 4, Names{
		"raw":    func(_ context.Context, a *Attempt) ([]byte, error) { return a.Payload, nil },
		"charge": Func(identity[charge]),
		"map":    Func(identity[struct{ Sums map[string]int }]),
		"input":  Func(identity[Job[charge]]),
		"result": Func(func(context.Context, any) (memo, error) { return cutMemo, nil }),
		"reader": Func(func(ctx context.Context, id uint64) (charge, error) { return Job[charge]{ID: id}.Result(ctx, j) }),
		"write": func(ctx context.Context, _ *Attempt) ([]byte, error) {
			_, err := Step(ctx, "s", func() (memo, error) { return cutMemo, nil })
			return nil, err
		},
		"resume": func(ctx context.Context, a *Attempt) ([]byte, error) {
			if a.Number == 1 {
				Step(ctx, "s", func() (json.RawMessage, error) { return a.Payload, nil })
				return nil, Snooze(0)
			}
			_, err := Step(ctx, "s", func() (charge, error) { return charge{}, nil })
			return nil, err
		},
	}.Handle)
	const renamed, added, null = `{"cents":500}`, `{"amount":1,"dry_run":true}`, `{"amount":null}`
	for _, c := range []struct {
		name    string
		in      any
		warning string
	}{
		{"charge", charge{1}, ""},
		{"charge", json.RawMessage(renamed), "ignored_field cents"},
		{"charge", json.RawMessage(added), "ignored_field dry_run"},
		{"charge", json.RawMessage(null), "value_changed amount"},
		{"map", json.RawMessage(`{"sums":{"secret":null}}`), "value_changed sums"},
		{"raw", cutMemo, "value_changed Texts"},
		{"result", nil, "value_changed Texts"},
		{"write", nil, "value_changed Texts"},
		{"input", Job[any]{ID: source(renamed)}, "ignored_field cents"},
		{"input", Job[any]{ID: source(null)}, "value_changed amount"},
		{"input", Job[any]{ID: source(added)}, ""},
		{"reader", source(renamed), "value_changed cents"},
		{"reader", source(null), "value_changed amount"},
		{"reader", source(added), ""},
		{"resume", json.RawMessage(renamed), "ignored_field cents"},
		{"resume", json.RawMessage(null), "value_changed amount"},
		{"resume", json.RawMessage(added), ""},
	} {
		t.Run(c.name+" "+c.warning, func(t *testing.T) {
			task, err := Define(Task{Name: c.name}, identity[any]).Task(c.in)
			must(t, err)
			if c.warning == "" {
				expectStored(ctx, t, j, submit(ctx, t, j, task), Succeeded)
				task.Strict = true
				expectStored(ctx, t, j, submit(ctx, t, j, task), Succeeded)
				return
			}
			expectStored(ctx, t, j, submit(ctx, t, j, task), Succeeded, c.warning)
			task.Allow = strings.Fields(c.warning)[:1]
			expectStored(ctx, t, j, submit(ctx, t, j, task), Succeeded)

			task.Strict, task.Allow = true, nil
			ids, err := j.Submit(ctx, task)
			if c.name == "raw" {
				mentions(t, err, "JSON would change Texts")
			} else if must(t, err); strings.HasPrefix(c.warning, codeValueChanged) {
				expectStored(ctx, t, j, ids[0], Failed)
			} else {
				until(ctx, t, j, ids[0], func(i Info) bool { return i.Attempts > 2 && i.State < Succeeded && len(i.Warnings) == 0 })
				must(t, j.Cancel(ctx, ids[0]))
			}
		})
	}
}

// deploy starts a worker with each handler, and returns when the scheduler knows both.
func deploy(t *testing.T, handlers ...Handler) (ctx context.Context, j *Jobs) {
	path := newStore(t)
	for i, handle := range handlers {
		ctx, j = join(t, path)
		j.options.Tags = []string{fmt.Sprint("worker", i)}
		ping := func(context.Context, *Attempt) ([]byte, error) { return nil, nil }
		go j.Work(ctx, 4, Names{"ping": ping, "charge": handle}.Handle)
		_, err := j.Result(ctx, submit(ctx, t, j, Task{Name: "ping", Tags: j.options.Tags}))
		must(t, err)
	}
	return ctx, j
}

func TestARenamedFieldGoesToTheWorkerThatKnowsIt(t *testing.T) {
	old := Func(func(_ context.Context, in oldCharge) (int, error) { return in.Cents, nil })
	hidden := func(ctx context.Context, a *Attempt) ([]byte, error) { // This worked while the task was never declined.
		result, err := old(ctx, a)
		if err != nil {
			err = Fatal(errors.New(err.Error()))
		}
		return result, err
	}
	for _, old := range []Handler{old, hidden} {
		ctx, j := deploy(t, old, Func(func(_ context.Context, in charge) (int, error) { return in.Amount, nil }))
		task := Task{Name: "charge", Payload: []byte(`{"amount":500}`), PreferTags: []string{"worker0"}}
		id := submit(ctx, t, j, task)
		info := expectStored(ctx, t, j, id, Succeeded)
		if n, err := (Job[int]{ID: id}).Result(ctx, j); n != 500 || info.Attempts != 2 || info.Failures != 0 {
			t.Errorf("%d, %v, %+v", n, err, info)
		}

		task.Allow = []string{codeUnknownField}
		if info = expectStored(ctx, t, j, submit(ctx, t, j, task), Succeeded); info.Attempts != 1 {
			t.Errorf("%+v", info)
		}
	}
}

func TestARenamedFieldThatNoWorkerKnowsRunsWithAWarning(t *testing.T) {
	ctx, j := deploy(t, Func(identity[charge]), Func(identity[charge]))
	id := submit(ctx, t, j, Task{Name: "charge", Payload: []byte(`{"cents":500}`)})
	if info := expectStored(ctx, t, j, id, Succeeded, "ignored_field cents"); info.Attempts != 2 {
		t.Errorf("%+v", info)
	}
}

func TestOnlyATaskThatHasNotRunExpiresAtALaterAttempt(t *testing.T) {
	for first, state := range map[error]State{ErrNoHandler: Failed, errors.New("failed"): Succeeded} {
		first := first
		ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
			if a.Number == 1 {
				return nil, first
			}
			a.Headers = map[string]string{"dtss-expires": "2001-01-31T12:00:00Z"} // The time has passed since the first attempt.
			return withExpiry(func(context.Context, *Attempt) ([]byte, error) { return nil, nil })(ctx, a)
		})
		expectStored(ctx, t, j, submit(ctx, t, j, Task{Attempts: 2, Backoff: time.Millisecond}), state)
	}
}

func TestAChangedPayloadStillMatchesItsKey(t *testing.T) {
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) { return json.Marshal(len(a.Headers)) })
	kind := Define(Task{Key: "k"}, func(context.Context, memo) (int, error) { return 0, nil })
	task, err := kind.Task(cutMemo)
	must(t, err)
	if id := submit(ctx, t, j, Task{Key: "k", Payload: task.Payload}); submit(ctx, t, j, task) != id {
		t.Error("the header has changed the task")
	}

	for _, count := range []int{0, headersMax} {
		headers := map[string]string{}
		for len(headers) < count {
			headers[fmt.Sprint("h", len(headers))] = "x"
		}
		if n, err := Call[int](ctx, j, Task{Headers: headers}, cutMemo); n != count || err != nil || len(headers) != count {
			t.Errorf("the handler saw %d of %d headers: %v", n, count, err)
		}
	}
}

func TestAStrictClient(t *testing.T) {
	hook := func(_ context.Context, t *Task) error { t.Strict = true; return nil }
	for _, o := range []Options{{Strict: true}, {OnSubmit: []SubmitHook{hook}}} {
		ctx, j := working(t, o, func(_ context.Context, a *Attempt) ([]byte, error) { return a.Payload, nil })
		if info := expectStored(ctx, t, j, submit(ctx, t, j, Task{}), Succeeded); !info.Task.Strict {
			t.Error("the task is not strict")
		}
		_, err := Call[charge](ctx, j, Task{}, oldCharge{500})
		mentions(t, err, `unknown field "Cents"`)

		kind := Define(Task{Name: "memo"}, identity[memo])
		_, err = kind.Submit(ctx, j, cutMemo)
		mentions(t, err, "JSON would change Texts")
		_, err = kind.SubmitTx(ctx, j, nil, cutMemo)
		mentions(t, err, "JSON would change Texts")
		_, err = Python[memo, any](kind.task).Submit(ctx, j, cutMemo)
		mentions(t, err, "JSON would change Texts")

		var recorded Task
		_, err = kind.SubmitTx(context.WithValue(ctx, offline.RecorderKey{}, func(t Task) uint64 { recorded = t; return 1 }), j, nil, memo{})
		if must(t, err); !recorded.Strict {
			t.Error("the task of the transaction is not strict")
		}
	}
}

func TestAStrictClientSchedulesAndReadsStrictly(t *testing.T) {
	ran := make(chan bool, 100)
	ctx, ordinary := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) {
		if a.Name == "tick" {
			ran <- a.strict
		}
		return a.Payload, nil
	})
	j, err := Options{Strict: true}.Open(ctx, ordinary.path)
	must(t, err)
	defer j.Close()

	job := Job[charge]{ID: submit(ctx, t, ordinary, Task{Payload: []byte(`{"cents":500}`)})}
	_, err = job.Result(ctx, ordinary)
	must(t, err)
	_, err = job.Result(ctx, j)
	mentions(t, err, `unknown field "cents"`)

	task, err := Define(Task{Name: "memo"}, identity[memo]).Task(cutMemo)
	must(t, err)
	mentions(t, j.Schedule(ctx, Schedule{When: "@every 1s", Task: task}), "JSON would change Texts")
	must(t, j.Schedule(ctx, Schedule{When: "@every 1s", Task: Task{Name: "tick"}}))
	select {
	case strict := <-ran:
		if !strict {
			t.Error("the scheduled task is not strict")
		}
	case <-ctx.Done():
		t.Fatal(ctx.Err())
	}
}

func TestAHandlerStoresItsOwnWarning(t *testing.T) {
	attempts := make(chan *Attempt, 3)
	ctx, j := working(t, Options{}, func(_ context.Context, a *Attempt) ([]byte, error) {
		attempts <- a
		a.Warn(codeUnknownField, "dry_run;\xff"+strings.Repeat("é", 100))
		return []byte("done"), a.Warn(codeUnknownField, "secret")
	})
	expectStored(ctx, t, j, submit(ctx, t, j, Task{}), Succeeded, "ignored_field dry_run??é")
	expectStored(ctx, t, j, submit(ctx, t, j, Task{Strict: true}), Failed, "ignored_field dry_run")
	expectStored(ctx, t, j, submit(ctx, t, j, Task{Strict: true, Allow: []string{codeUnknownField}}), Succeeded)
	if err := (<-attempts).Warn(codeValueChanged, ""); !errors.Is(err, ErrState) {
		t.Error(err)
	}
	must(t, Current(ctx).Warn(codeValueChanged, ""))
	must(t, (&Attempt{}).Warn(codeValueChanged, ""))
	if err := Current(ctx).Warn("typo", ""); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}

func TestWarningsFitIntoTheDetail(t *testing.T) {
	a, long := &Attempt{jobs: &Jobs{}}, strings.Repeat("x", 300)
	must(t, a.Warn(codeValueChanged, "amount"))
	must(t, a.Warn(codeUnknownField, long))
	must(t, a.Warn("repeated_step", ""))
	a.message = "failed"
	if _, detail := a.pack(); detail != "warn=repeated_step; warn=ignored_field; warn=value_changed(amount); failed" {
		t.Error(detail)
	}
	must(t, a.Warn("left_files", ""))
	if err := a.Warn("killed_processes", ""); !errors.Is(err, ErrFull) {
		t.Error(err)
	}
}
