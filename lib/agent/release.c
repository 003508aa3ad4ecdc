/* SPDX-License-Identifier: MIT */
#include <dtss/version.h>
#include "agent/agent.h"
#include "agent/tune.h"

/*
 * A worker takes tasks only from a scheduler of its own release or later. Any new leader may be of another release, and an
 * assignment does not state one, so an attempt stays QUEUED until the release of its epoch is known.
 *
 *      assignment ──► the release is unknown ── response ──┬── recent enough, or not stated ──► START
 *                                                          └── too old ──► returned unstarted; no slot is offered
 */
#define RELEASE_UNSTATED 1 /* stands for a response whose release is 0 */

int agent_scheduler_is_stated(const struct dtss_agent *a)
{
	return a->scheduler_release > RELEASE_UNSTATED;
}

int agent_scheduler_is_too_old(const struct dtss_agent *a)
{
	return agent_scheduler_is_stated(a) && a->scheduler_release < a->release;
}

/* Every supported scheduler is recent enough for a worker of an earlier release, so only a current worker waits. */
int agent_awaits_release(const struct dtss_agent *a, const struct agent_attempt *t)
{
	const int is_known = a->scheduler_release != 0 && t->epoch <= a->release_epoch;

	return t->state == AGENT_QUEUED && a->release == DTSS_RELEASE && !is_known;
}

void agent_release_check(struct dtss_agent *a, struct agent_attempt *t)
{
	if (agent_awaits_release(a, t)) {
		agent_changed(a);
	} else if (t->state == AGENT_QUEUED && agent_scheduler_is_too_old(a)) {
		agent_stop(a, t, DTSS_CAUSE_RELEASED, 0);
		agent_prefetch_outcome(t); /* The scheduler may have granted it as a prefetched attempt. */
	}
}

void agent_release_learn(struct dtss_agent *a, uint64_t epoch, uint32_t release)
{
	const int was_too_old = agent_scheduler_is_too_old(a);

	a->scheduler_release = release != 0 ? release : RELEASE_UNSTATED;
	a->release_epoch = epoch;
	if (agent_scheduler_is_too_old(a) != was_too_old)
		agent_changed(a);
	for (size_t i = 0; agent_scheduler_is_too_old(a) && i < a->count; i++)
		agent_release_check(a, a->attempts[i]);
}
