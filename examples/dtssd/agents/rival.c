/* SPDX-License-Identifier: MIT */
#include "dtssd/agents/rival.h"

#include <string.h>
#include "common/names.h"
#include "common/packed.h"

/* After a restart or a failover of the scheduler, a live agent reconnects within this time. */
#define RECONNECT_NS UINT64_C(5000000000)

/* Returns 1 if a new agent would replace the worker's, and has no proof that that one has ended. */
static int would_evict(const struct dtss_heartbeat *beat, const struct dtss_worker_view *worker)
{
	char proof[DTSS_TAG_LEN_MAX + 1];

	if (beat->incarnation <= worker->incarnation || beat->epoch != 0)
		return 0;
	packed_replaces_tag(proof, worker->incarnation);
	return !names_include(beat->tags, beat->tag_count, proof);
}

static int may_be_other_boot(const struct rival *newcomer, const struct rival *registered,
			     const struct dtss_worker_view *worker)
{
	if (!newcomer->boot[0])
		return 0;
	if (!registered)
		return worker->last_seen_ns == 0;
	return registered->boot[0] && strcmp(registered->boot, newcomer->boot) != 0;
}

static int may_be_alive(const struct rival *rival, const struct dtss_worker_view *worker, uint64_t now_ns)
{
	if (worker->stopping || worker->status == DTSS_WORKER_OFFLINE)
		return 0;
	if (worker->last_seen_ns == 0)
		return now_ns - rival->since_ns < RECONNECT_NS;
	return worker->status == DTSS_WORKER_ONLINE;
}

int rival_check(struct rival *newcomer, const struct dtss_heartbeat *beat, const struct rival *registered,
		const struct dtss_worker_view *worker, uint64_t now_ns, struct problem *p)
{
	if (!would_evict(beat, worker) || !may_be_other_boot(newcomer, registered, worker))
		return 0;
	if (newcomer->since_ns == 0) {
		newcomer->since_ns = now_ns;
		newcomer->seen_ns = worker->last_seen_ns;
	}
	if (!may_be_alive(newcomer, worker, now_ns))
		return 0;
	if (worker->last_seen_ns == newcomer->seen_ns)
		return problem_set(p, DTSS_E_AGAIN,
				   "name conflict: waiting to see whether the last agent named %s still runs",
				   beat->name);
	return problem_set(
		p, DTSS_E_CONFLICT,
		"name conflict: an agent named %s is running on another machine; stop that agent first, or give "
		"this one its own --name or invitation",
		beat->name);
}
