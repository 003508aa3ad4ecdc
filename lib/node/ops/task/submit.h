/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SUBMIT_H
#define DTSS_NODE_SUBMIT_H

#include "node/kernel/node.h"

/*
 * Returns 1 if the submission would create a task, 0 if all its idempotency keys are known, or DTSS_E_INVALID.
 *
 * S2: the engine answers a repeated submission from its keys alone. Such a submission goes to the engine at once, even if
 * the store is full or a dependency has been removed since.
 */
int node_submit_adds(const struct dtss_node *n, const struct dtss_task_spec *specs, size_t count);

#endif
