// SPDX-License-Identifier: MIT

package dtss

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// The protocol carries some values in other fields. Only this file packs and unpacks them, as lib/codec/packed does:
//
//	err      a circumstance above every errno value, or packedDelay with flags and the delay
//	detail   image_digest=DIGEST; usage=PEAKKiB,CPUms,DURATIONms; warn=CODE(ARGUMENT); MESSAGE, with any of these parts
//	tags     dtss:prefetch:COUNT, dtss:queue:NAME, and dtss:queue+QUEUE.PART:TEXT for each part of a long name
//	result   lostStart, the reason why it cannot be restored, and lostEnd

type circumstance int

const (
	circumstanceNone        circumstance = 0
	circumstancePermanent   circumstance = packedPermanent
	circumstanceDelay       circumstance = packedDelay
	circumstanceDeclined    circumstance = packedDeclined
	circumstanceTransient   circumstance = packedTransient
	circumstanceSilentCheck circumstance = packedSilentCheck
	circumstanceProvisional circumstance = packedProvisional
	circumstancePrefetched  circumstance = packedPrefetched
	circumstanceSuspended   circumstance = packedSuspended
)

// pack returns the fields err and detail of a report.
func (o *outcome) pack() (err int, detail string) {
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
	if len(o.warnings) > 0 {
		if message != "" {
			message = "; " + message
		}
		message = cut(packWarnings(o.warnings) + message)
	}
	if o.took == 0 {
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

// packWarnings omits the arguments for which there is no room. It writes the codes in the order of their
// numbers, because a reader stops at a code that it does not know.
func packWarnings(warnings map[string]string) string {
	parts, room := codesOf(warningBits(names(warnings)...)), packedWarningsMax
	for _, code := range parts {
		room -= len("warn=; ") + len(code)
	}
	for i, code := range parts {
		parts[i] = "warn=" + code
		argument := "(" + notInArgument.ReplaceAllString(warnings[code], "?") + ")"
		if argument != "()" && len(argument) <= room {
			parts[i], room = parts[i]+argument, room-len(argument)
		}
	}
	return strings.Join(parts, "; ")
}

var notInArgument = regexp.MustCompile(`[;[:cntrl:]]`)

var detailPrefix = regexp.MustCompile(`^(?:image_digest=([a-z0-9]+:[a-f0-9]{32,})(?:; |$))?(?:usage=\d+KiB,\d+ms(?:; |$))?` +
	`(?:warn=[a-z_]+(?:\([^;]+\))?(?:; |$))*`)

// splitDetail separates the image's digest from the message about an attempt, and drops the usage and the warnings.
func splitDetail(detail string) (digest, message string) {
	found := detailPrefix.FindStringSubmatch(detail)
	return found[1], detail[len(found[0]):]
}

// packPrefetch returns the tag that offers to hold count assignments beyond the worker's slots.
func packPrefetch(count int) string { return prefetchTag + strconv.Itoa(count) }

// queueTags returns the tags that restrict a worker to these queues; see dtss_queue_tags_make(3).
func queueTags(queues []string) ([]string, error) {
	const partMax = tagMax - len("dtss:queue+00.0:")
	if len(queues) > queuesMax {
		return nil, fail(ErrTooBig.Code, "Queues has %d names, but the limit is %d", len(queues), queuesMax)
	}
	var tags []string
	for i, name := range queues {
		if name == "" || len(name) > nameMax || strings.Contains(name, "\x00") || !utf8.ValidString(name) {
			return nil, fail(ErrInvalid.Code, "Queues: %q: expected a queue name of 1 to %d bytes", name, nameMax)
		}
		if len(queueTag)+len(name) <= tagMax {
			tags = append(tags, queueTag+name)
			continue
		}
		for part := 0; name != ""; part++ {
			n := len(name)
			if n > partMax {
				for n = partMax; !utf8.RuneStart(name[n]); {
					n--
				}
			}
			tags = append(tags, fmt.Sprintf("dtss:queue+%02d.%d:%s", i, part, name[:n]))
			name = name[n:]
		}
	}
	return tags, nil
}

// onlyQueueTags reports whether all of these tags come from queueTags.
func onlyQueueTags(tags []string) bool {
	for _, tag := range tags {
		if !strings.HasPrefix(tag, queueTag) && !strings.HasPrefix(tag, "dtss:queue+") {
			return false
		}
	}
	return true
}

var escapedStart = regexp.MustCompile(`"\\u00[2-7][0-9a-f][A-Za-z0-9+/=]+"`)

// These enclose a result that no reader can restore; see dtss_results(7). It is not UTF-8, so no reader takes it for a string.
const lostStart, lostEnd = "\xff", "\t \t"

// lostResult returns such a result. Its first line is the problem, and the incomplete JSON follows if there is room.
func lostResult(problem error, text []byte) []byte {
	result := []byte(lostStart + "the result cannot be restored: " + strings.ToValidUTF8(problem.Error(), "?") + "\n")
	if len(result)+len(text)+len(lostEnd) <= resultMax {
		result = append(result, text...)
	}
	return append(result, lostEnd...)
}

// lossIn returns the problem of a result that no reader can restore, or nil for any other result.
func lossIn(result []byte) error {
	if !bytes.HasPrefix(result, []byte(lostStart)) || !bytes.HasSuffix(result, []byte(lostEnd)) {
		return nil
	}
	problem, _, _ := bytes.Cut(bytes.TrimSpace(result[len(lostStart):]), []byte("\n"))
	return errors.New(string(problem))
}

// isText reports whether the string is a result that is not JSON, or whether Python has marked it as the bytes of a Pydantic
// model, by escaping its first character.
func (d *decoding) isText(s string) bool {
	if d.texts == nil {
		d.texts = map[string]bool{}
		for _, text := range d.rawInputs {
			d.texts[text] = true
		}
		for _, found := range escapedStart.FindAll(d.text, -1) {
			text, _ := strconv.Unquote(string(found))
			d.texts[text] = true
		}
	}
	return d.texts[s]
}
