// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"syscall"
	"testing"
)

func TestTheKernelIsToldToGiveUpASilentPeer(t *testing.T) {
	_, address := startServer(t, "")
	c, err := newCluster("dtss://"+address, "")
	must(t, err)
	w, err := c.dial(context.Background())
	must(t, err)
	defer w.Close()
	raw, err := w.Conn.(syscall.Conn).SyscallConn()
	must(t, err)
	must(t, raw.Control(func(fd uintptr) {
		ms, _ := syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout)
		idle, _ := syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE)
		if ms != 15000 || idle != 5 {
			t.Errorf("probes after %d s, given up after %d ms", idle, ms)
		}
	}))
}
