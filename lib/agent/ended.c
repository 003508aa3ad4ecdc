/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "agent/tune.h"
#include "codec/outcome.h"
#include "base/check.h"
#include "base/units.h"

/*
 * X3: a process that handles the stop signal may exit with code 0 and leave its work unfinished. Once the driver has been
 * told to stop an attempt, the reason for stopping therefore replaces the cause that the driver reports. An outage may have
 * used up the timeout, so a transient outcome is the exception.
 */
static uint32_t agent_ended_cause(const struct agent_attempt *t, const struct dtss_typed_outcome *outcome)
{
	DTSS_ASSERT(!t->stop_given || t->cause != DTSS_CAUSE_NONE);
	if (t->cause == DTSS_CAUSE_TIMEOUT && outcome->cause == DTSS_CAUSE_RELEASED &&
	    outcome_is_outage(outcome->circumstance))
		return outcome->cause;
	return t->stop_given ? t->cause : outcome->cause;
}

int agent_work_done_at(struct dtss_agent *a, uint64_t fence, uint64_t mono_ns)
{
	struct agent_attempt *t = agent_attempt_find(a, fence);

	if (t == NULL)
		return 0;
	t->timeout_ns = DTSS_NEVER;
	if (t->done_ns == 0 && mono_ns >= t->assigned_ns)
		t->done_ns = mono_ns;
	return agent_attempt_brief(a, t);
}

void dtss_agent_work_done(struct dtss_agent *a, uint64_t fence)
{
	(void)agent_work_done_at(a, fence, a->now.mono_ns);
}

void dtss_agent_not_interrupted(struct dtss_agent *a, uint64_t fence)
{
	struct agent_attempt *t = agent_attempt_find(a, fence);

	if (t != NULL && (t->cause == DTSS_CAUSE_RELEASED || t->cause == DTSS_CAUSE_LOST))
		t->stop_given = 0;
}

int dtss_agent_usage(struct dtss_agent *a, uint64_t fence, uint64_t peak_bytes, uint64_t cpu_ms)
{
	struct agent_attempt *t = agent_attempt_find(a, fence);

	if (t == NULL || !t->given)
		return DTSS_E_NOT_FOUND;
	if (!agent_attempt_alive(t))
		return DTSS_E_STATE;
	t->has_usage = (uint8_t)agent_scheduler_is_stated(a);
	t->peak_kib = peak_bytes / 1024 + (peak_bytes % 1024 != 0);
	t->cpu_ms = cpu_ms;
	return 0;
}

/* The duration excludes the delivery of output, which waits for the scheduler. It is rounded up, because 0 omits it. */
static uint64_t agent_wall_ms(const struct dtss_agent *a, const struct agent_attempt *t)
{
	const uint64_t end_ns = t->done_ns ? t->done_ns : a->now.mono_ns;

	return agent_scheduler_is_stated(a) && t->assigned_ns ? (end_ns - t->assigned_ns) / NS_PER_MS + 1 : 0;
}

int agent_ended(struct dtss_agent *a, struct dtss_time now, uint64_t fence, struct dtss_typed_outcome o)
{
	char digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1];
	struct agent_attempt *t;

	if (o.cause == DTSS_CAUSE_NONE || o.cause > DTSS_CAUSE_CANCEL || o.signal > 255)
		return DTSS_E_INVALID; /* the scheduler would refuse it for ever */
	agent_enter_keeping_floor(a, now);
	t = agent_attempt_find(a, fence);
	if (t == NULL || !t->given)
		return DTSS_E_NOT_FOUND;
	if (!agent_attempt_alive(t))
		return DTSS_E_STATE;
	if (o.circumstance == DTSS_CIRCUMSTANCE_DELAY && agent_ended_cause(t, &o) != o.cause)
		o.circumstance = DTSS_CIRCUMSTANCE_NONE; /* Otherwise a released retry would read as a snooze. */
	o.cause = agent_ended_cause(t, &o);
	if (t->has_image) {
		(void)dtss_outcome_image(&t->outcome, digest);
		o.image_digest = digest;
	}
	o.has_usage = t->has_usage;
	o.peak_kib = t->peak_kib;
	o.cpu_ms = t->cpu_ms;
	o.duration_ms = agent_wall_ms(a, t);
	o.has_duration = o.duration_ms > 0 &&
			 (t->has_usage || (!t->has_image && outcome_has_room_for_duration(o.message)));
	if (o.message != NULL && o.message[0] == '\0' && (t->has_image || o.has_usage || o.has_duration))
		o.message = NULL;
	t->outcome = outcome_pack(&o, t->detail);
	a->ended_total++;
	agent_end(a, t, AGENT_IN_ENDED);
	DTSS_ASSERT(a->ended_total > 0 && a->count <= a->cap);
	return 0;
}

int dtss_agent_ended(struct dtss_agent *a, struct dtss_time now, uint64_t fence, const struct dtss_outcome *outcome)
{
	struct dtss_typed_outcome o;

	DTSS_ASSERT(outcome != NULL);
	(void)outcome_unpack(outcome, &o, NULL); /* The driver's detail passes through unchanged. */
	return agent_ended(a, now, fence, o);
}
