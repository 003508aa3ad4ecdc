/* SPDX-License-Identifier: MIT */
#include "agent/tune.h"
#include "agent/agent.h"
#include "base/check.h"
#include "codec/cut.h"

void agent_retag(struct dtss_agent *a, struct dtss_time now, const char **tags, size_t count)
{
	DTSS_ASSERT(count <= DTSS_WORKER_TAGS_MAX);
	DTSS_ASSERT(tags != NULL);
	agent_enter(a, now);
	a->tags = tags;
	a->tag_count = count;
	a->checked_len = 0;
	agent_prefetch_configure(a);
	agent_changed(a);
}

void agent_delay_starts(struct dtss_agent *a, uint32_t ms)
{
	a->start_delay_ms = ms;
	if (a->changed && a->changed_ns > a->now.mono_ns)
		a->changed_ns = a->now.mono_ns;
}

void dtss_private_amend(struct dtss_agent *a, struct dtss_time now, uint64_t fence, const struct dtss_outcome *outcome)
{
	struct agent_attempt *t;
	int has_detail;

	agent_enter(a, now);
	t = agent_attempt_find(a, fence);
	if (t == NULL || t->state != AGENT_ENDED)
		return;
	has_detail = t->outcome.detail != NULL || outcome->detail != NULL; /* The old one is a measured duration. */
	if (outcome->detail != NULL)
		cut_text(t->detail, sizeof t->detail, outcome->detail);
	t->outcome = *outcome;
	t->outcome.detail = has_detail ? t->detail : NULL;
	t->ended_told_ns = 0;
	agent_changed(a);
}

uint32_t agent_history(const struct dtss_agent *a, uint64_t fence)
{
	const struct agent_attempt *t = agent_attempt_find(a, fence);

	return t != NULL ? t->history : 0;
}

int agent_has_alternative(const struct dtss_agent *a, uint64_t fence)
{
	const struct agent_attempt *t = agent_attempt_find(a, fence);

	return t != NULL && t->has_alternative;
}

uint64_t agent_held_lease_ms(const struct dtss_agent *a)
{
	return a->count > 0 ? a->lease_ms : 0;
}
