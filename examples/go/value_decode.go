// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A decoding compares a decoded value with its JSON data.
type decoding struct {
	text    []byte
	checked bool            // The text has been searched for invalid Unicode.
	texts   map[string]bool // See isText.
	field   string          // the innermost field that is being compared
	isPart  bool            // The value is another task's result; see decodePart.
	found   [findingKinds]finding
}

// decode is like json.Unmarshal, but keeps large integers in interfaces. It returns at most one finding of each kind, in the
// order of the kinds.
func decode(text []byte, into any) (found []finding, err error) {
	root := reflect.TypeOf(into).Elem()
	d := decoding{text: text, field: rootName(root)}
	if err := d.unmarshal(into); err != nil {
		return nil, err
	}
	for _, f := range d.found {
		if f.err != nil {
			f.action, f.root = "decoding", root
			found = append(found, f)
		}
	}
	return found, nil
}

// decodePart is decode for results and steps, of which even a strict task may read only a part.
func decodePart(text []byte, into any) (found []finding, err error) {
	all, err := decode(text, into)
	for _, f := range all {
		if !f.kind.isSkipped() {
			found = append(found, f)
		}
	}
	return found, err
}

func (d *decoding) note(kind findingKind, field, format string, args ...any) {
	if !d.isPart || !kind.isSkipped() {
		d.found[kind] = finding{kind: kind, field: field, err: fmt.Errorf(format, args...)}
	}
}

func (d *decoding) unmarshal(into any) error {
	if err := json.Unmarshal(d.text, into); err != nil {
		return err
	}
	var data any
	decoder := json.NewDecoder(bytes.NewReader(d.text))
	decoder.UseNumber()
	err := decoder.Decode(&data)
	if v := reflect.ValueOf(into).Elem(); data != nil { // A task without arguments or without a result has null.
		d.value(v, data, rootName(v.Type()))
	}
	return err
}

// declineIf makes err decline the attempt if its cause is ErrNoHandler, because a worker with other code can read the value.
func declineIf(cause, err error) error {
	if errors.As(cause, &noHandler{}) {
		return noHandler{err}
	}
	return err
}

func (d *decoding) value(v reflect.Value, data any, path string) {
	switch own := methods(v).(type) {
	case valueHolder:
		if result, wasPart := own.value(), d.isPart; result.IsValid() && data != nil {
			d.isPart = true
			d.value(result, data, path)
			d.isPart = wasPart
		}
		return
	case json.Unmarshaler, encoding.TextUnmarshaler:
		return
	}
	object, _ := data.(map[string]any)
	list, isList := data.([]any)
	switch kind := v.Kind(); {
	case data == nil:
		if kind <= reflect.Array {
			d.note(changedValue, d.field, "%s is null, which its type cannot hold; use a pointer or omitempty", path)
		} else if kind == reflect.String || (kind == reflect.Struct && v.NumField() > 0) {
			d.note(skippedNull, d.field, "%s is null, which its type cannot hold", path)
		}
	case kind == reflect.String:
		d.checkText(v.String(), path)
	case kind == reflect.Pointer:
		d.value(v.Elem(), data, path)
	case kind == reflect.Interface:
		v.Set(reflect.ValueOf(d.untyped(data, path)))
	case kind == reflect.Struct:
		d.fields(v, object, path)
	case kind == reflect.Map && !v.IsNil():
		for name, item := range object {
			d.checkText(name, path)
			key, element := mapKey(v.Type().Key(), name), reflect.New(v.Type().Elem()).Elem()
			if found := v.MapIndex(key); found.IsValid() {
				element.Set(found)
				d.value(element, item, path+"."+name)
				v.SetMapIndex(key, element)
			}
		}
	case kind == reflect.Slice && !isList:
		if text, _ := data.(string); d.isText(text) {
			d.note(changedValue, d.field, "%s is text, not Base64; use a string, or pydantic.Base64Bytes in Python", path)
		}
	case isList && (kind == reflect.Slice || kind == reflect.Array):
		if len(list) != v.Len() {
			d.note(changedValue, d.field, "%s has %d elements, but its type has %d", path, len(list), v.Len())
		}
		for i := 0; i < len(list) && i < v.Len(); i++ {
			d.value(v.Index(i), list[i], path+"["+strconv.Itoa(i)+"]")
		}
	}
}

// mapKey converts a member name that json.Unmarshal has already accepted as a key.
func mapKey(t reflect.Type, name string) reflect.Value {
	if t == reflect.TypeOf(name) {
		return reflect.ValueOf(name)
	}
	text, _ := json.Marshal(map[string]int{name: 0})
	one := reflect.New(reflect.MapOf(t, reflect.TypeOf(0)))
	if json.Unmarshal(text, one.Interface()) != nil {
		return reflect.Zero(t)
	}
	return one.Elem().MapKeys()[0]
}

// fields takes an unknown member together with a missing field for a renamed field.
func (d *decoding) fields(v reflect.Value, object map[string]any, path string) {
	fields, outer := fieldsOf(v.Type()), d.field
	unknown, hasUnknown := "", false
	given := make([]bool, len(fields))
	for _, name := range names(object) {
		at := -1
		for i := range fields {
			if f := &fields[i]; f.omitted == "" && (f.member == name || (at < 0 && strings.EqualFold(f.member, name))) {
				at = i
			}
		}
		if at < 0 {
			if object[name] != nil {
				unknown, hasUnknown = name, true
				d.note(addedField, name, "%s has the unknown field %q", path, name)
			}
		} else if part, err := v.FieldByIndexErr(fields[at].Index); err == nil {
			if given[at] = true; object[name] != nil || !fields[at].isOptional() {
				d.field = name
				d.value(part, object[name], path+"."+name)
				d.field = outer
			}
		}
	}
	for i, f := range fields {
		switch {
		case !hasUnknown || f.omitted != "" || given[i]:
		case f.isOptional():
			warnOnce("a value for %v lacks the optional field %q and has an unknown one; check for a renamed field", v.Type(), f.member)
		default:
			d.note(renamedField, unknown, "%s has the unknown field %q, and lacks the field %q", path, unknown, f.member)
		}
	}
}

// untyped returns the value for an interface. A number becomes a float64, unless it is an integer that could lose digits.
func (d *decoding) untyped(data any, path string) any {
	switch data := data.(type) {
	case string:
		d.checkText(data, path)
	case []any:
		for i := range data {
			data[i] = d.untyped(data[i], path)
		}
	case map[string]any:
		for name := range data {
			d.checkText(name, path)
			data[name] = d.untyped(data[name], path+"."+name)
		}
	case json.Number:
		f, _ := data.Float64()
		if (-1<<53 < f && f < 1<<53) || strings.ContainsAny(string(data), ".eE") {
			return f
		} else if n, err := data.Int64(); err == nil {
			return n
		} else if n, err := strconv.ParseUint(string(data), 10, 64); err == nil {
			return n
		} else if strconv.FormatFloat(f, 'f', -1, 64) == string(data) {
			return f
		}
	}
	return data
}

// surrogate matches a pair of escaped surrogates, a single one, or an escaped backslash.
var surrogate = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|\\ud[89a-f]..|\\\\`)

// checkText notes whether json.Unmarshal has put U+FFFD in place of invalid UTF-8 or of a lone surrogate.
func (d *decoding) checkText(decoded, path string) {
	if d.checked || !strings.Contains(decoded, "\uFFFD") {
		return
	}
	valid := utf8.Valid(d.text)
	for _, escape := range surrogate.FindAll(d.text, -1) {
		valid = valid && len(escape) != len(`\ud800`)
	}
	if d.checked = true; !valid {
		d.note(changedValue, d.field, "%s is not valid Unicode", path)
	}
}
