/* SPDX-License-Identifier: MIT */
#include "node/kernel/catch_up.h"
#include "node/kernel/node.h"
#include "node/kernel/recall.h"

uint64_t node_ns_after(struct dtss_time now, uint64_t ms)
{
	if (ms > (DTSS_NEVER - 1 - now.mono_ns) / NS_PER_MS)
		return DTSS_NEVER - 1;
	return now.mono_ns + ms * NS_PER_MS;
}

void node_enter(struct dtss_node *n)
{
	DTSS_ASSERT(n != NULL);
	if (n->client != NULL)
		n->client->enter(n);
	if (n->given == NULL)
		return;
	node_request_free(n, n->given);
	n->given = NULL;
}

void node_starve(struct dtss_node *n, struct dtss_time now)
{
	n->starved = 1;
	n->fed_ns = node_ns_after(now, NODE_STARVED_MS);
}

/* Is there memory again? What was lost for it comes again by itself, but not at once; until then nobody else would ask. */
static void node_feed(struct dtss_node *n, struct dtss_time now)
{
	void *probe = n->mem.alloc(n->mem.ctx, NODE_FEED_BYTES);

	if (probe == NULL) {
		node_starve(n, now);
		return;
	}
	n->mem.release(n->mem.ctx, probe, NODE_FEED_BYTES);
	n->starved = 0;
}

/* Without memory it would be at once for nothing, again and again. */
void node_rest(struct dtss_node *n, int more)
{
	n->dirty = (more || n->later.head != NULL || n->parts.head != NULL) && !n->starved;
	if (n->cluster != NULL)
		n->cluster->shown = n->cluster->read_serial != 0;
	node_sleep(n);
}

static int node_tick(struct dtss_node *n, struct dtss_time now)
{
	int i;

	if (n->sched == NULL || n->quiet || n->leaving)
		return 0;
	for (i = 0; i < NODE_ROUND_TICKS && dtss_sched_next_ns(n->sched) <= now.mono_ns; i++) {
		if (node_engine_tick(n, now) < 0) {
			node_starve(n, now); /* it stays due */
			return 0;
		}
	}
	i = n->hooks->tick(n, now);
	if (i < 0)
		node_starve(n, now);
	return i > 0 || dtss_sched_next_ns(n->sched) == 0; /* it has more to do at once */
}

/* A poll syncs what the store was given. Output and results wait for this round's batch instead, and share its fsync. */
static int node_append_waits(const struct dtss_node *n)
{
	for (const struct node_request *r = n->asked.head; r != NULL && n->commit_serial == 0; r = r->next)
		if (r->answer.type == DTSS_REQUEST_LOG_APPEND && (r == n->asked.head || r->seq > n->stored))
			return 1;
	return 0;
}

/* Messages come before the tick: a report that is here already must not lose against its own lease. */
int node_round(struct dtss_node *n, struct dtss_time now)
{
	int more, acted;

	n->wall_ns = now.wall_ns;
	n->mono_ns = now.mono_ns;
	node_awake(n, now);
	n->wall_offset = (uint64_t)now.wall_ns - now.mono_ns;
	if (n->starved)
		node_feed(n, now);
	if (n->client != NULL)
		return n->client->round(n, now);
	n->again = 0;
	more = node_renew(n, now);
	more |= node_wake(n, now);
	more |= node_cluster_round(n, now);
	if (!node_append_waits(n))
		more |= node_store_poll(n, now);
	if (n->agent != NULL)
		more |= n->worker->pump(n, now);
	more |= node_messages(n, now);
	if (n->recalling.head != NULL)
		more |= node_recall_round(n, now);
	if (n->catching_up.head != NULL)
		more |= node_catch_up_round(n, now);
	node_grace_round(n, now);
	node_pause_round(n, now);
	more |= node_tick(n, now);
	more |= n->hooks->work(n, now);
	more |= node_commit(n, now);
	more |= node_store_poll(n, now);
	more |= n->hooks->stored(n, now);
	more |= acted = node_actions(n, now);
	if (n->server != NULL)
		more |= n->server->round(n, acted);
	if (n->trace.hooks != NULL)
		n->trace.hooks->round(n, now);
	more |= node_answers_release(n, now);
	node_replies_release(n);
	return more || n->again;
}
