/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CATCH_UP_H
#define DTSS_NODE_CATCH_UP_H

#include "node/kernel/request.h"

/*
 * A row of an outbox counts from its commit, but the node learns of it only when its server has read it. A request that is about to
 * report that something has not come therefore waits for the outboxes to catch up; see dtss_node_outboxes_read().
 */

/* Returns 1 if rows that were committed before this monotonic time may still come. */
int node_outboxes_lag(const struct dtss_node *n, struct dtss_time now, uint64_t needed_ns);
/* Resumes r when the outboxes no longer lag behind needed_ns, or after DTSS_OUTBOX_WAIT_MS. */
void node_catch_up_then(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint64_t needed_ns,
			node_resume *resume);
/* Continues the waiting requests. Returns 1 if any went on. */
int node_catch_up_round(struct dtss_node *n, struct dtss_time now);
/* Returns when node_catch_up_round() is due while a request waits. */
uint64_t node_catch_up_next_ns(const struct dtss_node *n);

#endif
