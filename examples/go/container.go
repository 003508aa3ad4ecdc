// SPDX-License-Identifier: MIT

package dtss

// The values of Task.Pull and Task.Network. The position of each is its number in an encoded task specification.
var (
	pulls    = []string{"missing", "always", "never"}
	networks = []string{"", "none", "bridge", "host"}
)

// wordNumber returns the position of a word. It returns 0 for "", which selects the default, and -1 for an unknown word.
func wordNumber(words []string, word string) int {
	for i, known := range words {
		if word == known || word == "" {
			return i
		}
	}
	return -1
}

// numberWord returns "" for the default, and for a number from a newer release.
func numberWord(words []string, number uint64) string {
	if number == 0 || number >= uint64(len(words)) {
		return ""
	}
	return words[number]
}

func (t *Task) checkContainer() error {
	switch {
	case wordNumber(pulls, t.Pull) < 0:
		return fail(ErrInvalid.Code, "Pull is %q, but must be missing, always or never", t.Pull)
	case wordNumber(networks, t.Network) < 0:
		return fail(ErrInvalid.Code, "Network is %q, but must be none, bridge or host", t.Network)
	case t.Image == "" && (t.Pull != "" || t.Network != "" || len(t.Volumes) > 0):
		return fail(ErrInvalid.Code, "Pull, Network and Volumes apply only to containers; set Image")
	case t.Image == "" && t.Entrypoint != nil:
		return fail(ErrInvalid.Code, "Entrypoint applies only to containers; set Image")
	}
	return nil
}
