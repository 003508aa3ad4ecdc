// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	writePiece   = 1 << 16
	silenceShare = 4                      // A worker dials again after this part of a lease, and probes after half of that.
	byteTimeMax  = time.Millisecond       // on the slowest line that counts as working
	recheck      = 100 * time.Millisecond // between two checks of a connection that may still be sending
)

// Read detects a connection that stays open although it is useless: its leader is frozen or unreachable, or a NAT has
// forgotten it. That matters if another scheduler can take over, or if the program has leases to lose.
func (w *wire) Read(p []byte) (int, error) {
	if w.jobs == nil {
		return w.Conn.Read(p)
	}
	limit := w.jobs.leaseSilence()
	if w.canFailOver && (limit == 0 || limit >= memberWait) {
		return w.readFromMember(p)
	}
	if limit != 0 {
		return w.readWithLeases(p, limit)
	}
	w.SetReadDeadline(time.Time{})
	return w.Conn.Read(p)
}

func (w *wire) readWithin(p []byte, wait time.Duration) (int, error) {
	w.SetReadDeadline(time.Now().Add(wait))
	return w.Conn.Read(p)
}

func (w *wire) errSilent(limit time.Duration) error {
	return fail(ErrNotLeader.Code, "%s: the scheduler did not respond for %v", w.RemoteAddr(), limit)
}

func (w *wire) readFromMember(p []byte) (int, error) {
	for probed := false; ; probed = true {
		wait := probeAfter
		if probed {
			wait = memberWait - probeAfter
		}
		n, err := w.readWithin(p, wait)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		wrote := atomic.SwapInt32(&w.wrote, 0) != 0
		if !probed {
			w.jobs.probe()
		} else if !wrote {
			return 0, w.errSilent(memberWait)
		}
	}
}

// readWithLeases gives the connection up after limit. On a slow line, the probe may be queued behind requests, which a new
// connection would have to send again. Socket buffers and proxies hide their progress, so they get the time of the slowest
// line, unless TCP itself has stalled.
func (w *wire) readWithLeases(p []byte, limit time.Duration) (int, error) {
	n, err := w.readWithin(p, limit/2)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	w.jobs.probe()
	due := time.Now().Add(limit / 2)
	for n, err = w.readWithin(p, limit/2); errors.Is(err, os.ErrDeadlineExceeded); n, err = w.readWithin(p, recheck) {
		if time.Since(due) >= w.jobs.sendingTime() || isStalled(w.socket) {
			return 0, w.errSilent(limit)
		}
	}
	return n, err
}

// isStalled reports whether the peer has left several retransmissions in a row unacknowledged. Only Linux reports that.
var isStalled = func(syscall.Conn) bool { return false }

// leaseSilence returns how long the worker bears silence for the sake of its leases, or 0 if it has none. It stops its jobs
// after half a lease at the earliest, so a new connection has another quarter to renew them.
func (j *Jobs) leaseSilence() time.Duration {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.worker == nil || len(j.worker.held) == 0 {
		return 0
	}
	return j.worker.lease / silenceShare
}

// sendingTime returns how long the slowest line takes for the requests that have no response yet.
func (j *Jobs) sendingTime() (total time.Duration) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, c := range j.asked {
		total += time.Duration(len(c.frame)) * byteTimeMax
	}
	return total
}

// Write notes the progress of long requests, because a probe can be stuck behind one.
func (w *wire) Write(p []byte) (int, error) {
	done := 0
	for ; len(p)-done > writePiece; done += writePiece {
		if n, err := w.Conn.Write(p[done : done+writePiece]); err != nil {
			return done + n, err
		}
		atomic.StoreInt32(&w.wrote, 1)
	}
	n, err := w.Conn.Write(p[done:])
	return done + n, err
}

// probe sends a watch frame that every scheduler answers at once. No request has the token 0, so the response is dropped.
func (j *Jobs) probe() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.send(watchFrame(0, fromNow))
}

// deposed reports whether a response shows that its scheduler no longer leads. The next leader knows by the idempotency key
// whether the request was executed. An error about another cell does not concern this scheduler.
func deposed(r reader) bool {
	r.u32() // type
	result := r.i32()
	return (result == ErrNotLeader.Code || result == ErrUnknown.Code) && r.text() != "cell"
}
