// SPDX-License-Identifier: MIT

package dtss

import "time"

// An outcome tells how an attempt ended. packed.go packs it.
type outcome struct {
	cause        uint8
	exitCode     int
	circumstance circumstance
	delay        time.Duration // for circumstanceDelay
	hasStored    bool          // likewise: the attempt has stored output or steps
	took         time.Duration // how long its handler ran; 0: it has not returned
	message      string
	warnings     map[string]string // the argument of each code
}
