// SPDX-License-Identifier: MIT

package dtss

import (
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
	if o.took == 0 || release < 4 {
		return err, o.message
	}
	if detail = "usage=,," + strconv.FormatInt(o.took.Milliseconds()+1, 10) + "ms"; o.message != "" {
		detail += "; " + o.message
	}
	if cut(detail) != detail {
		return err, o.message // The end of a long message matters more than the duration.
	}
	return err, detail
}

var detailPrefix = regexp.MustCompile(`^(?:image_digest=([a-z0-9]+:[a-f0-9]{32,})(?:; |$))?(?:usage=\d+KiB,\d+ms(?:; |$))?`)

// splitDetail separates the image's digest from the message about an attempt, and drops the usage; see dtss_outcome_image(3).
func splitDetail(detail string) (digest, message string) {
	found := detailPrefix.FindStringSubmatch(detail)
	return found[1], detail[len(found[0]):]
}
