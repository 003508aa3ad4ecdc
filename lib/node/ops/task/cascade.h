/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CASCADE_H
#define DTSS_NODE_CASCADE_H

#include "node/ops/ops.h"

/* The node's part in cancelling the descendants of a job; see core/deps/cascade.h. */

/* These record the engine's functions of the same names in the trace. */
int node_engine_cascade_begin(struct dtss_node *n, struct dtss_time now, uint64_t first, int64_t cancelled_ns);
int node_engine_cascade_announced(struct dtss_node *n, struct dtss_time now, uint64_t first, int64_t cancelled_ns);
int node_engine_cascade_note_parent(struct dtss_node *n, struct dtss_time now, uint64_t first);
int node_engine_cascade_cancel(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t ancestor);

/*
 * Continues a CANCEL that the engine has refused with task_finished. It cancels the remaining descendants of r->task, and repeats
 * that refusal if there are none.
 */
void node_cascade_finished(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Deletes expired cascades. They need no timer, because keeping one longer is harmless. Returns 1 if more are due. */
int node_cascades_expire(struct dtss_node *n, struct dtss_time now);

#endif
