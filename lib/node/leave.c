/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/node.h"

/* A scheduler that goes in good order. Its leave is told when it is stored, like everything else; and should the store fail
 * meanwhile, the node does not begin once more. Neither does one that stands by. */
static int node_leave_begin(struct dtss_node *n, struct dtss_time now, uint64_t away_ms)
{
	int rc;

	if (n->state == DTSS_NODE_LEADING) {
		rc = node_engine_leave(n, now, away_ms);
		if (rc < 0)
			return rc;
		n->away_ms = away_ms;
		n->leave_seq = dtss_sched_seq(n->sched);
		n->dirty = 1;
		node_guests_recall(n);
	}
	n->leaving = 1;
	return 0;
}

int dtss_node_leave(struct dtss_node *node, struct dtss_time now, uint64_t away_ms)
{
	int rc;

	DTSS_ASSERT(node != NULL);
	if (away_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	node_enter(node);
	rc = node->leaving ? 0 : node_leave_begin(node, now, away_ms);
	if (rc < 0)
		return rc;
	if (node->away_ms == 0 || node->state != DTSS_NODE_LEADING)
		return 0;
	return node->stored < node->leave_seq || node->replies != NULL || absence_untold(node->sched) > 0;
}
