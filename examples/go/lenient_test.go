// SPDX-License-Identifier: MIT

package dtss_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"reflect"
	"testing"
	"time"

	"dtss"
	"dtss/dtsstest"
)

// A task that is not strict accepts whatever encoding/json accepts.

// serve returns a connection whose worker runs handle. A declined task fails, instead of waiting for another worker.
func serve(t *testing.T, handle dtss.Handler) (context.Context, *dtss.Jobs) {
	jobs, done := open(dtss.Options{})
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	t.Cleanup(done)
	t.Cleanup(cancel)
	go jobs.Work(ctx, 1, func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		result, err := handle(ctx, a)
		if err != nil {
			return nil, dtss.Fatal(errors.New(err.Error()))
		}
		return result, nil
	})
	return ctx, jobs
}

type invoice struct {
	Amount int
	Note   string
	Pair   [2]int
	Data   []byte
}

func TestLenientDecoding(t *testing.T) {
	const known = `"Note":"n","Pair":[1,2],"Data":null`
	for name, c := range map[string]struct {
		text string
		want invoice
	}{
		"unknown and absent field": {`{"Cents":5,` + known + `}`, invoice{0, "n", [2]int{1, 2}, nil}},
		"null number":              {`{"Amount":null}`, invoice{}},
		"long array":               {`{"Pair":[1,2,3]}`, invoice{Pair: [2]int{1, 2}}},
		"short array":              {`{"Pair":[1]}`, invoice{Pair: [2]int{1, 0}}},
		"cut character":            {"{\"Note\":\"caf\xc3\"}", invoice{Note: "caf\uFFFD"}},
		"lone surrogate":           {`{"Note":"\udc80"}`, invoice{Note: "\uFFFD"}},
		"Base64 from Pydantic":     {`{"Data":"\u0059WJj"}`, invoice{Data: []byte("abc")}},
	} {
		text, want := json.RawMessage(c.text), c.want
		t.Run(name, func(t *testing.T) {
			check := func(place string, got invoice, err error) {
				if err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%s: %+v, %v", place, got, err)
				}
			}
			ctx, jobs := serve(t, dtss.Names{
				"echo":  dtss.Func(func(_ context.Context, in invoice) (invoice, error) { return in, nil }),
				"input": dtss.Func(func(_ context.Context, in dtss.Job[invoice]) (invoice, error) { return in.Value, nil }),
				"raw":   func(context.Context, *dtss.Attempt) ([]byte, error) { return text, nil },
			}.Handle)

			got, err := dtss.Call[invoice](ctx, jobs, dtss.Task{Name: "echo"}, text)
			check("argument", got, err)
			got, err = dtss.Call[invoice](ctx, jobs, dtss.Task{Name: "raw"}, nil)
			check("result of Call", got, err)
			ids, err := jobs.Submit(ctx, dtss.Task{Name: "raw"})
			if err != nil {
				t.Fatal(err)
			}
			got, err = dtss.Job[invoice]{ID: ids[0]}.Result(ctx, jobs)
			check("result of a Job", got, err)
			got, err = dtss.Call[invoice](ctx, jobs, dtss.Task{Name: "input"}, dtss.Job[invoice]{ID: ids[0]})
			check("result as an argument", got, err)

			job := dtsstest.New(func(ctx context.Context, a *dtss.Attempt) (_ []byte, err error) {
				if a.Number == 1 {
					_, err = dtss.Step(ctx, "s", func() (json.RawMessage, error) { return text, nil })
				} else {
					got, err = dtss.Step(ctx, "s", func() (invoice, error) { return invoice{}, io.EOF })
				}
				return nil, err
			}, dtss.Task{})
			job.CrashAfter("s")
			err = job.Run(ctx).Err
			check("step", got, err)
		})
	}
}

func TestLenientEncoding(t *testing.T) {
	type stamped struct {
		time.Time
		Note string
	}
	for name, c := range map[string]struct {
		value any
		want  string
	}{
		"cut character":          {"café"[:4], `"caf\ufffd"`},
		"cut key":                {map[string]int{"é"[:1]: 1}, `{"\ufffd":1}`},
		"cut Value of a Job":     {dtss.Job[string]{Value: "é"[:1]}, `"\ufffd"`},
		"only unexported fields": {map[string]any{"error": io.EOF}, `{"error":{}}`},
		"embedded encoder":       {stamped{Note: "x"}, `"0001-01-01T00:00:00Z"`},
	} {
		value, want := c.value, c.want
		t.Run(name, func(t *testing.T) {
			ctx, jobs := serve(t, dtss.Names{
				"argument": func(_ context.Context, a *dtss.Attempt) ([]byte, error) { return a.Payload, nil },
				"result":   dtss.Func(func(context.Context, any) (any, error) { return value, nil }),
				"step": func(ctx context.Context, _ *dtss.Attempt) ([]byte, error) {
					_, err := dtss.Step(ctx, "s", func() (any, error) { return value, nil })
					return []byte(want), err
				},
			}.Handle)
			for place, in := range map[string]any{"argument": value, "result": nil, "step": nil} {
				if got, err := dtss.Call[json.RawMessage](ctx, jobs, dtss.Task{Name: place}, in); string(got) != want || err != nil {
					t.Errorf("%s: %s, %v", place, got, err)
				}
			}
		})
	}
}

func TestLenientRetryOfAStepThatCannotBeEncoded(t *testing.T) {
	job := dtsstest.New(func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		_, err := dtss.Step(ctx, "mean", func() (float64, error) { return []float64{math.NaN(), 1}[a.Number-1], nil })
		return nil, err
	}, dtss.Task{Attempts: 2})
	if last := job.Run(ctx); last.State != dtss.Succeeded || len(job.Results) != 2 {
		t.Errorf("%+v", job.Results)
	}
}
