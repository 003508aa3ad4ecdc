/* SPDX-License-Identifier: MIT */
#include "agent/retag.h"
#include "agent/agent.h"
#include "base/check.h"

void agent_retag(struct dtss_agent *a, struct dtss_time now, const char **tags, size_t count)
{
	DTSS_ASSERT(count <= DTSS_WORKER_TAGS_MAX);
	DTSS_ASSERT(tags != NULL);
	agent_enter(a, now);
	a->tags = tags;
	a->tag_count = count;
	agent_changed(a);
}
