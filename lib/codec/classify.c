/* SPDX-License-Identifier: MIT */
#include <dtss/classify.h>
#include <dtss/error.h>
#include "base/size.h"
#include "codec/outcome.h"

/* The rules that all workers share; see dtss_attempt_classify(3). examples/go/classify.go is a port of this file. */

#define CLASSIFY_STALLED "it timed out after waiting for the scheduler or its store"
#define CLASSIFY_INTERRUPTED "interrupted by a shutdown of the worker"

static int facts_are_valid(const struct dtss_attempt_facts *f)
{
	const int has_known_stop = f->stop == DTSS_CAUSE_NONE || f->stop == DTSS_CAUSE_TIMEOUT ||
				   f->stop == DTSS_CAUSE_LOST || f->stop == DTSS_CAUSE_CANCEL;
	const int takes_delay = f->control == DTSS_CONTROL_RETRY || f->control == DTSS_CONTROL_SNOOZE;

	if (f->cause > DTSS_CAUSE_CANCEL || !has_known_stop || f->control > DTSS_CONTROL_SUSPEND)
		return 0;
	if (f->delay_ms != 0 && !takes_delay)
		return 0;
	if (f->outage != 0 && !outcome_is_outage(f->outage))
		return 0;
	return memcmp(f->reserved, "\0\0\0\0", sizeof f->reserved) == 0;
}

/* Returns an outcome that uses no retry. */
static struct dtss_typed_outcome classify_release(uint32_t circumstance, const char *message)
{
	return (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED,
					    .circumstance = circumstance,
					    .message = message };
}

/* Applies the first rule that matches. */
static struct dtss_typed_outcome classify_end(const struct dtss_attempt_facts *f)
{
	/* An aborted handler may have taken the shutdown for a real failure, so its decision is void. */
	const uint32_t control = f->is_interrupted && f->is_aborted ? DTSS_CONTROL_NONE : f->control;
	const int has_failed = f->cause > DTSS_CAUSE_EXIT || f->exit_code != 0;
	struct dtss_typed_outcome o = { .cause = f->cause != DTSS_CAUSE_NONE ? f->cause : DTSS_CAUSE_EXIT,
					.exit_code = f->exit_code,
					.signal = f->signal,
					.err = f->err,
					.message = f->message };

	if (f->has_stalled && f->stop == DTSS_CAUSE_TIMEOUT) {
		o = classify_release(DTSS_CIRCUMSTANCE_TRANSIENT, CLASSIFY_STALLED);
	} else if (f->is_declined) {
		o = classify_release(DTSS_CIRCUMSTANCE_DECLINED, f->message);
	} else if (control == DTSS_CONTROL_SNOOZE) {
		o = classify_release(DTSS_CIRCUMSTANCE_DELAY, f->message);
		o.delay_ms = f->delay_ms == 0 && !f->is_interrupted ? 1 :
								      f->delay_ms; /* See outcome_is_interruption(). */
		o.has_stored = f->keeps_record;
	} else if (control == DTSS_CONTROL_SUSPEND) {
		o = classify_release(DTSS_CIRCUMSTANCE_SUSPENDED, f->message);
	} else if (control != DTSS_CONTROL_NONE) {
		o = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_EXIT, .message = f->message };
		o.exit_code = f->exit_code != 0 ? f->exit_code : 1;
		o.circumstance = control == DTSS_CONTROL_FATAL ? DTSS_CIRCUMSTANCE_PERMANENT : DTSS_CIRCUMSTANCE_DELAY;
		o.delay_ms = f->delay_ms;
	} else if (f->is_interrupted && f->cannot_snooze) {
		o.cause = DTSS_CAUSE_RELEASED;
		o.message = CLASSIFY_INTERRUPTED;
	} else if (f->is_interrupted) { /* Unlike a plain release, a snooze has no backoff. */
		o = classify_release(DTSS_CIRCUMSTANCE_DELAY, CLASSIFY_INTERRUPTED);
		o.has_stored = f->keeps_record;
	} else if (has_failed && f->outage != 0) {
		o = classify_release(f->outage, f->message);
	} else if (has_failed && f->is_permanent) {
		o.circumstance = DTSS_CIRCUMSTANCE_PERMANENT;
		o.err = 0;
	}
	return o;
}

/* A stop request replaces the outcome, except for a timeout that an outage may have used up. */
static void classify_stop(uint32_t stop, struct dtss_typed_outcome *o)
{
	if (stop == DTSS_CAUSE_NONE || (stop == DTSS_CAUSE_TIMEOUT && outcome_is_outage(o->circumstance)))
		return;
	if (o->circumstance != DTSS_CIRCUMSTANCE_DECLINED) {
		if (o->cause == DTSS_CAUSE_RELEASED)
			o->message = NULL; /* It would explain a release that does not happen. */
		o->circumstance = DTSS_CIRCUMSTANCE_NONE;
		o->delay_ms = o->has_stored = 0;
	}
	o->cause = stop;
}

int dtss_attempt_classify(const struct dtss_attempt_facts *facts, struct dtss_typed_outcome *ret_outcome)
{
	struct dtss_attempt_facts f;
	struct dtss_typed_outcome o;

	if (size_import(&f, sizeof f, facts) != 0 || !facts_are_valid(&f) || ret_outcome->size == 0)
		return DTSS_E_INVALID;
	if (f.delay_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	o = classify_end(&f);
	classify_stop(f.stop, &o);
	o.size = ret_outcome->size;
	memset(ret_outcome, 0, o.size);
	memcpy(ret_outcome, &o, o.size < sizeof o ? o.size : sizeof o);
	return 0;
}

int dtss_error_is_outage(int error)
{
	return error == DTSS_E_NOT_LEADER || error == DTSS_E_UNKNOWN || error == DTSS_E_NOSPC || error == DTSS_E_IO ||
	       error == DTSS_E_NOMEM || error == DTSS_E_BUSY || error == DTSS_E_EPOCH || error == DTSS_E_BUG;
}

int dtss_error_is_temporary(int error)
{
	return dtss_error_is_outage(error) || error == DTSS_E_FULL || error == DTSS_E_AGAIN;
}
