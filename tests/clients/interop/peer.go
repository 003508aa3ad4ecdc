// SPDX-License-Identifier: MIT

// peer ADDRESS: the Go peer of run.py, which describes its tasks and requests.
package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"io"
	"log"
	"math/big"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"dtss"
)

type record struct {
	ID    int64    `json:"id"`
	Note  *string  `json:"note"`
	Parts []record `json:"parts"`
}

type wider struct {
	record
	DryRun bool `json:"dry_run"`
}

type hidden struct {
	Currency string `json:"currency"`
	cents    int64
}

type arguments[T any] struct {
	Value T `json:"value"`
}

type described struct{ Text string }

type request struct {
	Operation, Receiver string
	SentAs              string `json:"sent_as"`
	ReceivedAs          string `json:"received_as"`
	Value               any
	Job                 uint64
}

type object = map[string]any

// escapedByte plus a byte is the code point that stands for that byte where it is not UTF-8.
const escapedByte = 0xdc00

var (
	ctx        = context.Background()
	jobs       *dtss.Jobs
	handlers   = dtss.Names{}
	tags       []string
	responders = map[string]func(request) (object, error){}
	snoozed    sync.Map
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// natural returns the value of a description, in the types that a program would put into an any.
func natural(description any) any {
	if description == nil {
		return nil
	}
	content := description.([]any)[1]
	digits, _ := content.(string)
	items, _ := content.([]any)
	switch description.([]any)[0] {
	case "int":
		return must(strconv.ParseInt(digits, 10, 64))
	case "float":
		return must(strconv.ParseFloat(digits, 64))
	case "bytes":
		return must(hex.DecodeString(digits))
	case "duration":
		return time.Duration(must(strconv.ParseInt(digits, 10, 64))) * time.Microsecond
	case "text":
		return textOf(items)
	case "time":
		location := time.FixedZone("", int(items[1].(float64)))
		if items[2] != "" {
			location = must(time.LoadLocation(items[2].(string)))
		}
		return time.UnixMicro(must(strconv.ParseInt(items[0].(string), 10, 64))).In(location)
	case "list":
		list := []any{}
		for _, item := range items {
			list = append(list, natural(item))
		}
		return list
	case "map":
		members := object{}
		for _, pair := range items {
			members[natural(pair.([]any)[0]).(string)] = natural(pair.([]any)[1])
		}
		return members
	}
	return content
}

func textOf(codePoints []any) string {
	var text strings.Builder
	for _, item := range codePoints {
		if point := rune(item.(float64)); utf8.ValidRune(point) {
			text.WriteRune(point)
		} else {
			text.WriteByte(byte(point - escapedByte))
		}
	}
	return text.String()
}

func recordOf(value any) record {
	members := value.(object)
	r := record{ID: members["id"].(int64), Parts: []record{}}
	if note, isSet := members["note"].(string); isSet {
		r.Note = &note
	}
	for _, part := range members["parts"].([]any) {
		r.Parts = append(r.Parts, recordOf(part))
	}
	return r
}

func build[T any](description any) (value T) {
	switch into := any(&value).(type) {
	case **big.Int:
		*into, _ = new(big.Int).SetString(description.([]any)[1].(string), 10)
	case *[]time.Time:
		for _, item := range natural(description).([]any) {
			*into = append(*into, item.(time.Time))
		}
	case *record:
		*into = recordOf(natural(description))
	case *wider:
		members := natural(description).(object)
		*into = wider{recordOf(members), members["dry_run"].(bool)}
	case *hidden:
		members := natural(description).(object)
		*into = hidden{members["currency"].(string), members["cents"].(int64)}
	default:
		value, _ = natural(description).(T)
	}
	return value
}

func describe(value any) any {
	switch value := value.(type) {
	case nil:
		return nil
	case bool:
		return []any{"bool", value}
	case int64, uint64, *big.Int, json.Number:
		return []any{"int", string(must(json.Marshal(value)))}
	case float64:
		return []any{"float", strconv.FormatFloat(value, 'g', -1, 64)}
	case []byte:
		return []any{"bytes", hex.EncodeToString(value)}
	case time.Duration:
		return []any{"duration", strconv.FormatInt(value.Microseconds(), 10)}
	case string:
		return []any{"text", []rune(value)}
	case time.Time:
		_, offset := value.Zone()
		zone := value.Location().String()
		if !strings.Contains(zone, "/") {
			zone = ""
		}
		return []any{"time", []any{strconv.FormatInt(value.UnixMicro(), 10), offset, zone}}
	case record:
		return describe(object{"id": value.ID, "note": value.Note, "parts": value.Parts})
	case hidden:
		return describe(object{"currency": value.Currency, "cents": value.cents})
	case object:
		pairs := []any{}
		for key, item := range value {
			pairs = append(pairs, []any{describe(key), describe(item)})
		}
		return []any{"map", pairs}
	}
	v, items := reflect.ValueOf(value), []any{}
	if v.IsNil() {
		return nil
	}
	if v.Kind() == reflect.Pointer {
		return describe(v.Elem().Interface())
	}
	for i := 0; i < v.Len(); i++ {
		items = append(items, describe(v.Index(i).Interface()))
	}
	return []any{"list", items}
}

func report(value any) (string, error) { return string(must(json.Marshal(describe(value)))), nil }

func produce[T any](_ context.Context, in described) (T, error) {
	var description any
	err := json.Unmarshal([]byte(in.Text), &description)
	return build[T](description), err
}

func take[T any](_ context.Context, in arguments[T]) (string, error) { return report(in.Value) }

func takeInput[T any](_ context.Context, in arguments[dtss.Job[T]]) (string, error) {
	return report(in.Value.Value)
}

func step[T any](ctx context.Context, in described) (string, error) {
	value, err := dtss.Step(ctx, "make", func() (T, error) { return produce[T](ctx, in) })
	if err != nil {
		return "", err
	}
	if _, hasRun := snoozed.LoadOrStore(dtss.Current(ctx).Task, true); !hasRun {
		return "", dtss.Snooze(time.Millisecond)
	}
	return report(value)
}

func submit[T any](r request, verb string, value T) (object, error) {
	t := dtss.Task{Name: verb + "_" + r.Receiver + "_" + r.ReceivedAs, Queue: r.Receiver}
	kind := dtss.Define(t, take[T])
	if r.Receiver == "python" {
		kind = dtss.Python[arguments[T], string](t)
	}
	job, err := kind.Submit(ctx, jobs, arguments[T]{value})
	return object{"job": job.ID}, err
}

func respond[T any](r request) (object, error) {
	source := dtss.Job[T]{ID: r.Job}
	switch {
	case r.Operation == "send":
		return submit(r, "take", build[T](r.Value))
	case r.Operation == "chain" && r.Receiver == "go":
		return submit(r, "input", source)
	case r.Operation == "chain":
		return submit(r, "take", source)
	}
	value, err := source.Result(ctx, jobs)
	return object{"value": describe(value)}, err
}

func define[T any](name string) {
	handlers["take_go_"+name], handlers["input_go_"+name] = dtss.Func(take[T]), dtss.Func(takeInput[T])
	handlers["make_go_"+name], handlers["step_go_"+name] = dtss.Func(produce[T]), dtss.Func(step[T])
	tags = append(tags, "take_go_"+name+"(value)")
	responders[name] = respond[T]
}

func main() {
	define[int64]("int")
	define[*big.Int]("huge")
	define[float64]("float")
	define[string]("text")
	define[[]byte]("bytes")
	define[string]("decimal")
	define[time.Time]("time")
	define[[]time.Time]("times")
	define[time.Duration]("duration")
	define[[]int64]("set")
	define[record]("record")
	define[wider]("wider")
	define[hidden]("hidden")
	define[any]("untyped")
	jobs = must(dtss.Options{Queues: []string{"go"}, Tags: tags}.Open(ctx, os.Args[1]))
	go func() { log.Fatal(jobs.Work(ctx, 4, handlers.Handle)) }()

	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		name := r.ReceivedAs
		if r.Operation == "send" {
			name = r.SentAs
		}
		response, err := responders[name](r)
		if err != nil {
			response = object{"error": err.Error()}
		}
		if err := out.Encode(response); err != nil {
			log.Fatal(err)
		}
	}
}
