/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RECALL_H
#define DTSS_NODE_RECALL_H

#include "node/kernel/request.h"

/*
 * Runs an operation on r->task. If the task is prefetched, it is recalled first, and the operation runs once the task is back
 * or has started, or after PREFETCH_RECALL_MS.
 */
void node_recall_then(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *operation);
/* Returns 1 if it keeps a complete response back, because a task that the request stops could still start. */
int node_recall_delays(struct dtss_node *n, struct node_request *r);
/* Continues the waiting requests. It must precede the tick, which would assign a returned task again. Returns 1 if any went on. */
int node_recall_round(struct dtss_node *n, struct dtss_time now);
/* Returns when node_recall_round() is due. n->recalling must not be empty. */
uint64_t node_recall_next_ns(const struct dtss_node *n);

#endif
