// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"encoding/binary"
)

// This file is a port of lib/codec/step_record.c, which describes the two formats.

const (
	recordFormatSmall = 1
	recordFormat      = 2
)

// A record is one entry in a task's stream of steps; see struct dtss_step_record.
type record struct {
	name          string
	kind          uint8
	verdict       uint8
	value         []byte
	messageName   string
	messageNumber uint64
	errorType     string
	jobs          []uint64
}

func (r *record) encode() []byte {
	w := &writer{}
	texts := []string{r.name, r.messageName, r.errorType}
	if r.kind == stepValue && len(r.value) <= smallStepMax {
		w.b, texts = append(w.b, recordFormatSmall, byte(len(r.value)), byte(len(r.value)>>8)), texts[:1]
	} else {
		w.b = append(w.b, recordFormat, r.kind, r.verdict)
		w.u32(uint32(len(r.value)))
		w.u32(uint32(len(r.jobs)))
		w.u64(r.messageNumber)
	}
	for _, text := range texts {
		w.b = append(append(w.b, text...), 0)
	}
	for _, id := range r.jobs {
		w.u64(id)
	}
	return append(w.b, r.value...)
}

// decodeRecords decodes a whole stream. The values point into it.
func decodeRecords(stream []byte) (records []*record, err error) {
	for in := (&reader{b: stream}); len(in.b) > 0; {
		r, isKnown := decodeRecord(in)
		if !isKnown {
			return nil, fail(ErrVersion.Code, "cannot read the task's stored steps")
		}
		if in.bad {
			return nil, fail(ErrCorrupt.Code, "cannot read the task's stored steps")
		}
		records = append(records, r)
	}
	return records, nil
}

func decodeRecord(in *reader) (r *record, isKnown bool) {
	r = &record{}
	var valueLen uint64
	switch in.u8() {
	case recordFormatSmall:
		valueLen = uint64(binary.LittleEndian.Uint16(in.take(2)))
		r.name = in.terminatedText()
	case recordFormat:
		r.kind, r.verdict, valueLen = in.u8(), in.u8(), uint64(in.u32())
		jobCount := in.u32()
		r.messageNumber = in.u64()
		r.name, r.messageName, r.errorType = in.terminatedText(), in.terminatedText(), in.terminatedText()
		for ; jobCount > 0 && !in.bad; jobCount-- {
			r.jobs = append(r.jobs, in.u64())
		}
	default:
		return nil, false
	}
	value := in.take(valueLen)
	r.value = value[:len(value):len(value)]
	return r, r.kind < stepKinds && r.verdict < verdicts
}

// terminatedText reads a string that ends with a NUL.
func (r *reader) terminatedText() string {
	text, rest, found := bytes.Cut(r.b, []byte{0})
	r.b, r.bad = rest, r.bad || !found
	return string(text)
}
