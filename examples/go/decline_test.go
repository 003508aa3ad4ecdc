// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"log"
	"strings"
	"testing"
	"time"
)

func TestATaskThatKeepsBeingDeclinedWarnsOnce(t *testing.T) {
	var output bytes.Buffer
	previous := log.Writer()
	log.SetOutput(&output)
	var declines declineLog
	start := time.Now()
	for _, decline := range []struct {
		task    uint64
		seconds time.Duration
	}{{1, 0}, {1, 59}, {2, 61}, {1, 62}, {1, 90}, {2, 200}} {
		declines.note(&Attempt{Task: decline.task, Name: "pay"}, (decline.seconds * time.Second).String(),
			start.Add(decline.seconds*time.Second))
	}
	log.SetOutput(previous)
	if text := output.String(); strings.Count(text, "(pay)") != 1 || !strings.Contains(text, "other code: 1m2s") {
		t.Errorf("the log has %q", text)
	}
}
