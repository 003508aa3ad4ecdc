// SPDX-License-Identifier: MIT

package dtss

import (
	"net/http"
	"strings"
	"testing"
)

func TestOneAttemptOverridesTheQueuesDefault(t *testing.T) {
	_, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	response, err := http.Post("http://"+address+"/api/v2/queues/default/set", "application/json",
		strings.NewReader(`{"default_retries":2}`))
	must(t, err)
	must(t, response.Body.Close())
	for asked, want := range map[int]int{0: 3, 1: 1} {
		stored, err := j.view(ctx, submit(ctx, t, j, Task{Name: "a", Attempts: asked}))
		if must(t, err); stored.Task.Attempts != want {
			t.Errorf("Attempts %d became %d, want %d", asked, stored.Task.Attempts, want)
		}
	}
}
