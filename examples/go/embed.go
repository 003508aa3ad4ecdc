// SPDX-License-Identifier: MIT

//go:build dtss_embed

package dtss

// #cgo pkg-config: libdtss
// #include <dtss.h>
import "C"

import (
	"net"
	"time"
	"unsafe"
)

func init() {
	embed = func() (net.Conn, error) {
		var node *C.struct_dtss_node
		if rc := C.dtss_node_open(&node, nil, C.dtss_now()); rc < 0 {
			return nil, fail(int(rc), "cannot start the in-memory scheduler")
		}
		config := C.struct_dtss_guest_config{ctx: unsafe.Pointer(node)}
		config.size = C.size_t(unsafe.Sizeof(config))
		e := &engine{node: node, in: make(chan []byte)}
		if rc := C.dtss_guest_open(&e.guest, node, &config); rc < 0 {
			C.dtss_node_close(node)
			return nil, fail(int(rc), "cannot start the in-memory scheduler")
		}
		here, there := net.Pipe()
		e.conn = there
		go e.read()
		go e.run()
		return here, nil
	}
}

// An engine is a scheduler in this process, in memory, that the program is linked to as to any other.
type engine struct {
	node  *C.struct_dtss_node
	guest *C.struct_dtss_guest
	conn  net.Conn
	in    chan []byte
}

func (e *engine) read() {
	defer close(e.in)
	for {
		b := make([]byte, 65536)
		n, err := e.conn.Read(b)
		if err != nil {
			return
		}
		if n > 0 {
			e.in <- b[:n]
		}
	}
}

// run is the only one that calls the node.
func (e *engine) run() {
	for e.write() && e.wait() {
	}
	e.conn.Close()
	for range e.in { // what is still being read
	}
	C.dtss_guest_close(e.guest, C.dtss_now(), C.DTSS_GUEST_GONE)
	C.dtss_node_close(e.node)
}

func (e *engine) write() bool {
	if C.dtss_node_step(e.node, C.dtss_now()) < 0 {
		return false
	}
	for C.dtss_guest_next(e.node) != nil {
	}
	var n C.size_t
	data := C.dtss_guest_data(e.guest, &n)
	if data == nil {
		return false
	}
	if n > 0 {
		if _, err := e.conn.Write(C.GoBytes(data, C.int(n))); err != nil {
			return false
		}
		C.dtss_guest_written(e.guest, n)
		return C.dtss_guest_read(e.guest, C.dtss_now(), nil, 0) >= 0 // what it had no room for
	}
	return true
}

// wait returns when something has come or is due.
func (e *engine) wait() bool {
	next, now := uint64(C.dtss_node_next_ns(e.node)), uint64(C.dtss_now().mono_ns)
	if next <= now {
		return true
	}
	due := time.Hour
	if next-now < uint64(due) {
		due = time.Duration(next - now)
	}
	timer := time.NewTimer(due)
	defer timer.Stop()
	select {
	case b, open := <-e.in:
		return open && C.dtss_guest_read(e.guest, C.dtss_now(), unsafe.Pointer(&b[0]), C.size_t(len(b))) >= 0
	case <-timer.C:
		return true
	}
}
