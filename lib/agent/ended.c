/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "agent/agent.h"
#include "agent/tune.h"
#include "codec/control.h"
#include "codec/image.h"
#include "codec/usage.h"
#include "base/check.h"
#include "base/units.h"

#define USAGE_WALL_LEN_MAX (sizeof "usage=,,999999999999ms; " - 1)

/*
 * X3: a process that handles the stop signal may exit with code 0 and leave its work unfinished. Once the driver has been
 * told to stop an attempt, the reason for stopping therefore replaces the cause that the driver reports. An outage may have
 * used up the timeout, so a transient outcome is the exception.
 */
static uint32_t agent_ended_cause(const struct agent_attempt *t, const struct dtss_outcome *outcome)
{
	DTSS_ASSERT(!t->stop_given || t->cause != DTSS_CAUSE_NONE);
	if (t->cause == DTSS_CAUSE_TIMEOUT && outcome->cause == DTSS_CAUSE_RELEASED &&
	    outcome->err == DTSS_ERR_TRANSIENT)
		return outcome->cause;
	return t->stop_given ? t->cause : outcome->cause;
}

void agent_work_done_at(struct dtss_agent *a, uint64_t fence, uint64_t mono_ns)
{
	struct agent_attempt *t = agent_attempt_find(a, fence);

	if (t == NULL)
		return;
	t->timeout_ns = DTSS_NEVER;
	t->done_ns = mono_ns >= t->assigned_ns ? mono_ns : 0;
}

void dtss_agent_work_done(struct dtss_agent *a, uint64_t fence)
{
	agent_work_done_at(a, fence, a->now.mono_ns);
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
	t->has_usage = a->scheduler_release >= 3; /* An older scheduler would show the values as part of the message. */
	t->peak_kib = peak_bytes / 1024 + (peak_bytes % 1024 != 0);
	t->cpu_ms = cpu_ms;
	return 0;
}

/* The duration excludes the delivery of output, which waits for the scheduler. It is rounded up, because 0 omits it. */
static uint64_t agent_wall_ms(const struct dtss_agent *a, const struct agent_attempt *t)
{
	const uint64_t end_ns = t->done_ns ? t->done_ns : a->now.mono_ns;

	return a->scheduler_release >= 4 && t->assigned_ns ? (end_ns - t->assigned_ns) / NS_PER_MS + 1 : 0;
}

/* The duration must not cut off the end of a long message, or hide a usage that the driver has written itself. */
static int agent_has_room_for_wall(const struct dtss_outcome *o)
{
	return o->detail == NULL || (dtss_outcome_image(o, NULL) == o->detail &&
				     strlen(o->detail) + USAGE_WALL_LEN_MAX <= DTSS_DETAIL_LEN_MAX);
}

int dtss_agent_ended(struct dtss_agent *a, struct dtss_time now, uint64_t fence, const struct dtss_outcome *outcome)
{
	char digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1], measured[DTSS_DETAIL_LEN_MAX + 1];
	struct agent_attempt *t;

	DTSS_ASSERT(outcome != NULL);
	if (outcome->cause == DTSS_CAUSE_NONE || outcome->cause > DTSS_CAUSE_CANCEL || outcome->signal > 255)
		return DTSS_E_INVALID; /* the scheduler would refuse it for ever */
	agent_enter(a, now);
	t = agent_attempt_find(a, fence);
	if (t == NULL || !t->given)
		return DTSS_E_NOT_FOUND;
	if (!agent_attempt_alive(t))
		return DTSS_E_STATE;
	(void)dtss_outcome_image(&t->outcome, digest);
	t->outcome = *outcome;
	t->outcome.cause = agent_ended_cause(t, outcome);
	if (t->outcome.cause != outcome->cause && outcome->err >= CONTROL_DELAYED)
		t->outcome.err = 0; /* Otherwise a released retry would read as a snooze. */
	t->outcome.detail = NULL;
	if (t->has_usage)
		usage_detail(measured, t->peak_kib, t->cpu_ms, agent_wall_ms(a, t), outcome->detail);
	if (!t->has_usage && !t->has_image && agent_wall_ms(a, t) > 0 && agent_has_room_for_wall(outcome)) {
		usage_wall_detail(t->detail, agent_wall_ms(a, t), outcome->detail);
		t->outcome.detail = t->detail;
	} else if (outcome->detail != NULL || t->has_image || t->has_usage) {
		image_detail(t->detail, digest, t->has_usage ? measured : outcome->detail);
		t->outcome.detail = t->detail;
	}
	a->ended_total++;
	agent_end(a, t, AGENT_IN_ENDED);
	DTSS_ASSERT(a->ended_total > 0 && a->count <= a->cap);
	return 0;
}
