/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_STEPS_H
#define DTSS_NODE_STEPS_H

#include <dtss/store.h>
#include <dtss/task.h>

/* Steps that are done, among the streams of logs: each attempt that records one begins with all that it knew. */
struct dtss_node;
struct node_request;
struct node_steps;

/* The steps that the next attempt of the task begins with: of the last that recorded any, in it or in a task whose place it
 * took, unless that one succeeded. */
void node_steps_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq);
/* Nobody has recorded any, or who did was removed. */
void node_steps_none(struct dtss_node *n, struct node_request *r);
/* 1: the lease was lost while a step was being stored, so that the next attempt may not have seen it. */
int node_steps_too_late(const struct dtss_node *n, const struct node_request *r, const struct dtss_store_done *done);
/* 1: there are none where it looked, and it looks on. */
int node_steps_go_on(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);

#endif
