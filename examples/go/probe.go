// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"os"
	"sync/atomic"
	"time"
)

const writePiece = 1 << 16

// Read detects a leader that is frozen or unreachable while its connection stays open, if the wire has a probe.
func (w *wire) Read(p []byte) (int, error) {
	if w.probe == nil {
		return w.Conn.Read(p)
	}
	for probed := false; ; probed = true {
		wait := probeAfter
		if probed {
			wait = memberWait - probeAfter
		}
		w.SetReadDeadline(time.Now().Add(wait))
		n, err := w.Conn.Read(p)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		wrote := atomic.SwapInt32(&w.wrote, 0) != 0
		if !probed {
			w.probe()
		} else if !wrote {
			return 0, fail(-12, "%s: the scheduler did not respond for %v", w.RemoteAddr(), memberWait)
		}
	}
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
