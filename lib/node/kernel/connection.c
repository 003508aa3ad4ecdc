/* SPDX-License-Identifier: MIT */
#include <dtss/connection.h>
#include "core/driver.h"
#include "node/kernel/node.h"

void dtss_node_connection_closed(struct dtss_node *node, struct dtss_time now, const char *worker, uint64_t incarnation,
				 uint64_t heartbeat)
{
	DTSS_ASSERT(node != NULL && worker != NULL);
	if (!node_is_own(node) || node->sched == NULL)
		return;
	if (disconnect_is_current(node->sched, worker, incarnation, heartbeat) &&
	    node_engine_disconnect(node, now, worker) == 0)
		node->dirty = 1;
}
