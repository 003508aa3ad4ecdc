// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"os/exec"
	"syscall"
	"time"
)

const (
	doubt      = 2 * time.Second // after a signal has killed a handler's subprocess, for a shutdown to reach Work too
	doubtPoll  = 20 * time.Millisecond
	exitSignal = 128 // A shell adds this to the signal that killed its command.
)

// isSignalled reports whether err comes from a subprocess that a shutdown may have killed.
func isSignalled(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) || exit.ProcessState == nil {
		return false
	}
	signal := syscall.Signal(exit.ExitCode() - exitSignal)
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		signal = status.Signal()
	}
	return signal == syscall.SIGTERM || signal == syscall.SIGHUP || signal == syscall.SIGINT
}

// awaitShutdown releases the attempt if Work is stopping, or begins to soon: a shutdown signals processes in any order.
func (w *worker) awaitShutdown(ctx context.Context, a *Attempt) {
	for until := time.Now().Add(doubt); ctx.Err() == nil && time.Now().Before(until); time.Sleep(doubtPoll) {
		w.j.mu.Lock()
		if w.leaving {
			w.halt(a, causeReleased) // This cancels ctx.
		}
		w.j.mu.Unlock()
	}
}
