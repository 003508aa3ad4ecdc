/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_LOG_H
#define DTSS_NODE_LOG_H

#include <dtss/node.h>

/* What attempts write, read and leave. */
struct node_request;

void node_log_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq);
void node_log_ask(struct dtss_node *n, struct node_request *r, uint32_t type, const struct dtss_log_chunk *chunk,
		  uint64_t seq);
/* Returns 1 if the request's principal may read the payload of a task that it can see, and so the task's log and values. */
int node_log_may_see_payload(const struct node_request *r, const struct dtss_task_view *view);
/* Returns 1 if the attempt at this index continues the steps, log and values of the one before it. */
int node_log_is_continuation(const struct dtss_task_view *view, size_t index);
/* Returns the fencing token under which those streams of the attempt are stored. */
uint64_t node_log_fence(const struct dtss_task_view *view, size_t index);

#endif
