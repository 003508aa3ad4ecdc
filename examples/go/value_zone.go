// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file restores the time zones that Python and Go send; see "Time zones" in dtss_results(7).

const (
	zonesHeader = "dtss-zones"
	timePattern = `\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:.]+)`
	unclearZone = "?"         // The header does not fit the payload.
	ownSuffix   = "[_dtss=1]" // It follows a zone that a package has added, and that is not part of a program's own string.
)

var (
	plainTime = regexp.MustCompile(`^` + timePattern + `$`)
	// zonedTime matches a whole JSON string that is a time with a suffix of RFC 9557, such as "[Europe/Berlin]".
	zonedTime = regexp.MustCompile(`([^\\]|^)"(` + timePattern + `)\[[\w/+-]+\](?:\[_dtss=1\])?"`)
)

// A place identifies a time in a JSON text. A key has the path of its object.
type place struct{ path, text string }

// A foundTime is a key or a string of a JSON text that is a time.
type foundTime struct {
	place
	argument string // the member of the outermost object that contains it, or "" if the text is not an object
	end      int    // the position of its closing quotation mark
	zone     string
}

// zonesOf returns the zone of each time in a payload, or "" for a fixed offset. The paths start with root.
func zonesOf(payload []byte, header, root string) map[place]string {
	var runs map[string][][2]any // for each argument, pairs of a zone and the number of successive times that have it
	if json.Unmarshal([]byte(header), &runs) != nil || !json.Valid(payload) {
		return nil // The header is about other arguments, from a handler that has copied its own headers.
	}
	zones := map[place]string{}
	for argument, times := range byArgument(timesIn(payload, root)) {
		for i, zone := range expandRuns(runs[argument], len(times)) {
			zones[times[i].place] = zone
		}
	}
	return zones
}

// timesIn returns the times in valid JSON, in their order. The paths start with root.
func timesIn(text []byte, root string) (times []foundTime) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	note := func(token json.Token, path, argument string) {
		if s, _ := token.(string); plainTime.MatchString(s) {
			times = append(times, foundTime{place: place{path, s}, argument: argument, end: int(decoder.InputOffset()) - 1})
		}
	}
	var scan func(path, argument string)
	scan = func(path, argument string) {
		token, _ := decoder.Token()
		if _, isContainer := token.(json.Delim); !isContainer {
			note(token, path, argument)
			return
		}
		for i := 0; decoder.More(); i++ {
			if token == json.Delim('[') {
				scan(path+"["+strconv.Itoa(i)+"]", argument)
				continue
			}
			key, _ := decoder.Token()
			name, _ := key.(string)
			if note(key, path, argument); path == root {
				scan(path+"."+name, name)
			} else {
				scan(path+"."+name, argument)
			}
		}
		_, _ = decoder.Token() // the closing bracket
	}
	scan(root, "")
	return times
}

func byArgument(times []foundTime) map[string][]foundTime {
	groups := map[string][]foundTime{}
	for _, found := range times {
		groups[found.argument] = append(groups[found.argument], found)
	}
	return groups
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
	return text[strings.IndexByte(text, '[')+1 : strings.IndexByte(text, ']')]
}

// withoutOwnZone returns the text for a receiver that is not a time. Only a zone that a package has added is removed.
func withoutOwnZone(text string) string {
	if strings.HasSuffix(text, ownSuffix) && zonedTime.MatchString(`"`+text+`"`) {
		return text[:strings.IndexByte(text, '[')]
	}
	return text
}

// restoreZone moves a decoded time into the zone that its sender has named, if any.
func (d *decoding) restoreZone(t *time.Time, text, path string) {
	name := d.takeSuffix(text)
	if name == "" {
		name = d.zones[place{path, text}]
	}
	if name == unclearZone {
		d.noteChange("the times around %s have been edited, so their zones are unknown; submit a new task", path)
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
