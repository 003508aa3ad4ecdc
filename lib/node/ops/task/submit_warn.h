/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SUBMIT_WARN_H
#define DTSS_NODE_SUBMIT_WARN_H

#include "node/ops/ops.h"

/*
 * Warns about the idempotency keys and limit keys of tasks that may still be invalid. Returns 0, 1 if it has answered r, or -1
 * if a key is older than the engine, so that only the store has its outcome. Then call node_submit_ask_outcomes().
 */
int node_submit_warn(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);
/* Reads the missing outcomes for r->deps.specs, and then calls node_submit_run(). Returns 0 if none is missing. */
int node_submit_ask_outcomes(struct dtss_node *n, struct node_request *r);

#endif
