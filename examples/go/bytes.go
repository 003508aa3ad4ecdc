// SPDX-License-Identifier: MIT

package dtss

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"time"
)

// The bytes of man page dtss_link(7).

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type writer struct {
	b       []byte
	hasNews bool // It has its extension fields already.
}

func (w *writer) u8(v uint8)   { w.b = append(w.b, v) }
func (w *writer) u32(v uint32) { w.b = append(w.b, byte(v), byte(v>>8), byte(v>>16), byte(v>>24)) }
func (w *writer) u64(v uint64) { w.u32(uint32(v)); w.u32(uint32(v >> 32)) }
func (w *writer) i32(v int)    { w.u32(uint32(int32(v))) }

// reserve makes room for about n more bytes, which saves copying a large frame as it grows.
func (w *writer) reserve(n int) {
	if cap(w.b)-len(w.b) < n {
		w.b = append(make([]byte, 0, len(w.b)+n), w.b...)
	}
}

func (w *writer) text(s string) {
	w.u32(uint32(len(s)))
	w.b = append(append(w.b, s...), 0)
}

// "" is a text that is not there.
func (w *writer) given(s string) {
	if s == "" {
		w.u32(noText)
	} else {
		w.text(s)
	}
}

func (w *writer) texts(all []string) {
	for _, s := range all {
		w.text(s)
	}
}

// thing is one of that kind, with its header.
func thing(kind, format uint8, fill func(w *writer)) []byte {
	w := &writer{b: make([]byte, headerLen, 256)}
	fill(w)
	if format == 2 && !w.hasNews {
		w.u32(noNews)
	}
	return w.seal(kind, format)
}

// seal fills in the header, for which w has left room, and returns the bytes.
func (w *writer) seal(kind, format uint8) []byte {
	w.b[4], w.b[5] = format, kind
	binary.LittleEndian.PutUint32(w.b[8:], uint32(len(w.b)))
	binary.LittleEndian.PutUint32(w.b, crc32.Checksum(w.b[4:], castagnoli))
	return w.b
}

// A reader that has come to the end gives zeros, and is bad.
type reader struct {
	b   []byte
	bad bool
}

func (r *reader) take(n uint64) []byte {
	if uint64(len(r.b)) < n {
		r.bad, r.b = true, nil
		return make([]byte, 8)
	}
	taken := r.b[:n]
	r.b = r.b[n:]
	return taken
}

func (r *reader) u8() uint8   { return r.take(1)[0] }
func (r *reader) u32() uint32 { return binary.LittleEndian.Uint32(r.take(4)) }
func (r *reader) u64() uint64 { return binary.LittleEndian.Uint64(r.take(8)) }
func (r *reader) i32() int    { return int(int32(r.u32())) }

func (r *reader) text() string {
	n := r.u32()
	if n == noText {
		return ""
	}
	s := r.take(uint64(n) + 1)
	if r.bad {
		return ""
	}
	return string(s[:n])
}

func (r *reader) texts(n uint32) []string {
	var all []string
	for ; n > 0 && !r.bad; n-- {
		all = append(all, r.text())
	}
	return all
}

// pairs returns nil for none.
func (r *reader) pairs(n uint32) (all map[string]string) {
	for ; n > 0 && !r.bad; n-- {
		if all == nil {
			all = map[string]string{}
		}
		name := r.text()
		all[name] = r.text()
	}
	return all
}

func (r *reader) duration() time.Duration { return time.Duration(r.u64()) * time.Millisecond }

// time returns the zero Time for 0.
func (r *reader) time() time.Time {
	if ns := r.u64(); ns != 0 {
		return time.Unix(0, int64(ns))
	}
	return time.Time{}
}

// inner skips a thing within this one, and gives what is behind its header.
func (r *reader) inner() *reader {
	if len(r.b) < headerLen {
		r.take(headerLen)
		return &reader{bad: true}
	}
	n := binary.LittleEndian.Uint32(r.b[8:])
	if n < headerLen {
		r.bad = true
		return &reader{bad: true}
	}
	b := r.take(uint64(n))
	if r.bad {
		return &reader{bad: true}
	}
	return &reader{b: b[headerLen:]}
}

// receive reads the next thing: its kind, and what is behind its header.
func receive(from io.Reader) (uint8, *reader, error) {
	var head [headerLen]byte
	if _, err := io.ReadFull(from, head[:]); err != nil {
		return 0, nil, err
	}
	n := binary.LittleEndian.Uint32(head[8:])
	if n < headerLen || n > frameMax {
		return 0, nil, fail(-13, "received a message with an invalid length (%d bytes)", n)
	}
	b := make([]byte, n-headerLen)
	if _, err := io.ReadFull(from, b); err != nil {
		return 0, nil, err
	}
	if crc32.Update(crc32.Checksum(head[4:], castagnoli), castagnoli, b) != binary.LittleEndian.Uint32(head[:]) {
		return 0, nil, fail(-13, "received a message with a wrong checksum")
	}
	return head[5], &reader{b: b}, nil
}
