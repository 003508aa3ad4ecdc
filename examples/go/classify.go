// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"time"
)

// This file is a port of lib/codec/classify.c, which explains the rules. The vectors in testdata keep the two equal.

// facts is the part of struct dtss_attempt_facts that a Go worker can observe; see dtss_attempt_classify(3).
type facts struct {
	exitCode int
	message  string
	control  DecisionKind
	delay    time.Duration
	stop     uint8

	outage, stalled, declined, interrupted, aborted, keepsRecord, cannotSnooze bool
}

// classify sets the outcome like dtss_attempt_classify(). It leaves the duration and the warnings alone.
func (o *outcome) classify(f facts) {
	o.cause, o.exitCode, o.message = causeExit, f.exitCode, f.message
	o.circumstance, o.delay, o.hasStored = circumstanceNone, 0, false
	release := func(c circumstance) { o.cause, o.exitCode, o.circumstance = causeReleased, 0, c }
	if f.interrupted && f.aborted {
		f.control = 0
	}
	switch {
	case f.stalled && f.stop == causeTimeout:
		release(circumstanceTransient)
		o.message = "it timed out after waiting for the scheduler or its store"
	case f.declined:
		release(circumstanceDeclined)
	case f.control == DecideSnooze:
		release(circumstanceDelay)
		o.delay, o.hasStored = f.delay, f.keepsRecord
		if o.delay == 0 && !f.interrupted { // A snooze without a delay is an interruption.
			o.delay = time.Millisecond
		}
	case f.control == controlSuspend:
		release(circumstanceSuspended)
	case f.control == DecideRetry:
		o.circumstance, o.delay = circumstanceDelay, f.delay
	case f.control == DecideFatal:
		o.circumstance = circumstancePermanent
	case f.interrupted:
		o.cause, o.message = causeReleased, "interrupted by a shutdown of the worker"
		if !f.cannotSnooze {
			release(circumstanceDelay)
			o.hasStored = f.keepsRecord
		}
	case f.exitCode != 0 && f.outage:
		release(circumstanceTransient)
	}
	if f.stop == 0 || (f.stop == causeTimeout && o.circumstance == circumstanceTransient) {
		return
	}
	if o.circumstance != circumstanceDeclined {
		if o.cause == causeReleased {
			o.message = ""
		}
		o.circumstance, o.delay, o.hasStored = circumstanceNone, 0, false
	}
	o.cause = f.stop
}

// mayPass is dtss_error_is_outage(): the error of a request is a fault of the scheduler or its store.
func mayPass(err error) bool {
	for _, fault := range []error{ErrNotLeader, ErrUnknown, ErrNoSpace, ErrIO, ErrNoMemory, ErrBusy, ErrEpoch, ErrBug} {
		if errors.Is(err, fault) {
			return true
		}
	}
	return false
}

// isTemporary is dtss_error_is_temporary(): the same request may succeed later.
func isTemporary(err error) bool {
	return mayPass(err) || errors.Is(err, ErrFull) || errors.Is(err, ErrAgain)
}
