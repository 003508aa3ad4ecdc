/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Graceful shutdown. Agents learn of the grace period only once it is stored. If the store fails meanwhile, the node does not
 * try to lead again, and neither does a standby.
 *
 * A leader with a current standby grants no grace period, because the standby would have to wait it out for dead workers.
 */
static int node_leave_begin(struct dtss_node *n, struct dtss_time now, uint64_t away_ms)
{
	int rc;

	if (node_grace_has_standby(n))
		away_ms = 0;
	rc = node_engine_leave(n, now, away_ms);
	if (rc < 0)
		return rc;
	n->away_ms = away_ms;
	n->leave_seq = dtss_sched_seq(n->sched);
	n->dirty = 1;
	if (away_ms > 0 && n->server != NULL)
		n->server->recall(n);
	return 0;
}

/* The standby may have shut down a moment ago, so the members are read again. Returns 1 until that is done. */
static int node_leave_reads(struct dtss_node *n)
{
	struct node_cluster *c = n->cluster;

	if (c == NULL)
		return 0;
	if (!n->leaving) {
		c->grace.leave_after = n->serial;
		c->due_ns = 0;
		n->dirty = 1;
	}
	return c->read_serial <= c->grace.leave_after;
}

int dtss_node_leave(struct dtss_node *node, struct dtss_time now, uint64_t away_ms)
{
	int leads, rc = 0;

	DTSS_ASSERT(node != NULL);
	if (away_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	node_enter(node);
	leads = node->state == DTSS_NODE_LEADING && node->sched != NULL;
	if (leads && node->leave_seq == 0)
		rc = node_leave_reads(node) ? 1 : node_leave_begin(node, now, away_ms);
	if (rc >= 0)
		node->leaving = 1;
	if (rc != 0 || !leads)
		return rc;
	if (node->away_ms == 0)
		return node->cluster != NULL && node->stored < node->leave_seq;
	return node->stored < node->leave_seq || node->replies != NULL || absence_untold(node->sched) > 0;
}
