/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_LOG_H
#define DTSS_NODE_LOG_H

#include <dtss/node.h>

/* What attempts write, read and leave. */
struct node_request;

void node_log_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq);
void node_log_ask(struct dtss_node *n, struct node_request *r, uint32_t type, const struct dtss_log_chunk *chunk,
		  uint64_t seq);

#endif
