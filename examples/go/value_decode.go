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
	"sync/atomic"
	"time"
	"unicode/utf8"
)

// IgnoreUnknownFields lets a struct that embeds it accept fields that it does not declare, at any depth:
//
//	type Event struct {
//		dtss.IgnoreUnknownFields
//		ID string
//	}
//
// Without it, a worker declines a task that sets such a field, so that a worker with newer code can run it.
type IgnoreUnknownFields struct{}

func (IgnoreUnknownFields) ignoreUnknownFields() {}

// A decoding is like json.Unmarshal, but keeps large integers in interfaces, and compares the decoded value with its JSON.
type decoding struct {
	text      []byte
	defaults  map[string]any   // The members of the outermost object that the submitter has not set.
	zones     map[place]string // See zonesOf.
	rawInputs []string         // See Attempt.
	isReader  bool             // The program has asked for a result, of which it may read only some fields.

	checked        bool            // The text has been searched for invalid Unicode.
	texts          map[string]bool // See isText.
	ignoresUnknown bool            // An enclosing struct embeds IgnoreUnknownFields.
	zonesLeft      int             // See unmarshalZoned.

	unknown error // about a field that the type lacks
	changed error // about a part that the type cannot hold
}

// decodeArguments decodes the attempt's payload. An error that declines the attempt is ErrNoHandler.
func (a *Attempt) decodeArguments(into any) error {
	defaults := a.Headers["dtss-defaults"]
	d := decoding{text: addDefaults(a.Payload, defaults), rawInputs: a.rawInputs}
	if defaults != "" {
		var given map[string]json.RawMessage
		_, _ = json.Unmarshal([]byte(defaults), &d.defaults), json.Unmarshal(a.Payload, &given) // run reports invalid JSON.
		for name := range given {
			delete(d.defaults, name)
		}
	}
	if header := a.Headers[zonesHeader]; header != "" {
		submitted := a.unspliced
		if submitted == nil {
			submitted = a.Payload
		}
		d.zones = zonesOf(submitted, header, rootName(reflect.TypeOf(into).Elem()))
	}
	_, isJob := into.(valueHolder)
	if string(d.text) == "null" && reflect.TypeOf(into).Elem().Kind() == reflect.Struct && !isJob {
		return nil // The task has no arguments.
	}
	return a.passOn(d.run(into))
}

// decodeStep decodes the stored result of a step. An error that declines the attempt is ErrNoHandler.
func (a *Attempt) decodeStep(text []byte, into any) error {
	return a.passOn((&decoding{text: text}).run(into))
}

// decodeResult decodes a task's result for its reader. A task without a result counts as one that has returned null.
func decodeResult(text []byte, into any) error {
	if len(text) == 0 {
		text = []byte("null")
	}
	if err := lossIn(text); err != nil {
		return err
	}
	if err := (&decoding{text: text, isReader: true}).run(into); err != nil {
		return errors.New(err.Error()) // The reader's own attempt, if any, is not declined.
	}
	return nil
}

// passOn returns err. If that is ErrNoHandler, the attempt is declined even if the handler does not wrap it.
func (a *Attempt) passOn(err error) error {
	if errors.Is(err, ErrNoHandler) {
		atomic.StoreInt32(&a.passedOn, 1)
	}
	return err
}

// run reports an unknown field first, because the code that knows the field may also be able to hold the other parts.
func (d *decoding) run(into any) error {
	if err := d.unmarshal(into); err != nil {
		return err
	}
	if d.unknown != nil {
		return noHandler{d.unknown}
	}
	return d.changed
}

func (d *decoding) unmarshal(into any) error {
	if err := d.unmarshalZoned(into); err != nil {
		return err
	}
	var data any
	decoder := json.NewDecoder(bytes.NewReader(d.text))
	decoder.UseNumber()
	err := decoder.Decode(&data)
	v := reflect.ValueOf(into).Elem()
	if d.value(v, data, rootName(v.Type())); d.zonesLeft > 0 {
		return errors.New("a time with the name of its zone is a map's key, or its type has its own decoder; use time.Time")
	}
	return err
}

func (d *decoding) noteChange(format string, args ...any) {
	if d.changed == nil {
		d.changed = fmt.Errorf(format, args...)
	}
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
	case *time.Time:
		text, _ := data.(string)
		d.restoreZone(own, text, path)
		return
	case valueTarget:
		if result := own.target(); result.IsValid() && !isEmptyStruct(result.Type()) {
			d.value(result, data, path)
		}
		return
	case json.Unmarshaler, encoding.TextUnmarshaler:
		return
	}
	object, _ := data.(map[string]any)
	list, isList := data.([]any)
	switch kind := v.Kind(); {
	case data == nil:
		if isScalar(kind) || kind == reflect.Array || (kind == reflect.Struct && !isEmptyStruct(v.Type())) {
			d.noteChange("%s is null, which the type %v cannot hold; use a pointer, or tag the field omitempty", path, v.Type())
		}
	case v.CanFloat():
		if number, _ := data.(json.Number); isRounded(number, v) {
			d.noteChange("%s is the integer %s, which the type %v would round; use an integer type", path, number, v.Type())
		}
	case kind == reflect.String:
		if text, _ := data.(string); d.takeSuffix(text) != "" || strings.HasSuffix(text, ownSuffix) {
			v.SetString(withoutOwnZone(text))
		}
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
				if plain := withoutOwnZone(name); plain != name && key.Kind() == reflect.String {
					v.SetMapIndex(key, reflect.Value{})
					key = mapKey(key.Type(), plain)
				}
				v.SetMapIndex(key, element)
			}
		}
	case kind == reflect.Slice && !isList:
		if text, _ := data.(string); d.isText(text) {
			d.noteChange("%s is text, not Base64; use a string, or pydantic.Base64Bytes in Python", path)
		}
	case isList && (kind == reflect.Slice || kind == reflect.Array):
		if len(list) != v.Len() {
			d.noteChange("%s has %d elements, but its type has %d; use a slice", path, len(list), v.Len())
		}
		for i := 0; i < len(list) && i < v.Len(); i++ {
			d.value(v.Index(i), list[i], path+"["+strconv.Itoa(i)+"]")
		}
	}
}

func isEmptyStruct(t reflect.Type) bool { return t.Kind() == reflect.Struct && t.NumField() == 0 }

// isRounded reports whether the number is an integer whose digits are neither the shortest nor the exact form of the float.
func isRounded(number json.Number, float reflect.Value) bool {
	text, bits := string(number), float.Type().Bits()
	return len(text) > 7 && !strings.ContainsAny(text, ".eE") && // Every float holds an integer of seven digits.
		text != strconv.FormatFloat(float.Float(), 'f', -1, bits) && text != strconv.FormatFloat(float.Float(), 'f', 0, bits)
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

// fields compares a struct with its object. A member counts as set unless it is null or one of the defaults. A zero counts,
// because the sender's default may be another value.
func (d *decoding) fields(v reflect.Value, object map[string]any, path string) {
	defaults, ignoredBefore := d.defaults, d.ignoresUnknown
	_, ignores := methods(v).(interface{ ignoreUnknownFields() })
	d.defaults, d.ignoresUnknown = nil, ignoredBefore || ignores
	fields := fieldsOf(v.Type())
	given := make([]bool, len(fields))
	var unknown []string
	for _, name := range names(object) {
		at, data := fieldFor(fields, name), object[name]
		if at < 0 {
			if _, isDefault := defaults[name]; data != nil && !isDefault && !d.ignoresUnknown && !isComputed(v, name) {
				unknown = append(unknown, name)
			}
			continue
		}
		if given[at] {
			d.noteChange("%s has several members for the field %s, whose names differ only in case", path, fields[at].Name)
			continue
		}
		given[at] = true
		if part, err := v.FieldByIndexErr(fields[at].Index); err == nil && (data != nil || !fields[at].isOptional()) {
			d.value(part, data, path+"."+name)
		}
	}
	d.ignoresUnknown = ignoredBefore
	if len(unknown) > 0 && d.unknown == nil {
		d.unknown = d.unknownField(path, unknown[0], fields, given)
	}
}

// fieldFor returns the position of the field that json.Unmarshal fills from a member, or -1.
func fieldFor(fields []jsonField, member string) int {
	at := -1
	for i := range fields {
		if f := &fields[i]; f.omitted == "" && (f.member == member || (at < 0 && strings.EqualFold(f.member, member))) {
			at = i
		}
	}
	return at
}

// isComputed reports whether the struct's own encoder writes the member, which its code therefore knows.
func isComputed(v reflect.Value, member string) bool {
	encoder, hasEncoder := methods(v).(json.Marshaler)
	if !hasEncoder {
		return false
	}
	var members map[string]json.RawMessage
	text, err := encoder.MarshalJSON()
	return err == nil && json.Unmarshal(text, &members) == nil && members[member] != nil
}

// unknownField returns the error for an unknown member. A reader gets one only if a field is missing too, as after a renaming.
func (d *decoding) unknownField(path, member string, fields []jsonField, given []bool) error {
	const fix = "add the field, or embed dtss.IgnoreUnknownFields"
	for i, f := range fields {
		if f.omitted == "" && !given[i] && !f.isOptional() {
			return fmt.Errorf("%s has the unknown field %q, and lacks the field %q; %s", path, member, f.member, fix)
		}
	}
	if d.isReader {
		return nil
	}
	return fmt.Errorf("%s has the unknown field %q; %s", path, member, fix)
}

// untyped returns the value for an interface. A number becomes a float64, unless it is an integer that could lose digits.
func (d *decoding) untyped(data any, path string) any {
	switch data := data.(type) {
	case string:
		d.takeSuffix(data) // The data still has it.
		d.checkText(data, path)
		return withoutOwnZone(data)
	case []any:
		for i := range data {
			data[i] = d.untyped(data[i], path)
		}
	case map[string]any:
		for name, item := range data {
			d.checkText(name, path)
			if plain := withoutOwnZone(name); plain != name {
				delete(data, name)
				name = plain
			}
			data[name] = d.untyped(item, path+"."+name)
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
		d.noteChange("%s is not valid Unicode; send binary data as bytes", path)
	}
}
