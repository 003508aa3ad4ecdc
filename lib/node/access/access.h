/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ACCESS_H
#define DTSS_NODE_ACCESS_H

#include "node/access/audit.h"
#include "node/access/token.h"
#include "node/ops/task/admission.h"

/*
 * Authorisation. A request without a principal passes none of these steps:
 *
 *      rules.c      May the role make this type of request?
 *      admit.c      May it use the objects that the request names? Finished tasks are read from the store for that.
 *        specs.c, schedules.c, workers.c
 *      (the request runs; new tasks pass node_admit(), and lists ask node_access_lists() about each task)
 *      response.c   The response is filtered and redacted; ops/events/filter.c does so for events.
 *
 * An int result is 1 if the function has answered the request, unless its comment says otherwise.
 */

/* --- rules.c --- */
void node_access_attach(struct dtss_node *n); /* installs n->ops->access */
int node_access_role(struct dtss_node *n, struct node_request *r);
/* Gives a new request its principal, and moves its idempotency key into that principal's scope. */
int node_access_enter(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);

/* --- admit.c --- */
/* Takes the place of node_request_run(), and calls it if the request is allowed. */
void node_access_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request);

/* --- request_copy.c --- */
/* Returns a deep copy in r's arena. NULL: the request is invalid or there is no memory, and r was answered. */
struct dtss_request *node_keep_request(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);

/* --- specs.c --- */
/* Gives a task without a queue the default queue of p. */
int node_access_default_queue(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			      struct dtss_task_spec *spec);
/* Gives the default user of p's token to the commands that name none. */
int node_access_default_user(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			     struct dtss_task_spec *specs, size_t count);
/* Checks a valid specification, and gives it its owner, which may be NULL. */
int node_access_stamp(struct dtss_node *n, struct node_request *r, struct dtss_task_spec *spec, const char *owner,
		      size_t index);
/* Returns owner, or NULL if the key of a valid specification names a task of that owner from before the first token. */
const char *node_access_key_owner(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner);
/* Replaces the request's specifications by stamped, shallow copies. */
int node_access_submit(struct dtss_node *n, struct node_request *r, struct dtss_request *request);

/* --- schedules.c --- */
void node_access_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_schedule_request *request);
/* Checks an operation on an existing schedule. */
int node_access_schedule_op(struct dtss_node *n, struct node_request *r, uint32_t what,
			    const struct dtss_schedule *def);

/* --- workers.c --- */
void node_access_heartbeat(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_heartbeat *heartbeat);
/* A principal may describe the workers for which it may send heartbeats. Returns 1 if it has answered the request. */
int node_access_description(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
int node_access_append(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
int node_access_wait(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);

/* --- response.c --- */
/* Makes a variable of shared_env what others than the owner see. Only the umask, which is no secret, keeps its value. */
void node_access_hide_shared(struct dtss_pair *variable);
void node_access_response(struct dtss_node *n, struct node_request *r);

#endif
