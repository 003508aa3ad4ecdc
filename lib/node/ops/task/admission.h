/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ADMISSION_H
#define DTSS_NODE_ADMISSION_H

#include "node/ops/ops.h"

/*
 * Every task passes node_admit() before it is created, with the current rights of the token that caused it:
 *
 *      submission, outbox row, retry, mark, rerun, manual run, backfill    the caller
 *      the dependents and final tasks of a retry, mark or rerun            the caller, beforehand (deps/followers.h)
 *      a run that the clock, a signal or a file starts; a notification     the owner's stored token
 *
 * The indices of an array and the automatic retries of a task belong to a task that was admitted.
 */
enum admission_flag {
	ADMISSION_UNCAPPED = 1,  /* The task does not run, or the caps are applied later. */
	ADMISSION_UNGROUPED = 2, /* The task's groups are not known yet, or are checked later. */
	ADMISSION_REPLACES = 4,  /* It replaces a task, so its group may be that of a run which has finished. */
	ADMISSION_RIGHTS_ONLY = ADMISSION_UNCAPPED | ADMISSION_UNGROUPED
};

/* Why a task was not admitted, as in struct dtss_problem. */
struct admission_problem {
	const char *field;
	char expected[sizeof((struct node_request *)0)->expected];
};

/*
 * Checks the owner, queue, Unix user and groups of a valid specification against the rights of p, which may be NULL, and then
 * the caps of its queue. flags is a set of enum admission_flag. It changes nothing. Returns 0, or fills in *ret_problem and
 * returns DTSS_E_DENIED, DTSS_E_NOT_FOUND (after_group) or DTSS_E_INVALID (a cap).
 */
int node_admit(struct dtss_node *n, const struct dtss_principal *p, const struct dtss_task_spec *spec, unsigned flags,
	       struct admission_problem *ret_problem);
/* The same for a request. Returns 1 if it has answered r with the refusal of the task that has this index. */
int node_admit_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
		      const struct dtss_task_spec *spec, unsigned flags, size_t index);
/* As node_admit_refuse(), for all tasks of a run of the schedule. */
int node_admit_refuse_run(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			  const struct dtss_schedule *def, unsigned flags);
/*
 * Passes the release gate for the fields of count tasks, as node_gate_refuse() does. Returns 1 if it has answered r. Invalid tasks
 * are left to the engine's checks.
 */
int node_admit_refuse_newer(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_task_spec *specs, size_t count);
/*
 * compat 0.9: a cluster cannot store explicit_zeros and checked_shell during its upgrade. Clients add them by themselves, so they
 * are no reason to refuse a request, except for a 0 that the default of the task's queue would replace. Returns 1 if the caller must
 * pass these tasks to node_drop_fields().
 */
int node_must_drop_fields(const struct dtss_node *n, const struct dtss_task_spec *specs, size_t count);
void node_drop_fields(const struct dtss_node *n, struct dtss_task_spec *spec);
/* As node_admit(), for count tasks of one owner that no request has caused. It may also fail as node_owner_rights() does. */
int node_admit_for_owner(struct dtss_node *n, const struct dtss_task_spec *specs, size_t count, unsigned flags,
			 struct admission_problem *ret_problem);
/*
 * A queue whose caps were lost with its cell admits no task until it is resumed. The first function sets or clears that mark, and
 * fails as node_engine_put() does. The second returns 1 if the queue is marked and paused. queue may be NULL or empty.
 */
int node_caps_mark_lost(struct dtss_node *n, struct dtss_time now, const char *queue, int is_lost);
int node_caps_are_lost(const struct dtss_node *n, const char *queue);
/*
 * Returns 1 for the stand-in of a rejected outbox row (codec/task/rejection.h) that is in the queue "dtss:outbox". That queue takes
 * the stand-ins that their own queue does not accept.
 */
int node_is_displaced_rejection(const struct dtss_task_spec *spec);
/* Returns 1 if node_admit() accepts every task for p at the moment, except in a queue whose caps are lost. */
int node_admits_all(const struct dtss_node *n, const struct dtss_principal *p);

/*
 * Copies the rights of the stored token named owner into k, even if that token is revoked or has expired. *ret_rights is NULL
 * if owner is NULL or has no stored token. Returns 0, DTSS_E_NOMEM, DTSS_E_CORRUPT or DTSS_E_VERSION.
 */
int node_owner_rights(const struct dtss_node *n, const char *owner, struct keep *k,
		      const struct dtss_principal **ret_rights);

#endif
