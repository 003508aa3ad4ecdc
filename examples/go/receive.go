// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"strconv"
	"strings"
)

// This file decodes a message that a durable job has recorded. One that cannot be decoded must not fail every retry.

// Three marks can follow the record of a message. Their value is the ID of the task that has stored them.
const (
	receivePrefix  = "#receive/"
	rejectedPrefix = "#rejected/" // Its error has failed the job.
	declinedPrefix = "#declined/" // It has an unknown field, so the job has waited for other code.
	skippedPrefix  = "#skipped/"  // A retry has taken the next message instead.
)

func markName(prefix string, message *record) string {
	return prefix + strings.TrimPrefix(message.name, receivePrefix)
}

func (a *Attempt) newMark(prefix string, message *record) *record {
	return &record{name: markName(prefix, message), value: []byte(strconv.FormatUint(a.Task, 10))}
}

// decodeMessage decodes the value of a message's record. If isSkipped, the caller must receive the next message instead.
func (a *Attempt) decodeMessage(run context.Context, message *record, into any) (isSkipped bool, err error) {
	marks := map[string]*record{}
	for _, prefix := range []string{rejectedPrefix, declinedPrefix, skippedPrefix} {
		if marks[prefix], err = a.recall(run, markName(prefix, message)); err != nil {
			return false, a.abandon(err)
		}
	}
	if marks[skippedPrefix] != nil {
		return true, nil
	}
	problem := decodeMessageValue(message.value, into)
	if problem == nil {
		return false, nil
	}
	needsOtherCode, declined := errors.Is(problem, ErrNoHandler), a.newMark(declinedPrefix, message)
	wasGivenUp := marks[declinedPrefix] != nil && string(marks[declinedPrefix].value) != string(declined.value)
	hasFailedJob := marks[rejectedPrefix] != nil && !needsOtherCode
	isUnused := a.book.isNewest(message.name, markName(rejectedPrefix, message), declined.name)
	if isUnused && (wasGivenUp || hasFailedJob) {
		a.book.postpone(a.newMark(skippedPrefix, message))
		return true, nil
	}
	refusal := refuse(ErrCorrupt.Code, "message %q: %v", message.messageName, problem)
	switch {
	case needsOtherCode && isUnused:
		if err := a.record(run, declined); err != nil {
			return false, a.abandon(err)
		}
		return false, a.abandon(noHandler{withAdvice(refusal, "to skip it, cancel and retry the job")})
	case needsOtherCode:
		return false, a.abandon(noHandler{refusal})
	case isUnused:
		a.flow.expectEscape(escape{refusal, "retry the job and send a corrected one, or correct the code before the retry",
			a.newMark(rejectedPrefix, message)})
	default:
		a.flow.expectEscape(escape{refusal, "the job has already acted on this message, so correct the code, and retry", nil})
	}
	return false, refusal
}

// decodeMessageValue treats an unknown field as in arguments: the error is ErrNoHandler.
func decodeMessageValue(text []byte, into any) error {
	if len(text) == 0 {
		text = []byte("null")
	}
	if err := lossIn(text); err != nil {
		return err
	}
	return (&decoding{text: text}).run(into)
}
