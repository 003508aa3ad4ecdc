// SPDX-License-Identifier: MIT

package dtss

import (
	"fmt"
	"syscall"
)

const (
	openPath         = 0x200000 // O_PATH
	tcpUserTimeout   = 18       // TCP_USER_TIMEOUT, which package syscall lacks on some architectures
	stallRetransmits = 3        // A lossy line rarely loses this many in a row. They take 1.4 s or more.
)

// Keep-alive probes are not sent while data is unacknowledged, as a worker's heartbeats would be.
func init() {
	tcp.Control = func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, int(silence.Milliseconds()))
		})
	}
	isStalled = hasStalled
	shorten, startsMax = shortenByDescriptor, 1
}

// shortenByDescriptor is like shortenByLink, but creates no file.
func shortenByDescriptor(socket string) (short string, release func(), err error) {
	fd, err := syscall.Open(socket, openPath|syscall.O_CLOEXEC, 0)
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("/proc/self/fd/%d", fd), func() { syscall.Close(fd) }, nil
}

// Package syscall has no function for TCP_INFO. This one reads its first four bytes, of which the third is tcpi_retransmits.
func hasStalled(socket syscall.Conn) bool {
	var info [4]byte
	if raw, err := socket.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) {
			info, _ = syscall.GetsockoptInet4Addr(int(fd), syscall.IPPROTO_TCP, syscall.TCP_INFO)
		})
	}
	return info[2] >= stallRetransmits
}
