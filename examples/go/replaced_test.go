// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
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
