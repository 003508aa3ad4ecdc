// SPDX-License-Identifier: MIT

package dtss

import (
	"net/url"
	"os"
	"strings"
	"testing"
)

func TestSpliceVectors(t *testing.T) {
	text, err := os.ReadFile("testdata/splice.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		if strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Fields(line)
		for i, field := range fields {
			fields[i], _ = url.PathUnescape(field) // A lone % gives an empty string.
		}
		got, err := (&Attempt{}).splice([]byte(fields[0]), map[uint64][]byte{1: []byte(fields[1])})
		if err != nil || string(got) != fields[2] {
			t.Errorf("%s: got %q, %v", line, got, err)
		}
	}
}

func TestSpliceLimits(t *testing.T) {
	many := "[" + strings.Repeat(`{"$job":1},`, 2000) + "0]"
	if _, err := (&Attempt{}).splice([]byte(many), map[uint64][]byte{1: make([]byte, 10000)}); err != errInputsTooBig {
		t.Errorf("the limit ignores escapes: %v", err)
	}
}
