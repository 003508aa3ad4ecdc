/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CHILD_H
#define DTSS_NODE_CHILD_H

#include "node/ops/ops.h"

/* What a job asks of other jobs: it submits them, sends to them, and waits for them. */

/* --- step_request.c --- */
/*
 * Checks what only the scheduler may set in a SUBMIT, and the submitter of a SEND. A request with a step begins again in another
 * form, which is executed once. Returns 1 if it has taken the request, and 0 if the request goes on unchanged.
 */
int node_step_request(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request);
/* The SUBMIT r has succeeded, and is being answered. If it has a step, its tasks are noted in the open batch. */
void node_step_submitted(struct dtss_node *n, struct node_request *r);

/* --- row_parent.c: the ancestors of a task from an outbox name only its parent at first --- */
/* Returns 1 if the SUBMIT r needs node_rows_attach(). The tasks may still be invalid. */
int node_rows_lack_ancestors(const struct node_request *r, const struct dtss_task_spec *specs, size_t count);
/* Completes the ancestors, and then calls resume or fails r. The request must own its tasks, in r->deps. */
void node_rows_attach(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume);
/*
 * Submits like node_engine_submit(), for a request that node_rows_attach() has prepared. A row below a cancelled job becomes a
 * cancelled task, because its transaction has committed and its ref must resolve.
 */
int node_rows_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_spec *specs, size_t count, dtss_task_id *ids, uint8_t *known);

/* --- wait_jobs.c --- */
/* Looks up the jobs of a wait that has passed mail_wait_check(), and then decides it. */
void node_wait_jobs(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_wait *wait);

#endif
