/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RESULTS_CHECK_H
#define DTSS_NODE_RESULTS_CHECK_H

#include "node/ops/ops.h"

/* $DTSS_RESULTS has the result of a named dependency twice, by ID and by name, so a wildcard for all entries counts it twice. */

/* Returns 1 if the command or the condition of a task has such a wildcard. The task has our size, and need not be valid. */
int results_are_all_listed(const struct dtss_task_spec *spec);
/*
 * Refuses such a task, which has this index in the request, if the name of one of its dependencies gets an entry. name may be
 * NULL. Returns 1 if it has answered r.
 */
int results_refuse_name(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index,
			const char *name);

#endif
