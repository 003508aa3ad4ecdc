// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"net"
	"syscall"
	"testing"
	"time"
)

// readFromSlowPeer reads from a TCP peer that acknowledges everything, but sends its first byte only after the delay.
func readFromSlowPeer(t *testing.T, j *Jobs, delay time.Duration) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	conn, err := net.Dial("tcp", listener.Addr().String())
	must(t, err)
	defer conn.Close()
	peer, err := listener.Accept()
	must(t, err)
	defer peer.Close()
	defer time.AfterFunc(delay, func() { peer.Write([]byte{1}) }).Stop()
	_, err = (&wire{Conn: conn, socket: conn.(syscall.Conn), jobs: j}).Read(make([]byte, 1))
	return err
}

func TestOnlyAWorkerWithLeasesGivesUpASilentConnection(t *testing.T) {
	const lease = 200 * time.Millisecond
	j := &Jobs{worker: &worker{lease: lease}}
	must(t, readFromSlowPeer(t, j, lease))

	j.worker.held = map[uint64]*Attempt{1: {}}
	if err := readFromSlowPeer(t, j, time.Minute); !errors.Is(err, ErrNotLeader) {
		t.Errorf("a silent connection ended with %v", err)
	}

	j.asked = map[uint64]*call{1: {frame: make([]byte, 1<<20)}} // This request may still be on a slow line.
	must(t, readFromSlowPeer(t, j, lease))
}
