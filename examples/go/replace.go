// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
)

// This file replaces an automatic scheduler of an older release; see "Upgrading an automatic scheduler" in dtss_sharing(7).

// replacement is the state of those attempts. Jobs.mu guards it.
type replacement struct {
	wanted bool   // The program has changed something, or has started a worker.
	due    bool   // The connection was closed for an attempt.
	tried  bool   // An attempt was made since the last connection.
	failed bool   // dtssd has failed. Each further attempt could stop the old scheduler again.
	advice string // why the older scheduler is still there
}

// mustReplace reports whether the scheduler of the last welcome should be replaced. The caller holds the lock.
func (j *Jobs) mustReplace() bool {
	isFile := j.path != "" && j.cluster == nil
	return isFile && j.replacement.wanted && !j.replacement.failed && j.greeting.release < release
}

// beginWriting is called before a request that changes something, and before a worker starts. The first call closes a connection
// to an older scheduler, which is then replaced. The caller holds the lock.
func (j *Jobs) beginWriting() {
	if j.replacement.wanted {
		return
	}
	j.replacement.wanted = true
	if j.conn != nil && j.mustReplace() {
		j.conn.Close()
		j.conn, j.replacement.due = nil, true
	}
}

// declines reports whether a new connection must be closed, so that its scheduler can be replaced. The connection that follows an
// attempt is always accepted. The caller holds the lock.
func (j *Jobs) declines() bool {
	if j.greeting.release >= release {
		j.replacement = replacement{wanted: j.replacement.wanted}
	}
	j.replacement.due = j.mustReplace() && !j.replacement.tried
	j.replacement.tried = false
	return j.replacement.due
}

// replaceIfDue is called between two connections.
func (j *Jobs) replaceIfDue(ctx context.Context) {
	j.mu.Lock()
	due := j.replacement.due
	j.mu.Unlock()
	if !due {
		return
	}
	advice, failed := replaceScheduler(ctx, j.path)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.replacement = replacement{wanted: true, tried: true, failed: failed, advice: advice}
}

// replaceScheduler runs dtssd --for. The advice applies if an older scheduler still serves the file afterwards.
func replaceScheduler(ctx context.Context, path string) (advice string, failed bool) {
	program, err := exec.LookPath(dtssdProgram())
	if err != nil {
		return fmt.Sprintf("cannot run %s to replace it", dtssdProgram()), false
	}
	if isOlderProgram(ctx, program) {
		return fmt.Sprintf("%s is too old to replace it, so upgrade that program", program), false
	}
	if err := serve(ctx, path); err != nil {
		return fmt.Sprintf("%s failed to replace it: %v", program, err), true
	}
	return fmt.Sprintf("it was not started automatically or cannot be stopped from here, so restart it with %s", program), false
}

// isOlderProgram reads the version, which is the last word that dtssd --version prints.
func isOlderProgram(ctx context.Context, program string) bool {
	output, err := exec.CommandContext(ctx, program, "--version").Output()
	if err != nil {
		return false
	}
	var minor uint32
	_, err = fmt.Sscanf(string(output[bytes.LastIndexByte(output, ' ')+1:]), "0.%d.", &minor)
	return err == nil && minor < release
}
