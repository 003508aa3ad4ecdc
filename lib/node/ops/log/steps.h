/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_STEPS_H
#define DTSS_NODE_STEPS_H

#include <dtss/store.h>
#include <dtss/task.h>

/* Finds the stream that has a task's steps. Every such stream begins with all the steps that its attempt inherited. */
struct dtss_node;
struct node_request;
struct node_steps;

/*
 * Reads OP_LOG(r).chunk from the newest stream of steps: that of one of the task's attempts, or of a task that it retries, unless
 * that one succeeded. A LOG_READ is answered with the bytes. For a LOG_APPEND, they go to node_append_resume().
 */
void node_steps_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq);
/* Returns 1 if the request is in such a search. */
int node_steps_is_searching(const struct node_request *r);
/* Ends the search: nobody has recorded any steps, or the task that did was removed. */
void node_steps_none(struct dtss_node *n, struct node_request *r);
/* Takes the result of a read of the search. Returns 1 if the search goes on or has answered, and 0 if this is the stream. */
int node_steps_go_on(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);

/* A principal with the role reader sees no payloads, so it must not see the values of received messages either. */

/* Widens the read of steps in OP_LOG(r).chunk for such a principal. */
void node_steps_begin_read(struct node_request *r);
/* Overwrites those values with zeros, and cuts the response to the requested page. data is the response's, or NULL. */
void node_steps_hide_messages(struct node_request *r, uint8_t *data);

#endif
