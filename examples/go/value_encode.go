// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"log"
	"reflect"
	"strings"
	"sync"
	"unicode/utf8"
)

// encodeResult is json.Marshal without the six-byte escapes for <, > and &, followed by admit. Payloads keep the
// escapes, because idempotency keys compare payloads.
func (a *Attempt) encodeResult(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), a.admit(findLoss(value))
}

// findLoss returns the first part of a value that JSON loses, if any. The value must have been encoded, which rules out cycles.
func findLoss(value any) []finding {
	lost, field := loss(reflect.ValueOf(value))
	if lost == "" {
		return nil
	}
	t := reflect.TypeOf(value)
	if field == "" {
		field = rootName(t)
	}
	return []finding{{changedValue, field, fmt.Errorf("%s%s", rootName(t), lost), "encoding", t}}
}

func rootName(t reflect.Type) string {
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

// loss returns the path and the problem of the first part of v that JSON does not keep, or "". field is the innermost field
// on that path, if there is one.
func loss(v reflect.Value) (lost, field string) {
	switch own := methods(v).(type) {
	case valueHolder:
		if lost, field = loss(own.value()); lost != "" {
			return lost, field
		}
		return promotionLoss(v)
	case json.Marshaler, encoding.TextMarshaler:
		return promotionLoss(v)
	}
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			return " is not valid UTF-8; use []byte for binary data", ""
		}
	case reflect.Pointer, reflect.Interface:
		return loss(v.Elem())
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() > reflect.Float64; i++ {
			if lost, field = loss(v.Index(i)); lost != "" {
				return fmt.Sprintf("[%d]%s", i, lost), field
			}
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			if lost, field = loss(entry.Key()); lost == "" {
				lost, field = loss(entry.Value())
			}
			if lost != "" {
				return fmt.Sprintf("[%#v]%s", entry.Key(), lost), field
			}
		}
	case reflect.Struct:
		return structLoss(v)
	}
	return "", ""
}

func structLoss(v reflect.Value) (lost, field string) {
	for _, f := range fieldsOf(v.Type()) {
		part, err := v.FieldByIndexErr(f.Index)
		if err != nil { // An embedded pointer is nil.
			continue
		}
		if f.omitted == "" {
			if lost, field = loss(part); field == "" {
				field = f.Name
			}
			if lost != "" {
				return "." + f.Name + lost, field
			}
		} else if !part.IsZero() && hasMembers(v.Type()) { // The field may well be a cache, or hidden on purpose.
			warnOnce(`%v.%s is not stored, because %s; if that is intended, tag it json:"-"`, v.Type(), f.Name, f.omitted)
		} else if !part.IsZero() {
			return fmt.Sprintf(`.%s would be lost, because %s; if that is intended, tag it json:"-"`, f.Name, f.omitted), f.Name
		}
	}
	return "", ""
}

func hasMembers(t reflect.Type) bool {
	for _, f := range fieldsOf(t) {
		if f.omitted == "" {
			return true
		}
	}
	return false
}

var warned sync.Map // Its keys name types and fields, never data, so the program's code bounds its size.

func warnOnce(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if _, known := warned.LoadOrStore(text, true); !known {
		log.Print("dtss: warning: ", text)
	}
}

// promotionLoss finds the fields that a struct loses by inheriting the encoding of an embedded type, such as time.Time.
func promotionLoss(v reflect.Value) (lost, field string) {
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
				return fmt.Sprintf(".%s would be lost, because only the embedded %s is encoded", f.Name, embedded.Name), f.Name
			}
		}
	}
	return "", ""
}

// restored decodes as much as it can. A decoder that is inherited through a nil pointer panics.
func restored(t reflect.Type, text []byte) (v reflect.Value) {
	defer func() { _ = recover() }()
	v = reflect.New(t).Elem()
	_ = json.Unmarshal(text, v.Addr().Interface())
	return v
}

// A jsonField is a field of a struct, or of a struct that it embeds.
type jsonField struct {
	reflect.StructField
	member  string // its name in JSON
	rank    int    // Of the fields with one name, JSON has the one with the lowest rank, unless there is a tie.
	omitted string // why JSON does not have it, or ""
}

func (f jsonField) isOptional() bool { return strings.Contains(f.Tag.Get("json"), ",omit") }

var knownFields sync.Map // from reflect.Type to []jsonField

// fieldsOf applies the rules of encoding/json. It skips the fields that are not data: those with the tag json:"-", locks,
// and the caches of a protobuf message.
func fieldsOf(t reflect.Type) []jsonField {
	if known, ok := knownFields.Load(t); ok {
		return known.([]jsonField)
	}
	fields := flatten(t, nil, map[reflect.Type]bool{})
	for i, f := range fields {
		for k, other := range fields {
			if k != i && f.member != "" && other.member == f.member && other.rank <= f.rank {
				fields[i].omitted = "another field has the same JSON name"
			}
		}
	}
	knownFields.Store(t, fields)
	return fields
}

func flatten(t reflect.Type, index []int, enclosing map[reflect.Type]bool) (fields []jsonField) {
	enclosing[t] = true
	defer delete(enclosing, t)
	_, isMessage := reflect.PointerTo(t).MethodByName("ProtoReflect")
	for i := 0; i < t.NumField(); i++ {
		f := t.Field(i)
		f.Index = append(index[:len(index):len(index)], i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		inner := f.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		embeds := f.Anonymous && inner.Kind() == reflect.Struct
		switch {
		case f.Tag.Get("json") == "-" || (inner.PkgPath() == "sync" && inner.Name() != "Map") || (isMessage && !f.IsExported()):
		case embeds && name == "" && enclosing[inner]:
			fields = append(fields, jsonField{StructField: f, omitted: "its type embeds itself"})
		case embeds && name == "":
			fields = append(fields, flatten(inner, f.Index, enclosing)...)
		case !embeds && !f.IsExported():
			fields = append(fields, jsonField{StructField: f, omitted: "it is not exported"})
		case name == "":
			fields = append(fields, jsonField{f, f.Name, 2*len(index) + 1, ""})
		default:
			fields = append(fields, jsonField{f, name, 2 * len(index), ""})
		}
	}
	return fields
}
