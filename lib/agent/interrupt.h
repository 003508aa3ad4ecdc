/* SPDX-License-Identifier: MIT */
#ifndef DTSS_AGENT_INTERRUPT_H
#define DTSS_AGENT_INTERRUPT_H

#include <dtss/agent.h>

/*
 * For the in-process worker, just before dtss_agent_ended(): the attempt succeeded before the program retrieved the stop
 * request, so its work is complete. A cancellation or a run timeout still takes precedence.
 */
void agent_not_interrupted(struct dtss_agent *a, uint64_t fence);

#endif
