/* SPDX-License-Identifier: MIT */
#include "node/ops/ops.h"

/* Background work on runs, one internal request at a time. */

#define WORKER_AGAIN_MS 1000 /* after an error */

void node_runs_answered(struct dtss_node *n, struct node_request *r)
{
	struct node_runs *all = &n->ops->runs;

	if (r != all->worker)
		return;
	all->worker = NULL;
	n->dirty = 1;
	if (r->answer.type != DTSS_REQUEST_RUNS)
		return;
	if (r->answer.result < 0)
		all->due_ns = n->awake_ns + WORKER_AGAIN_MS * NS_PER_MS;
	if ((r->answer.result < 0 || all->after == 0) && node_prune_wants_runs(n))
		n->ops->prune.has_seen_runs = 1;
}

uint64_t node_runs_next_ns(const struct dtss_node *n)
{
	const struct node_runs *all = &n->ops->runs;

	if (all->worker != NULL || n->state != DTSS_NODE_LEADING || n->quiet || n->leaving || n->starved)
		return DTSS_NEVER;
	if (node_prune_wants_runs(n))
		return 0;
	return all->state == RUNS_UPGRADING ||
			       (all->count > 0 && n->ops->retention != NULL && !node_pause_by_operator(&n->pause)) ?
		       all->due_ns :
		       DTSS_NEVER;
}

int node_runs_work(struct dtss_node *n, struct dtss_time now)
{
	struct node_runs *all = &n->ops->runs;
	struct node_request *r;

	if (n->sched != NULL)
		(void)node_runs_ready(n);
	if (all->worker == NULL && all->removals.head != NULL) {
		run_expire_next(n, now);
		return 1;
	}
	if (now.mono_ns < node_runs_next_ns(n))
		return 0;
	r = all->worker = node_request_new(n, 0, DTSS_REQUEST_RUNS);
	if (r == NULL) {
		node_starve(n, now);
		return 0;
	}
	r->waited = NODE_GIVEN_UP;
	r->cleanup = node_runs_answered;
	if (all->state == RUNS_UPGRADING)
		run_upgrade(n, r);
	else
		run_expire_records(n, now, r);
	return 1;
}
