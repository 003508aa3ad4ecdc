// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"time"
)

// This file restores the time zones that Python sends; see "Time zones" in dtss_results(7).

const (
	zonesHeader = "dtss-zones"
	timePattern = `\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:.]+)`
	unclearZone = "?" // The header has several zones for the text of a time, or does not fit the payload.
)

var (
	plainTime = regexp.MustCompile(`^` + timePattern + `$`)
	// zonedTime matches a whole JSON string that is a time with a suffix of RFC 9557, such as "[Europe/Berlin]".
	zonedTime = regexp.MustCompile(`([^\\]|^)"(` + timePattern + `)\[[\w/+-]+\]"`)
)

// zonesOf returns the zone for the text of each time in a payload, or "" for a fixed offset.
func zonesOf(payload []byte, header string) map[string]string {
	var runs map[string][][2]any // for each argument, pairs of a zone and the number of successive times that have it
	var arguments map[string]json.RawMessage
	if json.Unmarshal([]byte(header), &runs) != nil || json.Unmarshal(payload, &arguments) != nil {
		return nil // The header is about other arguments, from a handler that has copied its own headers.
	}
	zones := map[string]string{}
	for name, argument := range arguments {
		times := timesIn(argument)
		for i, zone := range expandRuns(runs[name], len(times)) {
			if other, isRepeated := zones[times[i]]; isRepeated && other != zone {
				zone = unclearZone
			}
			zones[times[i]] = zone
		}
	}
	return zones
}

// timesIn returns the keys and strings of valid JSON that are times, in their order.
func timesIn(text []byte) (times []string) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		if s, _ := token.(string); plainTime.MatchString(s) {
			times = append(times, s)
		}
	}
	return times
}

// expandRuns returns the zones of an argument's n times.
func expandRuns(runs [][2]any, n int) []string {
	zones, total := make([]string, n), 0
	for _, run := range runs {
		zone, _ := run[0].(string)
		count, _ := run[1].(float64)
		for ; count > 0 && total <= n; count, total = count-1, total+1 {
			if total < n {
				zones[total] = zone
			}
		}
	}
	for i := 0; len(runs) > 0 && total != n && i < n; i++ {
		zones[i] = unclearZone
	}
	return zones
}

// unmarshalZoned is json.Unmarshal for a text that may have suffixes, which time.Time rejects. If necessary, it decodes the text
// without them. The comparison of the value then has to restore each one, and counts them off in zonesLeft.
func (d *decoding) unmarshalZoned(into any) error {
	err := json.Unmarshal(d.text, into)
	if err == nil {
		return nil
	}
	if d.zonesLeft = len(zonedTime.FindAllIndex(d.text, -1)); d.zonesLeft == 0 {
		return err
	}
	v := reflect.ValueOf(into).Elem()
	v.Set(reflect.Zero(v.Type()))
	return json.Unmarshal(zonedTime.ReplaceAll(d.text, []byte(`$1"$2"`)), into)
}

// takeSuffix returns the zone in the suffix that unmarshalZoned has removed from the text, or "".
func (d *decoding) takeSuffix(text string) string {
	if d.zonesLeft == 0 || !zonedTime.MatchString(`"`+text+`"`) {
		return ""
	}
	d.zonesLeft--
	return text[strings.IndexByte(text, '[')+1 : len(text)-1]
}

// restoreZone moves a decoded time into the zone that its sender has named, if any.
func (d *decoding) restoreZone(t *time.Time, text, path string) {
	name := d.takeSuffix(text)
	if name == "" {
		name = d.zones[text]
	}
	if name == unclearZone {
		d.noteChange("%s has been edited, or occurs in several time zones; pass it in UTC", path)
	}
	if name == "" || name == unclearZone {
		return
	}
	location, err := loadLocation(name)
	if err != nil {
		d.noteChange(`%s is in the time zone %s, which this machine lacks; import _ "time/tzdata"`, path, name)
		return
	}
	*t = t.In(location)
}

var locations sync.Map // from a name to its *time.Location; the time zone database bounds its size

// loadLocation is time.LoadLocation, which would read a file for each call.
func loadLocation(name string) (*time.Location, error) {
	if known, ok := locations.Load(name); ok {
		return known.(*time.Location), nil
	}
	location, err := time.LoadLocation(name)
	if err == nil {
		locations.Store(name, location)
	}
	return location, err
}
