/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/kernel/catch_up.h"
#include "node/kernel/node.h"
#include "node/kernel/recall.h"

#define NODE_SHRINK_MS 5000

/* Resumes one deferred request, so that a step stays short. Returns 1 if there was one. */
static int node_step_later(struct dtss_node *n, struct dtss_time now)
{
	struct node_request *r = n->later.head;

	if (r == NULL)
		return 0;
	node_queue_remove(r);
	node_request_resume(n, now, r, NULL);
	return 1;
}

/* Hands answered parts to their requests, until one of them has done a step's worth of work. */
static void node_step_parts(struct dtss_node *n, struct dtss_time now)
{
	struct node_request *part;

	while ((part = n->parts.head) != NULL) {
		node_queue_remove(part);
		if (part->whole->part_done(n, now, part))
			return;
	}
}

/* A steady load pays for growing again only once in NODE_SHRINK_MS. The node does not wake up for this. */
static void node_step_shrink(struct dtss_node *n, struct dtss_time now)
{
	if (n->sched == NULL || now.mono_ns < n->shrink_ns || !sched_shrink(n->sched))
		return;
	n->shrink_ns = node_ns_after(now, NODE_SHRINK_MS);
	if (n->event_count == 0 && n->event_cap * sizeof *n->events > SCHED_KEPT_BYTES) {
		n->mem.release(n->mem.ctx, n->events, n->event_cap * sizeof *n->events);
		n->events = NULL;
		n->event_cap = 0;
	}
}

int dtss_node_step(struct dtss_node *node, struct dtss_time now)
{
	int i, more = 1;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	node_enter(node);
	node->wall_ns = now.wall_ns;
	node_events_drop(node);
	node_step_shrink(node, now);
	node_step_parts(node, now);
	for (i = 0; i < NODE_STEP_ROUNDS && more; i++) {
		more = node_round(node, now);
		if (i == 0) /* A deferred list waits for this round's tick. */
			more |= node_step_later(node, now);
	}
	node_rest(node, more);
	return node->state == DTSS_NODE_FAILED ? node->error : 0;
}

/* Does a store that has no descriptor owe an answer? Then it has it at the next poll. */
static int node_step_owed(const struct dtss_node *n)
{
	int asked;

	if (n->cfg.wire != NULL)
		return 0;
	asked = n->commit_serial != 0 || n->lead_serial != 0 || n->renew_serial != 0 || n->asked.head != NULL ||
		n->hooks->awaits_store(n) ||
		(n->cluster != NULL && (n->cluster->serial != 0 || n->cluster->standby.serial != 0));

	return asked && n->store->ops->fd(n->store) < 0;
}

uint64_t node_due_ns(const struct dtss_node *node)
{
	uint64_t next;

	if (node->starved)
		return node->fed_ns;
	next = node_earlier(node->wake_ns, node_renew_next_ns(node));
	next = node_earlier(next, node_earlier(node_cluster_next_ns(node), node->hooks->due_ns(node)));
	if (node->recalling.head != NULL)
		next = node_earlier(next, node_recall_next_ns(node));
	if (node->catching_up.head != NULL)
		next = node_earlier(next, node_catch_up_next_ns(node));
	if (node->client != NULL)
		next = node_earlier(next, node->client->due_ns(node));
	if (node->sched != NULL && !node->quiet && !node->leaving)
		next = node_earlier(next, node_earlier(dtss_sched_next_ns(node->sched), node_pause_next_ns(node)));
	if (node->agent != NULL)
		next = node_earlier(next, node->worker->due_ns(node));
	return next;
}

uint64_t dtss_node_next_ns(const struct dtss_node *node)
{
	if (!node_is_own(node))
		return DTSS_NEVER;
	return node->dirty || node->forked || node_step_owed(node) ? 0 : node_due_ns(node);
}
