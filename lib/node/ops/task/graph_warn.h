/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GRAPH_WARN_H
#define DTSS_NODE_GRAPH_WARN_H

#include <dtss/graph.h>
#include "node/ops/ops.h"

/*
 * Refuses tasks whose dependencies are probably mistakes. The tasks have the program's size and need not be valid. flags is for
 * dtss_graph_check(). Returns 1 if it has answered the request.
 */
int node_warn_graph(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count,
		    uint32_t flags);

#endif
