// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// This file stores the names of time zones, which encoding/json omits; see "Time zones" in dtss_results(7).

// agreesNear reports whether two zones have the same offset in each month of the year before and after t.
func agreesNear(t time.Time, other *time.Location) bool {
	const month = 30 * 24 * time.Hour
	for distance := -12 * month; distance <= 12*month; distance += month {
		_, own := t.Add(distance).Zone()
		if _, offset := t.Add(distance).In(other).Zone(); offset != own {
			return false
		}
	}
	return true
}

// zoneName returns the name that a receiver needs to restore the zone of t, or "" if the offset suffices. A local time needs
// none, because it is decoded as a local time wherever the offset agrees. isKept is false if no name restores the zone.
func zoneName(t time.Time) (name string, isKept bool) {
	if t.Location() == time.UTC || t.Location() == time.Local {
		return "", true
	}
	name = t.Location().String()
	_, offset := t.Zone()
	isFixed := agreesNear(t, time.FixedZone("", offset))
	if isPlace := strings.Contains(name, "/") && !strings.HasPrefix(name, "Etc/"); isFixed && !isPlace {
		return "", true
	}
	if location, err := loadLocation(name); err == nil && name != "Local" && agreesNear(t, location) {
		return name, true
	}
	return "", isFixed
}

// A zoneSearch finds the times with a named zone in a value.
type zoneSearch struct {
	zones  map[place]string
	hidden map[place]bool // The receiver could not restore the zone of these.
}

// visit adds the times in v. isHidden is true inside a map's key, and inside a type that has its own decoder.
func (s *zoneSearch) visit(v reflect.Value, path string, isHidden bool) {
	if !v.IsValid() {
		return
	}
	switch own := methods(v).(type) {
	case time.Time:
		s.add(own, path, isHidden)
		return
	case *time.Time:
		s.add(*own, path, isHidden)
		return
	case valueHolder:
		s.visit(own.value(), path, isHidden)
		return
	case json.Marshaler, encoding.TextMarshaler: // It decides what it keeps, unless it has inherited its encoder.
		for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
			if field := v.Type().Field(i); field.Anonymous && field.IsExported() {
				s.visit(v.Field(i), path, true)
			}
		}
		return
	}
	if isScalar(v.Kind()) {
		return
	}
	isHidden = isHidden || hasDecoder(v.Type())
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		s.visit(v.Elem(), path, isHidden)
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() > reflect.Float64; i++ {
			s.visit(v.Index(i), path+"["+strconv.Itoa(i)+"]", isHidden)
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			s.visit(entry.Key(), path, true)
			s.visit(entry.Value(), path+"."+memberName(entry.Key()), isHidden)
		}
	case reflect.Struct:
		for _, f := range fieldsOf(v.Type()) {
			if part, err := v.FieldByIndexErr(f.Index); err == nil && f.omitted == "" {
				s.visit(part, path+"."+f.member, isHidden)
			}
		}
	}
}

func (s *zoneSearch) add(t time.Time, path string, isHidden bool) {
	name, _ := zoneName(t)
	if name == "" {
		return
	}
	at := place{path, t.Format(time.RFC3339Nano)}
	if _, offset := t.Zone(); !isHidden {
		s.zones[at] = name
	} else if !agreesNear(t, time.FixedZone("", offset)) {
		s.hidden[at] = true
	}
}

// memberName returns the text that encoding/json writes for a map's key.
func memberName(key reflect.Value) string {
	if key.Kind() == reflect.String {
		return key.String()
	}
	if encoder, ok := key.Interface().(encoding.TextMarshaler); ok && !(key.Kind() == reflect.Pointer && key.IsNil()) {
		text, _ := encoder.MarshalText()
		return string(text)
	}
	if key.CanInt() {
		return strconv.FormatInt(key.Int(), 10)
	}
	if key.CanUint() {
		return strconv.FormatUint(key.Uint(), 10)
	}
	return ""
}

// mayHaveTime is a cheap test for the middle of a time, as in "-27T09:".
func mayHaveTime(text []byte) bool {
	for at := 0; ; at++ {
		next := bytes.IndexByte(text[at:], 'T')
		if next < 0 {
			return false
		}
		if at += next; at >= 3 && at+3 < len(text) && text[at-3] == '-' && text[at+3] == ':' {
			return true
		}
	}
}

// zonedTimes returns all times in the JSON of a value, each with its zone. It returns nil if none has a named zone.
func zonedTimes(value any, text []byte) ([]foundTime, error) {
	if !mayHaveTime(text) {
		return nil, nil
	}
	s, root := zoneSearch{map[place]string{}, map[place]bool{}}, rootName(reflect.TypeOf(value))
	if s.visit(reflect.ValueOf(value), root, false); len(s.zones) == 0 && len(s.hidden) == 0 {
		return nil, nil
	}
	times := timesIn(text, root)
	for i, found := range times {
		if s.hidden[found.place] {
			return nil, fmt.Errorf("%s would lose its time zone in a map's key, or in a type that has its own decoder; "+
				"use a plain time.Time field, or pass its UTC()", found.path)
		}
		times[i].zone = s.zones[found.place]
	}
	return times, nil
}

// withZones returns the JSON of a result or a step, with a suffix on each time that has a named zone.
func withZones(value any, text []byte) ([]byte, error) {
	times, err := zonedTimes(value, text)
	if times == nil {
		return text, err
	}
	var zoned []byte
	copied := 0
	for _, found := range times {
		if found.zone != "" {
			zoned = append(append(zoned, text[copied:found.end]...), "["+found.zone+"]"+ownSuffix...)
			copied = found.end
		}
	}
	return append(zoned, text[copied:]...), nil
}

// headerForZones returns the value of zonesHeader for arguments and their JSON, or "" if they have no named zone.
func headerForZones(value any, payload []byte) (string, error) {
	times, err := zonedTimes(value, payload)
	if err != nil {
		return "", err
	}
	zoned := map[string][][2]any{}
	for argument, own := range byArgument(times) {
		var runs [][2]any
		for _, found := range own {
			if last := len(runs) - 1; last >= 0 && runs[last][0] == found.zone {
				runs[last][1] = runs[last][1].(int) + 1
			} else {
				runs = append(runs, [2]any{found.zone, 1})
			}
		}
		if len(runs) > 1 || runs[0][0] != "" {
			zoned[argument] = runs
		}
	}
	if len(zoned) == 0 {
		return "", nil
	}
	header, err := json.Marshal(zoned)
	if len(header) > headerValueMax {
		return "", fmt.Errorf("the names of the time zones take more than %d bytes; sort the times by zone, or pass them in UTC",
			headerValueMax)
	}
	return string(header), err
}
