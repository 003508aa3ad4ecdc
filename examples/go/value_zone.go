// SPDX-License-Identifier: MIT

package dtss

import (
	"encoding/json"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"time"
)

// This file restores the time zones that Python sends; see "Time zones" in dtss_results(7).

// zonedTime matches a whole JSON string that is a time with a suffix of RFC 9557, such as "[Europe/Berlin]".
var zonedTime = regexp.MustCompile(`([^\\]|^)"(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d))\[[\w/+-]+\]"`)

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
