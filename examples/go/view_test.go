// SPDX-License-Identifier: MIT

package dtss

import "testing"

func TestControlFlowFieldsAreSkipped(t *testing.T) {
	var w writer
	w.u32(newsMore)
	w.u32(1<<(41-32) | 1<<(48-32))
	w.text("true")    // run_if
	w.u64(^uint64(0)) // after_run_offset_ms
	r := reader{b: w.b}
	if _, mask := decodeExtensions(&r, &Task{}); r.bad || len(r.b) != 0 || mask&newsChecks == 0 {
		t.Errorf("mask %x, reader %+v", mask, r)
	}
}

func TestFileFieldsAreSkipped(t *testing.T) {
	var w writer
	w.u32(newsMore)
	w.u32(1<<(49-32) | 1<<(50-32))
	w.text("id") // uploads
	w.u32(2)
	w.texts([]string{"a", "b"}) // artifacts
	r := reader{b: w.b}
	if _, mask := decodeExtensions(&r, &Task{}); r.bad || len(r.b) != 0 {
		t.Errorf("mask %x, reader %+v", mask, r)
	}
}
