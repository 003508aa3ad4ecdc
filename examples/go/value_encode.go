// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"time"
	"unicode/utf8"
)

// A receiver is what the sender knows about the type into which a part of a value is decoded.
type receiver int

const (
	sameType    receiver = iota // The receiver declares the part as the sender does.
	genericType                 // The part is inside an any, so it arrives as a generic type of encoding/json.
	chosenType                  // The receiver chooses the type, but is taken to declare a struct as the sender does.
	foreignType                 // Another language, or the decoder of an enclosing type, converts the part.
)

// marshalResult is json.Marshal without the six-byte escapes for <, > and &. Payloads keep the escapes, because idempotency
// keys compare payloads.
func marshalResult(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), nil
}

// encodeResult returns a task's result. If its JSON would lose a part of the value, the task still succeeds, because it has
// done its work, but no reader can decode the result.
func encodeResult[T any](value T) ([]byte, error) {
	text, err := marshalResult(value)
	if err != nil {
		return nil, err
	}
	if err := findLoss(value, chosenType); err != nil {
		return lostResult(err, text), nil
	}
	zoned, err := withZones(value, text)
	if err != nil {
		return lostResult(err, text), nil
	}
	return zoned, nil
}

// encodeMessage returns the value of a message in the format of a result, or an error if it would not arrive equal.
func encodeMessage(value any) ([]byte, error) {
	text, err := marshalResult(value)
	if err == nil {
		err = findLoss(value, chosenType)
	}
	if err != nil {
		return nil, err
	}
	return withZones(value, text)
}

// encodeStep returns the JSON of a step's result, or an error if a retry could not restore the value from it.
func encodeStep[T any](value T) ([]byte, error) {
	text, err := marshalResult(value)
	if err == nil {
		err = findLoss(value, sameType)
	}
	if err == nil {
		text, err = withZones(value, text)
	}
	if err == nil {
		err = (&decoding{text: text}).run(new(T))
	}
	return text, err
}

// findLoss returns an error that names the first part of a value that would not arrive equal, and the fix. The value must
// have been encoded, which rules out cycles.
func findLoss[T any](value T, to receiver) error {
	v := reflect.ValueOf([1]T{value}).Index(0) // It keeps an interface type, and like json.Marshal's, it has no address.
	lost := loss(v, to)
	if lost == "" {
		return nil
	}
	return fmt.Errorf("%s%s", rootName(reflect.TypeOf(value)), lost)
}

func rootName(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Name() == "" {
		return "value"
	}
	return t.Name()
}

// methods returns v with the methods that encoding/json can call, or nil.
func methods(v reflect.Value) any {
	if !v.IsValid() || !v.CanInterface() || v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		return nil
	}
	if v.CanAddr() {
		v = v.Addr()
	}
	return v.Interface()
}

// loss returns the path and the problem of the first part of v that would not arrive equal, or "".
func loss(v reflect.Value, to receiver) string {
	if !v.IsValid() {
		return ""
	}
	lost := lossByKind(v, to)
	if lost != "" && restoresInterfaces(v, to) {
		return lossByKind(v, foreignType)
	}
	return lost
}

// restoresInterfaces reports whether v has its own decoder, which chooses the types in its interfaces. That of a Job does not.
func restoresInterfaces(v reflect.Value, to receiver) bool {
	_, isJob := methods(v).(valueHolder)
	return to != genericType && to != foreignType && !isJob && hasDecoder(v.Type())
}

func hasDecoder(t reflect.Type) bool {
	switch reflect.New(t).Interface().(type) {
	case json.Unmarshaler, encoding.TextUnmarshaler:
		return true
	}
	return false
}

func lossByKind(v reflect.Value, to receiver) string {
	if to == genericType {
		if lost := genericLoss(v); lost != "" {
			return lost
		}
	}
	switch own := methods(v).(type) {
	case time.Time:
		return zoneLoss(own)
	case *time.Time:
		return zoneLoss(*own)
	case valueHolder:
		if lost := loss(own.value(), to); lost != "" {
			return lost
		}
		return promotionLoss(v, to)
	case json.Marshaler, encoding.TextMarshaler:
		if to == sameType && isScalar(v.Kind()) && !hasDecoder(v.Type()) {
			return maskLoss(v)
		}
		return promotionLoss(v, to)
	}
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			return " is not valid UTF-8; use []byte for binary data"
		}
	case reflect.Pointer:
		return loss(v.Elem(), to)
	case reflect.Interface:
		return interfaceLoss(v, to)
	case reflect.Slice, reflect.Array:
		isPlain := v.Type().Elem().Kind() <= reflect.Float64 && to != genericType
		for i := 0; i < v.Len() && !isPlain; i++ {
			if lost := loss(v.Index(i), to); lost != "" {
				return fmt.Sprintf("[%d]%s", i, lost)
			}
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			lost := loss(entry.Key(), to)
			if lost == "" {
				lost = loss(entry.Value(), to)
			}
			if lost != "" {
				return fmt.Sprintf("[%#v]%s", entry.Key(), lost)
			}
		}
	case reflect.Struct:
		return structLoss(v, to)
	}
	return ""
}

func isScalar(kind reflect.Kind) bool { return kind <= reflect.Float64 || kind == reflect.String }

func structLoss(v reflect.Value, to receiver) string {
	if to == chosenType {
		to = sameType
	}
	for _, f := range fieldsOf(v.Type()) {
		part, err := v.FieldByIndexErr(f.Index)
		if err != nil { // An embedded pointer is nil.
			continue
		}
		if f.omitted == "" {
			if lost := loss(part, to); lost != "" {
				return "." + f.Name + lost
			}
		} else if !part.IsZero() && !isDerived(v, f) {
			return fmt.Sprintf(`.%s would be lost, because %s, or tag it json:"-"`, f.Name, f.omitted)
		}
	}
	return ""
}

// isDerived reports whether the struct's own decoder fills in a field that its JSON lacks, such as a compiled pattern.
func isDerived(v reflect.Value, f jsonField) bool {
	if !hasDecoder(v.Type()) {
		return false
	}
	text, _ := json.Marshal(methods(v))
	part, err := restored(v.Type(), text).FieldByIndexErr(f.Index)
	return err == nil && !part.IsZero()
}

const declareType = "declare its type in place of the interface, or pass a json.RawMessage"

func interfaceLoss(v reflect.Value, to receiver) string {
	if v.IsNil() || to != sameType {
		return loss(v.Elem(), to)
	}
	if v.NumMethod() > 0 {
		return fmt.Sprintf(" has the interface type %v, which JSON cannot restore; use a concrete type", v.Type())
	}
	return loss(v.Elem(), genericType)
}

// genericLoss checks the outermost level of a value in an any. Built-in numbers, and slices and maps of any element type,
// count as equal to their generic forms.
func genericLoss(v reflect.Value) string {
	switch methods(v).(type) {
	case valueHolder, json.RawMessage, *json.RawMessage, json.Number, *json.Number:
		return ""
	case json.Marshaler, encoding.TextMarshaler:
	default:
		t := v.Type()
		switch kind := t.Kind(); {
		case v.CanFloat() && math.Abs(v.Float()) >= 1<<53 && math.Abs(v.Float()) < 1<<64:
			return " is a large float, which would arrive as an integer; " + declareType
		case isScalar(kind) && t.PkgPath() == "",
			kind == reflect.Interface || kind == reflect.Pointer || kind == reflect.Array,
			kind == reflect.Slice && t.Elem().Kind() != reflect.Uint8,
			kind == reflect.Map && t.Key().Kind() == reflect.String:
			return ""
		}
	}
	return fmt.Sprintf(" has the type %v, which an any does not restore; %s", v.Type(), declareType)
}

// zoneLoss checks that a time is restored by its offset from UTC, in whole minutes, and by the name of its zone.
func zoneLoss(t time.Time) string {
	_, offset := t.Zone()
	if offset%60 != 0 {
		return " has seconds in its offset from UTC, which would be lost; pass its UTC()"
	}
	if _, isKept := zoneName(t); !isKept {
		return fmt.Sprintf(" would lose its time zone %q, which time.LoadLocation does not restore; pass its UTC()", t.Location())
	}
	return ""
}

// maskLoss checks a string or a number that has its own encoder but no decoder, such as a secret that is written as stars.
// If the type rejects its own JSON, a receiver of that type fails by itself, and another one may read the JSON well.
func maskLoss(v reflect.Value) string {
	text, _ := json.Marshal(methods(v))
	back := reflect.New(v.Type())
	if json.Unmarshal(text, back.Interface()) == nil && back.Elem().Interface() != v.Interface() {
		return fmt.Sprintf(" would change, because %v has an encoder but no decoder; add one, or convert the value", v.Type())
	}
	return ""
}

// promotionLoss finds what a struct loses by inheriting the encoding of an embedded type, such as time.Time.
func promotionLoss(v reflect.Value, to receiver) string {
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		embedded := v.Type().Field(i)
		if !embedded.Anonymous {
			continue
		}
		whole, _ := json.Marshal(methods(v))
		part, _ := json.Marshal(methods(reflect.Indirect(v.Field(i))))
		if !bytes.Equal(whole, part) {
			continue
		}
		back := restored(v.Type(), whole) // The struct's own decoder may restore a field, such as Valid.
		for _, f := range fieldsOf(v.Type()) {
			if at := f.Index[0]; at != i && !v.Field(at).IsZero() && back.Field(at).IsZero() {
				return fmt.Sprintf(".%s would be lost, because only the embedded %s is encoded; give that field a name",
					f.Name, embedded.Name)
			}
		}
		if embedded.IsExported() {
			return loss(v.Field(i), to)
		}
	}
	return ""
}

// restored decodes as much as it can. A decoder that is inherited through a nil pointer panics.
func restored(t reflect.Type, text []byte) (v reflect.Value) {
	defer func() { _ = recover() }()
	v = reflect.New(t).Elem()
	_ = json.Unmarshal(text, v.Addr().Interface())
	return v
}
