/* SPDX-License-Identifier: MIT */
#include "sim/sim.h"

/* Promotions and bulk requests replace other calls in a few runs. Nothing is drawn, so all other runs keep their choices. */

int client_promotes(const struct sim *s, const struct sim_call *call)
{
	return call->ask == ASK_EXPLAIN && s->sched_cfg.seed % 11 == 3;
}

int client_stops_in_bulk(const struct sim *s, const struct sim_call *call)
{
	return (call->ask == ASK_CANCEL || call->ask == ASK_HOLD) && s->sched_cfg.seed % 11 == 7 &&
	       !client_asks_once(call, &s->clients[call->client].jobs[call->index]);
}

int client_keeps_barrier(uint64_t id)
{
	return id % 2 == 1;
}

/* The request is a last page with one task. Its barrier also selects all older tasks, which must start once it has ended. */
int client_bulk_deliver(struct sim *s, uint32_t scheduler, struct dtss_request *r)
{
	const uint64_t id = r->u.task.v;
	const struct dtss_task_query query = { .size = sizeof query, .after = id - 1 };
	const struct dtss_many many = { .size = sizeof many,
					.verb = r->type,
					.flags = client_keeps_barrier(id) ? DTSS_MANY_KEEP_BARRIER : 0,
					.query = &query,
					.below = id + 1 };

	r->type = DTSS_REQUEST_MANY;
	r->u.many = &many;
	return link_request(s, scheduler, r);
}
