// SPDX-License-Identifier: MIT

package dtss

import (
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// An outcome tells how an attempt ended. Only this file knows how the fields err and detail of the protocol carry it, as
// lib/codec/outcome.c does in the library; see dtss_outcome_pack(3).
type outcome struct {
	cause        uint8
	exitCode     int
	circumstance circumstance
	delay        time.Duration // for circumstanceDelay
	hasStored    bool          // likewise: the attempt has stored output or steps
	took         time.Duration // how long its handler ran; 0: it has not returned
	message      string
	repeated     string // a step name that the attempt has used twice
}

type circumstance int

const (
	circumstanceNone        circumstance = 0
	circumstancePermanent   circumstance = packedPermanent
	circumstanceDelay       circumstance = packedDelay
	circumstanceDeclined    circumstance = packedDeclined
	circumstanceTransient   circumstance = packedTransient
	circumstanceSilentCheck circumstance = packedSilentCheck
	circumstanceProvisional circumstance = packedProvisional
)

// pack returns the fields err and detail for a scheduler of this release.
func (o *outcome) pack(release int) (err int, detail string) {
	err = int(o.circumstance)
	if o.circumstance == circumstanceDelay {
		delay := ms(o.delay)
		if delay >= packedSeconds {
			delay = packedSeconds | (delay+999)/1000
		}
		if err |= int(delay); o.hasStored {
			err |= packedStored
		}
	}
	message := o.message
	if o.repeated != "" && release >= 5 {
		name := notInArgument.ReplaceAllString(fmt.Sprintf("%.20s", o.repeated), "?") // at most 80 bytes
		if message != "" {
			message = "; " + message
		}
		message = cut("warn=repeated_step(" + name + ")" + message)
	}
	if o.took == 0 || release < 4 {
		return err, message
	}
	if detail = "usage=,," + strconv.FormatInt(o.took.Milliseconds()+1, 10) + "ms"; message != "" {
		detail += "; " + message
	}
	if cut(detail) != detail {
		return err, message // The end of a long message matters more than the duration.
	}
	return err, detail
}

var notInArgument = regexp.MustCompile(`[;[:cntrl:]]`)

var detailPrefix = regexp.MustCompile(`^(?:image_digest=([a-z0-9]+:[a-f0-9]{32,})(?:; |$))?(?:usage=\d+KiB,\d+ms(?:; |$))?` +
	`(?:warn=[a-z_]+(?:\([^;]+\))?(?:; |$))*`)

// splitDetail separates the image's digest from the message about an attempt, and drops the usage and the warnings.
func splitDetail(detail string) (digest, message string) {
	found := detailPrefix.FindStringSubmatch(detail)
	return found[1], detail[len(found[0]):]
}
