// SPDX-License-Identifier: MIT

package dtss

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

func TestThePortAgreesWithTheVectorsOfTheLibrary(t *testing.T) {
	text, err := os.ReadFile("testdata/classify.txt")
	must(t, err)
	digit, checked := map[bool]int{true: 1}, 0
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		input, want, _ := strings.Cut(line, ": ")
		var code, flags, keepsRecord int
		f, got := facts{message: "own", delay: 7 * time.Millisecond}, ""
		if _, err := fmt.Sscanf(input, "error %d", &code); err == nil {
			got = fmt.Sprint(digit[mayPass(fail(code, ""))], digit[isTemporary(fail(code, ""))])
		} else if _, err := fmt.Sscanf(input, "attempt %d %d %d %d", &f.control, &f.stop, &flags, &keepsRecord); err == nil {
			f.exitCode, f.keepsRecord = 3*(flags&1), keepsRecord != 0
			for i, fact := range []*bool{&f.outage, &f.stalled, &f.declined, &f.interrupted, &f.aborted, &f.cannotSnooze} {
				*fact = flags&(2<<i) != 0
			}
			var o outcome
			o.classify(f)
			packed, detail := o.pack()
			got = fmt.Sprintf("%d %d %d %q", o.cause, o.exitCode, packed, detail)
		} else if line[0] == '#' {
			continue
		}
		if checked++; got != want || got == "" {
			t.Errorf("%s, but Go has %s", line, got)
		}
	}
	if checked < 900 {
		t.Errorf("the file has only %d vectors", checked)
	}
}
