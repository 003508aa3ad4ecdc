/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ONCE_H
#define DTSS_NODE_ONCE_H

#include "node/kernel/keep.h"

struct dtss_node;
struct node_request;

const struct dtss_once *node_once_keep(struct keep *k, const struct dtss_once *once); /* a copy; NULL stays NULL */
/* Before the engine does anything for r, of count parts. 1: it was answered, for it was done before, or is refused. */
int node_once_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t count);
void node_once_end(struct dtss_node *n, struct node_request *r); /* it was done, and r->answer says how */
/* Is called for an error response. Duplicates of r that are still in progress will fail in the same way. */
void node_once_refused(struct dtss_node *n, const struct node_request *r, int error);

/* --- receipt.c: the same two for a request whose part is ONCE_RECEIPT --- */
#define ONCE_RECEIPT UINT64_MAX
int node_receipt_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r);
void node_receipt_end(struct dtss_node *n, struct node_request *r);

/* --- engine.c --- */
int node_engine_once(struct dtss_node *n, struct dtss_time now, const struct dtss_once *once, dtss_task_id *ret_ids,
		     uint8_t *ret_flags, size_t count);
void node_engine_once_done(struct dtss_node *n, struct dtss_time now, const struct dtss_once *once,
			   const dtss_task_id *ids, const uint8_t *flags, size_t count);

#endif
