/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AGENT_RETAG_H
#define DTSS_AGENT_RETAG_H

#include <dtss/agent.h>

/* Replaces all tags, including the release tag. The array is borrowed until the next call or until the agent is freed. */
void agent_retag(struct dtss_agent *a, struct dtss_time now, const char **tags, size_t count);

#endif
