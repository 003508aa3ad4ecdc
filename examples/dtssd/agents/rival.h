/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RIVAL_H
#define DTSSD_RIVAL_H

#include <stdint.h>
#include <dtss.h>
#include "common/agent_headers.h"
#include "common/problem.h"

/*
 * A newer agent replaces the one that is registered under its name. If it runs in another boot, it is either that machine after a
 * crash, or a rival such as a clone. It therefore waits until the registered agent is heard from again, or has fallen silent.
 */
struct rival {
	char boot[AGENT_BOOT_ID_CAP]; /* "": the agent has not sent it */
	uint64_t since_ns;            /* when it began to wait; 0: it has not */
	int64_t seen_ns;              /* the registered agent's last_seen_ns at that time */
};

/*
 * Decides about a heartbeat of the newcomer, which has the name of this worker. registered is the worker's agent, or NULL if that
 * has not polled this scheduler. Returns 0 if the engine may have the heartbeat. Otherwise it sets the problem, and returns
 * DTSS_E_AGAIN or DTSS_E_CONFLICT.
 */
int rival_check(struct rival *newcomer, const struct dtss_heartbeat *beat, const struct rival *registered,
		const struct dtss_worker_view *worker, uint64_t now_ns, struct problem *p);

#endif
