// SPDX-License-Identifier: MIT

package dtss_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
	_ "time/tzdata"

	"dtss"
	"dtss/dtsstest"
)

// serve returns a connection whose worker runs handle.
func serve(t *testing.T, handle dtss.Handler) (context.Context, *dtss.Jobs) {
	jobs, done := open(dtss.Options{})
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	t.Cleanup(done)
	t.Cleanup(cancel)
	go jobs.Work(ctx, 1, handle)
	return ctx, jobs
}

func expectError(t *testing.T, place string, err error, text string) {
	if t.Helper(); err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("%s: expected an error with %q, not %v", place, text, err)
	}
}

func echo[T any](_ context.Context, in T) (T, error) { return in, nil }

func noonIn(zone string) time.Time {
	location, err := time.LoadLocation(zone)
	if err != nil {
		panic(err)
	}
	return time.Date(2026, 3, 28, 12, 0, 0, 0, location)
}

type money struct {
	Currency string
	cents    int
}

type secret string

func (secret) MarshalJSON() ([]byte, error) { return []byte(`"***"`), nil }

// message has the layout of a type that protoc-gen-go generates.
type message struct {
	state         struct{ info *int }
	sizeCache     int32
	unknownFields []byte
	Cents         int64 `json:"cents,omitempty"`
}

func (*message) ProtoReflect() {}

// refused checks that a value is refused as an argument, and fails its task at once as the result of a step.
func refused[T any](t *testing.T, value T, text string) {
	t.Helper()
	for _, allow := range [][]string{nil, {"value_changed"}} {
		recording, recorder := dtsstest.Record(ctx)
		_, err := dtss.Define(dtss.Task{Name: "echo", Allow: allow}, echo[T]).Submit(recording, nil, value)
		if expectError(t, "argument", err, text); !errors.Is(err, dtss.ErrInvalid) || len(recorder.Tasks()) != 0 {
			t.Errorf("%s: submitted %d tasks", text, len(recorder.Tasks()))
		}
		job := dtsstest.New(func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
			_, err := dtss.Step(ctx, "s", func() (T, error) { return value, nil })
			return nil, err
		}, dtss.Task{Attempts: 2, Allow: allow})
		if expectError(t, "step", job.Run(ctx).Err, text); len(job.Results) != 1 {
			t.Errorf("%s: the step ran %d times", text, len(job.Results))
		}
	}
}

func TestAValueThatWouldChangeIsRefused(t *testing.T) {
	type stamped struct {
		*time.Time
		Note string
	}
	type instant struct{ time.Time }
	type shadowed struct {
		money
		Currency string
	}
	type wrapped struct {
		message
		cents int
	}
	type box struct{ Value any }
	refused(t, money{"EUR", 500}, `money.cents would be lost, because it is not exported; export it, or tag it json:"-"`)
	refused(t, map[string][]*money{"a": {nil, {cents: 1}}}, `value["a"][1].cents would be lost`)
	refused(t, shadowed{money{Currency: "EUR"}, "USD"}, "shadowed.Currency would be lost")
	refused(t, &wrapped{cents: 1}, "wrapped.cents would be lost")
	refused(t, struct{ N big.Int }{*big.NewInt(5)}, ".N.abs would be lost")
	refused(t, stamped{&time.Time{}, "x"}, "stamped.Note would be lost")
	refused(t, []string{"", "\xff"}, "[1] is not valid UTF-8")
	refused(t, map[string]int{"\xff": 1}, `["\xff"] is not valid UTF-8`)
	refused(t, dtss.Job[string]{Value: "\xff"}, "is not valid UTF-8")
	refused(t, map[time.Time]int{noonIn("Europe/Berlin"): 1}, "would lose its time zone in a map's key")
	refused(t, []instant{{noonIn("Australia/Sydney")}}, "[0] would lose its time zone")
	refused(t, time.Unix(0, 0).In(time.FixedZone("", 3208)), "seconds in its offset")
	refused(t, struct{ Token secret }{"hunter2"}, ".Token would change")
	refused(t, struct{ Cause error }{io.EOF}, ".Cause has the interface type error")
	refused(t, math.NaN(), "NaN")
	for _, value := range []any{money{Currency: "EUR"}, &time.Time{}, time.Second, []byte("a"), map[int]int{1: 1}} {
		refused(t, box{[]any{value}}, fmt.Sprintf("box.Value[0] has the type %v,", reflect.Indirect(reflect.ValueOf(value)).Type()))
	}
	refused(t, box{float64(1 << 60)}, "box.Value is a large float")
	refused(t, dtss.Job[any]{Value: time.Second}, "has the type time.Duration")

	recording, _ := dtsstest.Record(ctx)
	_, err := dtss.Call[any](recording, nil, dtss.Task{}, box{time.Second})
	expectError(t, "Call", err, "box.Value has the type")
	_, err = dtss.Python[map[string]any, any](dtss.Task{Name: "f"}).Task(map[string]any{"price": money{"EUR", 500}})
	expectError(t, "Python", err, `["price"].cents would be lost`)
}

func TestAResultThatWouldChangeFailsOnlyItsReaders(t *testing.T) {
	pay := dtss.Define(dtss.Task{Name: "pay"}, func(context.Context, int) (money, error) { return money{"EUR", 500}, nil })
	ctx, jobs := serve(t, dtss.Handlers(pay, dtss.Define(dtss.Task{Name: "input"}, echo[[]any])))
	job, err := pay.Submit(ctx, jobs, 0)
	if err != nil {
		t.Fatal(err)
	}
	const problem = "money.cents would be lost"
	_, err = job.Result(ctx, jobs)
	expectError(t, "reader", err, problem)
	_, err = dtss.Call[any](ctx, jobs, dtss.Task{Name: "input"}, []any{job})
	expectError(t, "input", err, problem)
	_, err = dtsstest.Call(ctx, pay, 0)
	expectError(t, "dtsstest", err, problem)
	if stored, err := jobs.Result(ctx, job.ID); err != nil || !strings.Contains(string(stored), `{"Currency":"EUR"}`) {
		t.Errorf("the task has left %q: %v", stored, err)
	}
}

// A filter has only a decoder, which restores its interface and its unexported field.
type filter struct {
	Pattern  fmt.Stringer
	compiled *regexp.Regexp
}

type pattern string

func (p pattern) String() string { return string(p) }

func (f *filter) UnmarshalJSON(text []byte) error {
	var plain struct{ Pattern pattern }
	err := json.Unmarshal(text, &plain)
	*f = filter{plain.Pattern, regexp.MustCompile(string(plain.Pattern))}
	return err
}

// A line has only an encoder, which adds a member.
type line struct{ Price, Count int }

func (l line) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"Price": l.Price, "Count": l.Count, "Total": l.Price * l.Count})
}

// arrives checks what a value becomes as an argument, a stored step and a result.
func arrives[T any](t *testing.T, value, expected T) {
	t.Helper()
	got, err := dtsstest.Call(ctx, dtss.Define(dtss.Task{Name: "echo"}, echo[T]), value)
	if err != nil || !reflect.DeepEqual(got, expected) {
		t.Errorf("%+v arrives as %+v: %v", value, got, err)
	}
	job := dtsstest.New(func(ctx context.Context, _ *dtss.Attempt) (_ []byte, err error) {
		got, err = dtss.Step(ctx, "s", func() (T, error) { return value, nil })
		return nil, err
	}, dtss.Task{})
	job.CrashAfter("s")
	if err := job.Run(ctx).Err; err != nil || !reflect.DeepEqual(got, expected) {
		t.Errorf("the step %+v resumes as %+v: %v", value, got, err)
	}
}

func TestCorrectValuesAreAccepted(t *testing.T) {
	type guarded struct {
		mu     sync.Mutex
		cache  int `json:"-"`
		unused int
		N      int
	}
	locked := &guarded{cache: 1, N: 2}
	locked.mu.Lock()
	arrives(t, locked, &guarded{N: 2})
	arrives(t, &message{struct{ info *int }{new(int)}, 3, []byte{}, 500}, &message{Cents: 500})
	arrives(t, big.NewInt(-5), big.NewInt(-5))
	arrives(t, line{2, 3}, line{2, 3})
	digits := filter{pattern("[0-9]+"), regexp.MustCompile("[0-9]+")}
	arrives(t, digits, digits)
	arrives(t, []float32{1 << 30, 1e20, 0.1}, []float32{1 << 30, 1e20, 0.1})
	arrives(t, map[string]any{"n": 2, "id": int64(1<<53 + 1), "names": []string{"a"}, "raw": json.RawMessage(`{}`)},
		map[string]any{"n": 2.0, "id": int64(1<<53 + 1), "names": []any{"a"}, "raw": map[string]any{}})

	for _, at := range []time.Time{time.Now(), noonIn("UTC"), noonIn("Asia/Tokyo"), time.Now().In(time.FixedZone("CET", 3600))} {
		got, err := dtsstest.Call(ctx, dtss.Define(dtss.Task{Name: "echo"}, echo[time.Time]), at)
		if err != nil || !got.AddDate(0, 6, 0).Equal(at.AddDate(0, 6, 0)) {
			t.Errorf("%v arrives as %v: %v", at, got, err)
		}
	}
	_, err := dtss.Python[map[string]any, any](dtss.Task{Name: "f"}).Task(map[string]any{"at": time.Now(), "line": line{}})
	if err != nil {
		t.Error(err)
	}
}

type invoice struct {
	Amount int
	Note   string
	Rate   float64
	Pair   [2]int
	Data   []byte
}

func TestDataThatATypeCannotHoldIsAnErrorEverywhere(t *testing.T) {
	const allFields = `"Amount":1,"Note":"","Rate":0,"Pair":[1,2],"Data":null`
	ctx, jobs := serve(t, dtss.Names{
		"raw":   func(_ context.Context, a *dtss.Attempt) ([]byte, error) { return a.Payload, nil },
		"echo":  dtss.Func(echo[invoice]),
		"text":  dtss.Func(echo[[]dtss.Job[string]]),
		"input": dtss.Func(echo[[]dtss.Job[invoice]]),
	}.Handle)
	for text, problem := range map[string]string{
		`{"Amount":null}`:           "Amount is null",
		`{"Note":null}`:             "Note is null",
		`{"Rate":9007199254740993}`: "Rate is the integer 9007199254740993",
		`{"Pair":[1,2,3]}`:          "Pair has 3 elements",
		`{"Pair":[1]}`:              "Pair has 1 elements",
		`{"Amount":1,"amount":2}`:   "several members for the field Amount",
		"{\"Note\":\"caf\xc3\"}":    "Note is not valid Unicode",
		`{"Note":"\udc80"}`:         "Note is not valid Unicode",
		`{"Data":"\u0059WJj"}`:      "Data is text",
	} {
		_, err := dtss.Call[any](ctx, jobs, dtss.Task{Name: "echo"}, json.RawMessage(text))
		expectError(t, "argument", err, problem)
		ids, err := jobs.Submit(ctx, dtss.Task{Name: "raw", Payload: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		source := dtss.Job[invoice]{ID: ids[0]}
		_, err = source.Result(ctx, jobs)
		expectError(t, "result", err, problem)
		_, err = dtss.Call[any](ctx, jobs, dtss.Task{Name: "input"}, []any{source})
		expectError(t, "input", err, problem)
		expectError(t, "step", resumed(text), problem)
	}

	binary, err := jobs.Submit(ctx, dtss.Task{Name: "raw", Payload: []byte{0xff}}, dtss.Task{Name: "raw", Payload: []byte("abcd")})
	if err != nil {
		t.Fatal(err)
	}
	_, err = dtss.Call[any](ctx, jobs, dtss.Task{Name: "text"}, []any{dtss.Job[string]{ID: binary[0]}})
	expectError(t, "binary input", err, "value[0] is not valid Unicode")
	_, err = dtss.Call[any](ctx, jobs, dtss.Task{Name: "echo"}, map[string]any{"Data": dtss.Job[any]{ID: binary[1]}})
	expectError(t, "input that looks like Base64", err, "Data is text")
	_, err = dtss.Call[int](ctx, jobs, dtss.Task{Name: "raw"}, nil)
	expectError(t, "null result", err, "int is null")
	_, err = dtss.Call[struct{ Amount string }](ctx, jobs, dtss.Task{Name: "raw"}, map[string]float64{"Amount": 4.2})
	if expectError(t, "number", err, "Amount of type string"); strings.Contains(fmt.Sprint(err), "corrupt") {
		t.Error(err)
	}
	_, err = dtss.Call[invoice](ctx, jobs, dtss.Task{Name: "raw"}, map[string]int{"Cents": 5})
	expectError(t, "renamed field", err, `unknown field "Cents", and lacks the field "Amount"`)
	wider := `{"Extra":true,` + allFields + `}`
	if got, err := dtss.Call[invoice](ctx, jobs, dtss.Task{Name: "raw"}, json.RawMessage(wider)); got.Amount != 1 || err != nil {
		t.Errorf("a reader of some fields got %+v: %v", got, err)
	}
	if err := resumed(wider); !errors.Is(err, dtss.ErrNoHandler) {
		t.Errorf("a step with an unknown field: %v", err)
	}
}

func TestATimeKeepsTheZoneThatPythonNames(t *testing.T) {
	type booking struct {
		At    []time.Time
		Input dtss.Job[*time.Time]
		Text  string
		Any   any
	}
	const zoned = "2026-03-28T12:00:00+01:00[Europe/Berlin]"
	read := func(payload string) (got booking, err error) {
		handle := dtss.Func(func(_ context.Context, in booking) (any, error) { got = in; return nil, nil })
		_, err = handle(ctx, &dtss.Attempt{Payload: []byte(strings.ReplaceAll(payload, "?", `"`+zoned+`"`))})
		return got, err
	}
	for _, payload := range []string{`{"At":[?,?],"Input":?,"Text":?,"Any":?}`, `{"Input":?,"Text":?,"Any":?}`} {
		got, err := read(payload)
		if err != nil || got.Text != zoned || got.Any != zoned {
			t.Fatalf("%+v, %v", got, err)
		}
		for _, at := range append(got.At, *got.Input.Value) {
			if next := at.AddDate(0, 0, 1); !next.Equal(noonIn("Europe/Berlin").Add(23 * time.Hour)) {
				t.Errorf("the day after %v is %v", at, next)
			}
		}
	}
	_, err := read(`{"At":[?],"Any":{?:1}}`)
	expectError(t, "key", err, "a map's key")
	_, err = read(`{"At":["2026-03-28T12:00:00+01:00[Moon/Tycho]"]}`)
	expectError(t, "unknown zone", err, "booking.At[0] is in the time zone Moon/Tycho")
}

func TestAnArgumentKeepsTheZoneInItsHeader(t *testing.T) {
	type booking struct {
		Text  []any
		Times []time.Time
	}
	ctx, jobs := serve(t, dtss.Names{
		"raw": func(_ context.Context, a *dtss.Attempt) ([]byte, error) { return a.Payload, nil },
		"book": dtss.Func(func(_ context.Context, in booking) (string, error) {
			return fmt.Sprint(in.Text, in.Times[0].Location(), in.Times[1].Location()), nil
		}),
	}.Handle)
	const noon, night = "2026-03-28T12:00:00+01:00", "2026-03-28T23:00:00+01:00"
	ids, err := jobs.Submit(ctx, dtss.Task{Name: "raw", Payload: []byte(`"` + night + `"`)})
	if err != nil {
		t.Fatal(err)
	}
	book := func(runs string, times ...string) (string, error) {
		task := dtss.Task{Name: "book", Headers: map[string]string{"dtss-zones": `{"Text":[["Europe/Berlin",1]],"Times":` + runs + `}`}}
		return dtss.Call[string](ctx, jobs, task, map[string]any{"Text": []any{dtss.Job[any]{ID: ids[0]}, noon}, "Times": times})
	}
	const runs = `[["Europe/Berlin",1],["Europe/Paris",1]]`
	if got, err := book(runs, noon, night); got != "["+night+" "+noon+"] Europe/Berlin Europe/Paris" {
		t.Error(got, err)
	}
	if got, err := book(runs, noon, noon); !strings.HasSuffix(got, "Europe/Berlin Europe/Paris") {
		t.Error(got, err)
	}
	_, err = book(`[["Europe/Berlin",1e18]]`, noon, night)
	expectError(t, "edited", err, "have been edited")
}

func TestATimeKeepsItsNamedZone(t *testing.T) {
	type meeting struct {
		Times  []time.Time `json:"times"`
		ByRoom map[int]*time.Time
		Input  dtss.Job[time.Time]
		Text   string
	}
	berlin, london := noonIn("Europe/Berlin"), noonIn("Europe/London")
	times := []time.Time{berlin, berlin.In(noonIn("Europe/Paris").Location()), berlin.UTC(), noonIn("Asia/Tokyo"), berlin.Local()}
	sent := meeting{times, map[int]*time.Time{7: &london}, dtss.Job[time.Time]{Value: berlin}, berlin.Format(time.RFC3339)}
	describe := func(m meeting) (text string) {
		for _, at := range append(m.Times[:4:4], *m.ByRoom[7], m.Input.Value) {
			text += fmt.Sprint(at, at.Location())
		}
		return fmt.Sprint(text, m.Times[4].AddDate(0, 6, 0).Unix(), m.Text)
	}
	kind := dtss.Define(dtss.Task{Name: "meet", Attempts: 2}, func(ctx context.Context, in meeting) (meeting, error) {
		return dtss.Step(ctx, "s", func() (meeting, error) { return in, nil })
	})
	task, err := kind.Task(sent)
	if plain, _ := json.Marshal(sent); err != nil || string(task.Payload) != string(plain) {
		t.Fatalf("the payload is %s: %v", task.Payload, err)
	}
	job := dtsstest.New(kind.Handle, task)
	job.CrashAfter("s")
	if last := job.Run(ctx); last.Err != nil || len(job.Results) != 2 {
		t.Fatalf("%d attempts: %v", len(job.Results), last.Err)
	}
	if got, err := dtsstest.Call(ctx, kind, sent); err != nil || describe(got) != describe(sent) {
		t.Errorf("%v arrives as %v: %v", sent, got, err)
	}

	ctx, jobs := serve(t, dtss.Names{"echo": dtss.Func(echo[time.Time])}.Handle)
	if got, err := dtss.Call[time.Time](ctx, jobs, dtss.Task{Name: "echo"}, berlin); got.Location().String() != "Europe/Berlin" {
		t.Error(got, err)
	}
	if got, err := dtss.Call[string](ctx, jobs, dtss.Task{Name: "echo"}, berlin); got != sent.Text {
		t.Error(got, err)
	}
	if got, err := dtss.Call[any](ctx, jobs, dtss.Task{Name: "echo"}, berlin); got != sent.Text {
		t.Error(got, err)
	}
}

// resumed returns the error of an attempt that reads the text as the stored invoice of a step.
func resumed(text string) error {
	job := dtsstest.New(func(ctx context.Context, a *dtss.Attempt) (_ []byte, err error) {
		if a.Number == 1 {
			_, err = dtss.Step(ctx, "s", func() (json.RawMessage, error) { return json.RawMessage(text), nil })
		} else {
			_, err = dtss.Step(ctx, "s", func() (invoice, error) { return invoice{}, io.EOF })
		}
		return nil, err
	}, dtss.Task{})
	job.CrashAfter("s")
	return job.Run(ctx).Err
}
