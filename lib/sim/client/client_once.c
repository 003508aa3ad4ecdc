/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/sim.h"

/*
 * What is to be done once, however often the network, or the client itself, repeats it. Half of the jobs ask so, and half
 * of all that is about none: not drawn, so that the choices of older runs keep their meaning.
 *
 *      j17.9.0.1   about job 17: what is asked, for the how manieth time since that was decided, for how many jobs
 *      j0.25       a rerun: the 25th request of its client
 *      c812        about no job: that very call; who asks it again means it
 */
static int once_changes(uint32_t ask)
{
	switch (ask) {
	case ASK_SUBMIT:
	case ASK_INVALID:
	case ASK_CANCEL:
	case ASK_HOLD:
	case ASK_RELEASE:
	case ASK_RETRY:
	case ASK_REMOVE:
	case ASK_DRAIN:
	case ASK_CORDON:
	case ASK_UNCORDON:
	case ASK_FORGET:
	case ASK_FREE:
	case ASK_SCHEDULE:
		return 1;
	default:
		return 0;
	}
}

int client_asks_once(const struct sim_call *call, const struct sim_job *job)
{
	if (call->ask == ASK_RUN)
		return call->more == RUN_RERUN && call->index % 2 == 1;
	return once_changes(call->ask) && (call->ask < ASK_DRAIN ? job->number : call->serial) % 2 == 1;
}

int client_receipts(const struct sim *s)
{
	return s->sched_cfg.seed % 5 == 2;
}

/* In a fifth of the runs jobs are submitted as an outbox does it. The network delivers old calls late, which the link of an
 * outbox never does, so each submit is a client of its own. */
static void once_receipt(const struct sim *s, const struct sim_call *call, struct dtss_once *once)
{
	if (call->ask != ASK_SUBMIT || !client_receipts(s))
		return;
	once->client = once->key;
	once->part = SIM_RECEIPT;
}

const struct dtss_once *client_once(const struct sim *s, const struct sim_call *call, const struct sim_job *job,
				    struct client_once *ret)
{
	if (!client_asks_once(call, job))
		return NULL;
	memset(&ret->once, 0, sizeof ret->once);
	if (call->ask < ASK_DRAIN)
		snprintf(ret->key, sizeof ret->key, "j%u.%u.%u.%u", job->number, call->ask, call->round,
			 call->ask == ASK_SUBMIT ? job->group : 1);
	else if (call->ask == ASK_RUN)
		snprintf(ret->key, sizeof ret->key, "j0.%u", call->index);
	else
		snprintf(ret->key, sizeof ret->key, "c%llu", (unsigned long long)call->serial);
	ret->once.size = sizeof ret->once;
	ret->once.key = ret->key;
	ret->once.client = call->ask < ASK_DRAIN || call->ask == ASK_RUN ? "j" : "c";
	ret->once.hash = call->ask;
	once_receipt(s, call, &ret->once);
	return &ret->once;
}
