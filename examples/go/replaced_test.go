// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// lookOnce returns the view that a wait has when the task has not finished yet.
func lookOnce(ctx context.Context, t *testing.T, j *Jobs, id uint64) view {
	v, err := j.look(ctx, id, view{}) // The start of the client's first watch ends this call.
	must(t, err)
	return v
}

func TestAWaitSurvivesAChangeOfTheSchedulersClock(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"memory", "sqlite:" + t.TempDir() + "/s.db"} {
		_, address := startServerOn(t, store, t.TempDir(), "127.0.0.1:0", "")
		ctx, j := join(t, "dtss://"+address)
		id := submit(ctx, t, j, Task{})
		last := lookOnce(ctx, t, j, id)
		last.Created = last.Created.Add(time.Hour) // The scheduler moves this time together with its clock.
		must(t, j.Cancel(ctx, id))
		if v, err := j.look(ctx, id, last); err != nil || v.State != Cancelled {
			t.Errorf("on %s, the task is %v, with the error %v", store, v.State, err)
		}
	}
}

func TestAWaitFailsIfANewStoreHasReusedTheID(t *testing.T) {
	t.Parallel()
	server, address := startServerOn(t, "memory", t.TempDir(), "127.0.0.1:0", "")
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{})
	last := lookOnce(ctx, t, j, id)
	must(t, server.Process.Kill())
	server.Wait()
	startServerOn(t, "memory", t.TempDir(), address, "")
	if other := cancelled(ctx, t, j, Task{}); other != id {
		t.Fatalf("the new store has issued the ID %d instead of %d", other, id)
	}
	expectError(t, "the wait", errorOf(j.look(ctx, id, last)), ErrReplaced)
}

// Both schedulers start from the same file, so they have the same identity and the same epoch.
func TestAWaitFailsIfACopiedBackupHasReusedTheID(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	server, _ := startServerAt(t, dir, "127.0.0.1:0", "")
	stop := func() {
		must(t, server.Process.Signal(os.Interrupt))
		must(t, server.Wait())
	}
	stop()
	backup, err := os.ReadFile(dir + "/s.db")
	must(t, err)
	server, address := startServerAt(t, dir, "127.0.0.1:0", "")
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{})
	last := lookOnce(ctx, t, j, id)
	stop()
	must(t, os.WriteFile(dir+"/s.db", backup, 0o600))
	startServerAt(t, dir, address, "")
	if other := cancelled(ctx, t, j, Task{}); other != id {
		t.Fatalf("the copy has issued the ID %d instead of %d", other, id)
	}
	expectError(t, "the wait", errorOf(j.look(ctx, id, last)), ErrReplaced)
}

// This test is not parallel, because it sets the environment for its scheduler.
func TestAWaitSurvivesARealStepOfTheSchedulersClock(t *testing.T) {
	libraries, _ := filepath.Glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
	if len(libraries) == 0 {
		t.Skip("needs faketime; run make deps-proof")
	}
	clock := t.TempDir() + "/clock"
	setClock := func(offset string) {
		must(t, os.WriteFile(clock+".new", []byte(offset), 0o600))
		must(t, os.Rename(clock+".new", clock))
	}
	setClock("+0\n")
	t.Setenv("LD_PRELOAD", libraries[0])
	t.Setenv("FAKETIME_TIMESTAMP_FILE", clock)
	for _, name := range []string{"FAKETIME_NO_CACHE", "FAKETIME_DONT_FAKE_MONOTONIC", "NO_FAKE_STAT"} {
		t.Setenv(name, "1")
	}
	_, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	id := submit(ctx, t, j, Task{})
	last := lookOnce(ctx, t, j, id)
	setClock("-86400\n")
	go j.Work(ctx, 1, func(context.Context, *Attempt) ([]byte, error) { return nil, nil })
	_, err := j.Wait(ctx, id)
	must(t, err)
	v, err := j.look(ctx, id, last)
	must(t, err)
	if !v.Created.Before(last.Created) {
		t.Errorf("the creation time has not moved back: it was %v and is %v", last.Created, v.Created)
	}
}
