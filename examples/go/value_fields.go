// SPDX-License-Identifier: MIT

package dtss

import (
	"reflect"
	"strings"
	"sync"
)

// A jsonField is a field of a struct, or of a struct that it embeds.
type jsonField struct {
	reflect.StructField
	member  string // its name in JSON
	rank    int    // Of the fields with one name, JSON has the one with the lowest rank, unless there is a tie.
	omitted string // why JSON does not have it and how to change that, or ""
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
				fields[i].omitted = "another field has the same JSON name; rename it"
			}
		}
	}
	knownFields.Store(t, fields)
	return fields
}

func flatten(t reflect.Type, index []int, enclosing map[reflect.Type]bool) (fields []jsonField) {
	enclosing[t] = true
	defer delete(enclosing, t)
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
		case f.Tag.Get("json") == "-" || isLock(inner) || isProtobufState(t, f):
		case embeds && name == "" && enclosing[inner]:
			fields = append(fields, jsonField{StructField: f, omitted: "its type embeds itself; give it a name"})
		case embeds && name == "":
			fields = append(fields, flatten(inner, f.Index, enclosing)...)
		case !embeds && !f.IsExported():
			fields = append(fields, jsonField{StructField: f, omitted: "it is not exported; export it"})
		case name == "":
			fields = append(fields, jsonField{f, f.Name, 2*len(index) + 1, ""})
		default:
			fields = append(fields, jsonField{f, name, 2 * len(index), ""})
		}
	}
	return fields
}

// isLock reports whether t is sync.Mutex or another type of its package that holds no data.
func isLock(t reflect.Type) bool { return t.PkgPath() == "sync" && t.Name() != "Map" }

// isProtobufState reports whether f is a field that protoc-gen-go adds to the message t for its own use. Other unexported
// fields hold data: those of the opaque API, and those of a struct that embeds a message.
func isProtobufState(t reflect.Type, f reflect.StructField) bool {
	switch f.Name {
	case "state", "sizeCache", "unknownFields", "extensionFields", "weakFields":
		_, isMessage := reflect.PointerTo(t).MethodByName("ProtoReflect")
		return isMessage
	}
	return false
}
