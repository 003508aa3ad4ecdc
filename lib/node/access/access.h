/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ACCESS_H
#define DTSS_NODE_ACCESS_H

#include "node/kernel/node.h"

/*
 * Authorisation. A request without a principal passes none of these steps:
 *
 *      rules.c      May the role make this type of request?
 *      admit.c      May it use the objects that the request names? Finished tasks are read from the store for that.
 *        specs.c, schedules.c, groups.c, workers.c
 *      (the request runs; lists ask node_access_lists() about each task)
 *      response.c   The response is filtered and redacted; events.c does so for events.
 *
 * An int result is 1 if the function has answered the request, unless its comment says otherwise.
 */

/* --- principal.c --- */
int access_is_valid(const struct dtss_principal *p);
const struct dtss_principal *access_keep(struct keep *k, const struct dtss_principal *p); /* a copy; NULL stays NULL */
int access_manages(const struct dtss_principal *p);   /* 1 for NULL, an admin and an operator */
int access_reads_all(const struct dtss_principal *p); /* the same, and for a reader of all queues */
int access_owns(const struct dtss_principal *p, const struct dtss_task_spec *spec);
int access_same_owner(const struct dtss_task_spec *a, const struct dtss_task_spec *b);
int access_has_name(const struct dtss_principal *p, const char *worker, size_t len);
int access_has_user(const struct dtss_principal *p, const char *user); /* 1 also for no user */
int access_has_queue_hash(const struct dtss_principal *p, uint64_t hash);
const char *access_queue(const struct dtss_task_spec *spec);

/* --- rules.c --- */
/* The text of a denial is a sentence, which clients print after "permission denied: ". */
enum access_list { ACCESS_QUEUES, ACCESS_USERS, ACCESS_NAMES };
/* Writes that the value is not in this list of the principal, and what the list contains. */
void access_not_listed(char *ret, size_t cap, const struct dtss_principal *p, enum access_list list, const char *value);
int node_deny(struct dtss_node *n, struct node_request *r, const char *field, const char *reason, size_t index);
int node_deny_unlisted(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p, const char *field,
		       enum access_list list, const char *value, size_t index);
/* roles names those that may, such as "admin or operator to drain a worker". */
void access_wrong_role(char *ret, size_t cap, const struct dtss_principal *p, const char *roles);
int node_deny_role(struct dtss_node *n, struct node_request *r, const char *roles);
int node_access_role(struct dtss_node *n, struct node_request *r);
/* Gives a new request its principal, and moves its idempotency key into that principal's scope. */
int node_access_enter(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p);

/* --- admit.c --- */
/* Takes the place of node_request_run(), and calls it if the request is allowed. */
void node_access_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request);
void node_access_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done);
void node_access_ask(struct dtss_node *n, struct node_request *r, uint64_t task); /* goes on at NODE_STAGE_ACCESS */
/* Returns 0 and the task that was asked for, which the caller frees; DTSS_E_NOT_FOUND, or an error. */
int node_access_found(struct dtss_node *n, uint64_t task, const struct dtss_store_done *done, struct node_found *ret);

/* --- specs.c --- */
/* Checks the queue and the user of a task that runs with the rights of p. */
int node_access_runs(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
		     const struct dtss_task_spec *spec, size_t index);
/* Gives a task without a queue the default queue of p. */
int node_access_default_queue(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			      struct dtss_task_spec *spec);
/* Checks a valid specification, and gives it its owner, which may be NULL. */
int node_access_stamp(struct dtss_node *n, struct node_request *r, struct dtss_task_spec *spec, const char *owner,
		      size_t index);
/* Returns owner, or NULL if the key of a valid specification names a task of that owner from before the first token. */
const char *node_access_key_owner(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner);
/* Replaces the request's specifications by stamped, shallow copies. */
int node_access_submit(struct dtss_node *n, struct node_request *r, struct dtss_request *request);

/* --- groups.c --- */
int node_access_sees_group(const struct dtss_node *n, const struct dtss_principal *p,
			   const char *name); /* 1: it does */
int node_access_group(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
/* Checks the groups that a submitter's task joins and waits for. */
int node_access_joins(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index);
/* Returns 1 if a scheduled task would join or wait for a group of another owner. */
int node_access_intrudes(const struct dtss_node *n, const struct dtss_task_spec *spec);

/* --- schedules.c --- */
void node_access_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_schedule_request *request);
/* Checks an operation on an existing schedule. */
int node_access_schedule_op(struct dtss_node *n, struct node_request *r, uint32_t what,
			    const struct dtss_schedule *def);

/* --- workers.c --- */
void node_access_heartbeat(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_heartbeat *heartbeat);
int node_access_append(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);

/* --- response.c --- */
int node_access_lists(const struct node_request *r, const struct dtss_task_view *task); /* 1: the list includes it */
void node_access_response(struct dtss_node *n, struct node_request *r);
void node_access_for_release_2(struct node_request *r); /* Removes what a client of 0.2 cannot decode. */

/* --- events.c --- */
/* Answers with those of the response's events that the principal may read. They must be in the request's arena. */
void node_access_events(struct dtss_node *n, struct node_request *r);
void node_access_events_found(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);

/* --- names.c --- */
/* Must come before the next three. With look_ahead, the tasks of the following events are cached too. DTSS_E_NOMEM. */
int names_prepare(struct dtss_node *n, const struct dtss_event *events, size_t count, int look_ahead);
/* These two copy the names into an arena. If copy is NULL, the names are valid until the next call. */
const char *names_worker(struct dtss_node *n, uint64_t number, struct keep *copy); /* "": it was forgotten */
/* Fills in the task's members of info. DTSS_E_NOT_FOUND: only the store can have the task. DTSS_E_NOMEM. */
int names_task(struct dtss_node *n, uint64_t id, struct keep *copy, struct dtss_event_info *info);
int names_remember(struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec); /* NULL: it was removed */
void node_access_note(struct dtss_node *n, const struct dtss_event *event); /* for each new, durable event */
void node_access_close(struct dtss_node *n);

#endif
