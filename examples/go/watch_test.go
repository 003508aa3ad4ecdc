// SPDX-License-Identifier: MIT

package dtss

import "testing"

func TestAWaitIgnoresOtherTasksAndOutlastsItsConnection(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, waiter := join(t, "dtss://"+address)
	_, other := join(t, "dtss://"+address)
	id, done := submit(ctx, t, other, Task{}), make(chan error, 1)
	go func() {
		_, err := waiter.Wait(ctx, id)
		done <- err
	}()
	for round := 0; round < 2; round++ {
		waiter.mu.Lock()
		if round == 1 {
			waiter.conn.Close()
		}
		waiter.mu.Unlock()
		for i := 0; i < 50; i++ {
			must(t, other.Cancel(ctx, submit(ctx, t, other, Task{})))
		}
	}
	must(t, other.Cancel(ctx, id))
	must(t, <-done)
	waiter.mu.Lock()
	defer waiter.mu.Unlock()
	if waiter.token > 12 {
		t.Errorf("the wait took %d requests", waiter.token)
	}
}
