/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "base/check.h"

void dtss_agent_again(struct dtss_agent *a, struct dtss_time now)
{
	size_t i;

	DTSS_ASSERT(a->count <= a->cap);
	agent_enter(a, now);
	for (i = 0; i < a->count; i++)
		a->attempts[i]->started_told_ns = a->attempts[i]->ended_told_ns = 0;
	agent_changed(a);
	DTSS_ASSERT(a->changed);
}
