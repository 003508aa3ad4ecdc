/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "base/check.h"

const char *dtss_agent_token(const struct dtss_agent *a, uint64_t fence)
{
	const struct agent_attempt *t;

	DTSS_ASSERT(a != NULL);
	t = agent_attempt_find(a, fence);
	return t != NULL && t->spec != NULL && t->token_size > 0 ? (const char *)t->spec + t->spec_len : NULL;
}
