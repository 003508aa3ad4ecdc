// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"math"
	"math/big"
	"math/rand"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/quick"
	"time"

	"dtss/internal/offline"
)

type charge struct {
	Amount int `json:"amount"`
}

func identity[T any](_ context.Context, in T) (T, error) { return in, nil }

func mentions(t *testing.T, err error, text string) {
	if t.Helper(); err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("expected an error with %q, not %v", text, err)
	}
}

// logOf returns what f logs in a process that has given no warning yet.
func logOf(f func()) string {
	var output strings.Builder
	warned.Range(func(key, _ any) bool { warned.Delete(key); return true })
	before := log.Writer()
	log.SetOutput(&output)
	f()
	log.SetOutput(before)
	return output.String()
}

func TestValuesArriveUnchanged(t *testing.T) {
	type Random struct {
		Texts  map[int8][]string
		Bytes  []byte
		Nested []*charge
		Pair   [2]float64
		Quoted uint64 `json:"q,string,omitempty"`
	}
	type instant struct{ time.Time }
	type value struct {
		*Random
		charge
		sync.Mutex
		unset int
		cache int `json:"-"`
		When  instant
		IP    net.IP
		Big   *big.Int
		Any   map[uint]struct{ V any }
	}
	kind := Define(Task{Name: "identity"}, identity[*value])
	ctx, j := working(t, Options{}, Handlers(kind))
	must(t, quick.Check(func(random *Random, n int64) bool {
		in := &value{Random: random, charge: charge{1}, cache: 1, IP: net.IPv6loopback, Big: big.NewInt(n),
			Any: map[uint]struct{ V any }{1: {n | 1<<62}, 2: {nil}, 3: {[]any{2.0, 1e20, 1e300, "\uFFFD \\ud800", int64(1<<53 + 1),
				map[string]any{"n": uint64(math.MaxUint64)}, json.Number("123456789012345678901234567890")}}}}
		in.When.Time = time.Unix(1e9, 1).UTC()
		in.Lock()
		out, err := Call[*value](ctx, j, kind.template(), in)
		in.Unlock()
		in.cache = 0
		must(t, err)
		return reflect.DeepEqual(in, out)
	}, &quick.Config{MaxCount: 20, Rand: rand.New(rand.NewSource(1))}))
}

func TestPayloadsOfOtherPrograms(t *testing.T) {
	type order struct {
		Items []charge
		Paid  Job[charge]
		Note  string
		Pair  [2]int
		Data  []byte
		Part  struct {
			N int `json:"n,omitempty"`
		}
	}
	const runs, declines, fails = 0, 1, 2
	for _, c := range []struct {
		payload, message string
		outcome          int
	}{
		{`{"items":[{},{"cents":null}],"note":"\ud83d\ude00\ufffd"}`, "", runs},
		{`{"items":[{"amount":1,"removed":1}]}`, `"removed"`, declines},
		{`{"note":null}`, "order.note is null", fails},
		{`{"pair":[1,2,3]}`, "order.pair has 3", fails},
		{`{"items":[{"amount":null}]}`, "amount is null", fails},
		{`{"part":{"n":null},"data":"abcd"}`, "", runs},
		{`{"paid":null}`, "order.paid is null", fails},
		{`null`, "", runs},
		{`{"part":{"other":"text"}}`, `"other"`, declines},
		{`{"part":{"other":0}}`, `"other"`, declines},
		{`{"part":{"other":1,"removed":"text"}}`, `"other"`, declines},
		{`{"data":"\u0061bcd"}`, "order.data is text", fails},
		{`{"items":[{"cents":500}]}`, `order.items[0] has the unknown field "cents", and lacks the field "amount"`, declines},
		{`{"paid":{"cents":500}}`, `"cents"`, declines},
		{`{"paid":{"amount":1,"removed":1}}`, `"removed"`, declines},
		{`{"items":[{"amount":"2"}]}`, "amount", fails},
		{`{"note":"\udc80"}`, "order.note is not valid", fails},
		{"{\"note\":\"\xff\"}", "order.note is not valid", fails},
	} {
		_, err := Func(identity[order])(context.Background(), &Attempt{Payload: []byte(c.payload)})
		if c.outcome == runs {
			must(t, err)
		} else if mentions(t, err, c.message); errors.Is(err, ErrNoHandler) != (c.outcome == declines) {
			t.Errorf("%s: %v", c.payload, err)
		}
	}
}

func TestAStructCanIgnoreUnknownFields(t *testing.T) {
	type event struct {
		IgnoreUnknownFields
		Paid charge
	}
	type delivery struct {
		Event event
		Fee   charge
	}
	handle := Func(identity[delivery])
	got, err := handle(context.Background(), &Attempt{Payload: []byte(`{"Event":{"Paid":{"amount":5,"x":1},"y":2}}`)})
	if string(got) != `{"Event":{"Paid":{"amount":5}},"Fee":{"amount":0}}` {
		t.Errorf("%s, %v", got, err)
	}
	_, err = handle(context.Background(), &Attempt{Payload: []byte(`{"Event":{"y":2},"Fee":{"amount":5,"x":1}}`)})
	mentions(t, err, `delivery.Fee has the unknown field "x"; add the field, or embed dtss.IgnoreUnknownFields`)
	_, err = handle(context.Background(), &Attempt{Payload: []byte(`{"Event":{"Paid":{"amount":null}}}`)})
	mentions(t, err, "amount is null")
}

func TestATaskWithARenamedFieldWaitsForOtherCode(t *testing.T) {
	type old struct{ Cents int }
	ctx, j := working(t, Options{}, func(ctx context.Context, a *Attempt) ([]byte, error) {
		if a.Number == 1 {
			return Func(identity[charge])(ctx, a)
		}
		return Func(identity[old])(ctx, a)
	})
	id := submit(ctx, t, j, Task{Payload: []byte(`{"Cents":500}`)})
	if out, err := (Job[old]{ID: id}).Result(ctx, j); out.Cents != 500 {
		t.Error(out, err)
	}
	_, err := Job[charge]{ID: id}.Result(ctx, j)
	mentions(t, err, `unknown field "Cents"`)
}

func TestTheDefaultsOfAPythonDeclarationArrive(t *testing.T) {
	type vat struct{ Cents, Percent int }
	ctx, j := working(t, Options{}, Func(identity[vat]))
	task := Task{Headers: map[string]string{"dtss-defaults": `{"percent":19,"unknown":1}`}}
	for payload, expected := range map[string]vat{`{}`: {0, 19}, `{"cents":5}`: {5, 19}, `{"percent":7}`: {0, 7}} {
		if out, err := Call[vat](ctx, j, task, json.RawMessage(payload)); out != expected {
			t.Error(payload, out, err)
		}
	}
	_, err := Func(identity[vat])(ctx, &Attempt{Payload: []byte(`{"unknown":2}`), Headers: task.Headers})
	mentions(t, err, `unknown field "unknown"`)
}

func TestADeclinedUniqueTaskDoesNotSwallowANewOne(t *testing.T) {
	kind := Define(Task{Name: "charge", Key: "k", Unique: true}, identity[charge])
	ctx, j := working(t, Options{}, Handlers(kind))
	old := kind.template()
	old.Payload = []byte(`{"cents":500}`)
	id := submit(ctx, t, j, old)
	for { // The old task matches until the worker has declined it.
		job, err := kind.Submit(ctx, j, charge{7})
		if must(t, err); job.ID != id {
			if out, err := job.Result(ctx, j); out.Amount != 7 {
				t.Error(out, err)
			}
			return
		}
	}
}

func TestTheSchedulerValidatesARecordedTask(t *testing.T) {
	ctx, j := working(t, Options{}, nil)
	ctx = context.WithValue(ctx, offline.RecorderKey{}, func(Task) uint64 { return 1 })
	_, err := j.Submit(ctx, Task{Attempts: 5000})
	mentions(t, err, "retry.attempts_max")
	_, err = j.SubmitTx(ctx, nil, Task{After: []uint64{1}, AfterRefs: []Ref{"2", "3"}})
	must(t, err)
}

func TestProgressInADirectCallDoesNothing(t *testing.T) {
	must(t, Current(context.Background()).Progress(1, 2, "half"))
	must(t, (&Attempt{}).Progress(1, 2, "half"))
}
