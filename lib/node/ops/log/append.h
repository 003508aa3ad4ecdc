/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_APPEND_H
#define DTSS_NODE_APPEND_H

#include <dtss/node.h>
#include <dtss/store.h>

/* Stores an attempt's data in the right place of the right stream, which may hold the data of earlier attempts too. */
struct node_request;

/* Returns 1 for a stream that a resumed run continues. */
int node_append_is_continued(uint32_t stream);
/* Checks the size of a chunk of steps. Returns 0 if it has answered the request with an error. */
int node_append_check_steps(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk);
/* Refuses OP_LOG(r).chunk and returns 1 if it belongs to a job's log, and the store is too near its size limit for that. */
int node_append_drop_log(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Stores a chunk that r->task may append, and answers the request. The chunk need not outlive the call. */
void node_append_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_log_chunk *chunk);
/* Takes the store's response for a request that has OP_LOG(r).append. */
void node_append_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done);
/* Answers an append of steps whose offset lies beyond all the steps that the task has. */
void node_append_refuse_gap(struct dtss_node *n, struct node_request *r);

#endif
