/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RESULT_H
#define DTSS_NODE_RESULT_H

#include <dtss/store.h>

/* What attempts leave for others, among the streams of their logs. */
struct dtss_node;
struct node_request;

/* A client's LOG_READ with this attempt number needs no GET beside it; see "Results and steps" in dtss_link(7). */
#define RESULT_OF_SUCCESS UINT32_MAX

/* 0: it cannot be, which was answered. */
int node_result_check(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk);
/* 1: the attempt was lost, and its success would still be believed. DTSS_E_NOMEM. */
int node_result_late(const struct dtss_node *n, dtss_task_id task, uint64_t fence);
/* Makes of it what is stored. DTSS_E_NOMEM. */
int node_result_frame(struct node_request *r, struct dtss_log_chunk *chunk);
/* Turns the client's OP_LOG(r).chunk into the first read from the store. */
void node_result_begin_read(struct node_request *r);
/* Into the answer. 1: it is large, so read OP_LOG(r).chunk again. DTSS_E_NOT_FOUND: there is none; DTSS_E_VERSION, DTSS_E_CORRUPT,
 * DTSS_E_NOMEM. */
int node_result_read(struct node_request *r, const struct dtss_log_chunk *stored);

#endif
