/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_OUTCOME_H
#define DTSS_CODEC_OUTCOME_H

#include <dtss/outcome.h>

#define OUTCOME_TEXT_SIZE (DTSS_DETAIL_LEN_MAX + 1)
#define OUTCOME_WARNING_MARK "warn=" /* A packed detail without these bytes has no warning. */

/* Like dtss_outcome_pack(), for an outcome that is known to be valid. Its size is ignored, and its strings may be in text. */
struct dtss_outcome outcome_pack(const struct dtss_typed_outcome *o, char text[OUTCOME_TEXT_SIZE]);
/* Like dtss_outcome_unpack(), but it sets the size. Returns the end of the detail from the message on, or NULL if there is none. */
const char *outcome_unpack(const struct dtss_outcome *packed, struct dtss_typed_outcome *ret, char *text);
/* These two convert only the err field, for callers that keep an outcome in its packed form. */
int32_t outcome_pack_err(const struct dtss_typed_outcome *o);
uint32_t outcome_circumstance(int32_t packed_err);
/*
 * Returns 1 for a snooze without a delay, which is how a worker reports a handler that its shutdown has interrupted. A handler's
 * own snooze lasts at least 1 ms.
 */
int outcome_is_interruption(uint32_t cause, int32_t packed_err);
/* Returns the enum dtss_control of an outcome, and its delay unless ret_delay_ms is NULL. */
uint32_t outcome_control(const struct dtss_typed_outcome *o, uint64_t *ret_delay_ms);
/* Returns 1 if a duration before this unparsed detail would neither cut off its end nor hide a digest or a usage in it. */
int outcome_has_room_for_duration(const char *detail);

/* Returns 1 if an outcome with a parsed detail is a failure to start a program that does not exist. */
int outcome_lacks_program(const struct dtss_typed_outcome *o);

/* Returns 1 if a released attempt with this circumstance was kept from running by an outage. */
static inline int outcome_is_outage(uint32_t circumstance)
{
	return circumstance == DTSS_CIRCUMSTANCE_TRANSIENT || circumstance == DTSS_CIRCUMSTANCE_STORAGE;
}

/* Returns 1 for a snooze or a suspension. */
static inline int outcome_is_pause(uint32_t cause, uint32_t circumstance)
{
	return cause == DTSS_CAUSE_RELEASED &&
	       (circumstance == DTSS_CIRCUMSTANCE_DELAY || circumstance == DTSS_CIRCUMSTANCE_SUSPENDED ||
		circumstance == DTSS_CIRCUMSTANCE_CONTINUED);
}

/* Returns 1 if the worker has given an attempt back without starting it. A lost attempt may have run unreported. */
static inline int outcome_is_unstarted(uint32_t cause, int64_t started_ns)
{
	return started_ns == 0 && (cause == DTSS_CAUSE_RELEASED || cause == DTSS_CAUSE_REJECTED);
}

/* Returns 1 if the outcome has neither an errno nor a circumstance. */
static inline int outcome_is_plain(const struct dtss_typed_outcome *o)
{
	return o->err == 0 && o->circumstance == DTSS_CIRCUMSTANCE_NONE;
}

/* Returns 1 if a lost attempt with this circumstance does not count against lost_max. */
static inline int outcome_excuses_loss(uint32_t circumstance)
{
	return circumstance == DTSS_CIRCUMSTANCE_LOST_STOPPING || circumstance == DTSS_CIRCUMSTANCE_LOST_SHARED;
}

#endif
