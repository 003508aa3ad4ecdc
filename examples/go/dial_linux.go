// SPDX-License-Identifier: MIT

package dtss

import "syscall"

const tcpUserTimeout = 18 // TCP_USER_TIMEOUT, which package syscall lacks on some architectures

// Keep-alive probes are not sent while data is unacknowledged, as a worker's heartbeats would be.
func init() {
	tcp.Control = func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(silence.Milliseconds()))
		})
	}
}
