/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SUBMITTER_H
#define DTSS_NODE_SUBMITTER_H

#include "node/ops/ops.h"

/*
 * Refuses the submissions of an attempt that the scheduler has stopped or replaced, and of a unique task that submits itself.
 * A refusal needs proof: a submitter whose task or attempt cannot be found is accepted.
 */

enum submitter_check {
	SUBMITTER_ACCEPTED,
	SUBMITTER_REFUSED, /* The request has been answered. */
	SUBMITTER_UNKNOWN  /* Only the store or another cell has the task. Call submitter_look_up(). */
};

/* Checks the submitter of r against the engine. The tasks may still be invalid. */
enum submitter_check submitter_check(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
				     size_t count);
/* These return 1 if they have refused r. The first refuses an attempt that the engine knows to be replaced. */
int submitter_refuse_superseded(struct dtss_node *n, struct node_request *r, const struct dtss_submitter *submitter);
/* This one is for a request with a step, which only the live attempt of a job's newest try can record. */
int submitter_refuse_ended(struct dtss_node *n, struct node_request *r, const struct dtss_submitter *submitter);
/* Reads the submitting task, and then refuses r or calls resume. The request must own its tasks, in r->deps. */
void submitter_look_up(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume);
/* Completes that lookup. task and links are NULL if the task was not found. */
void submitter_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_view *task, const struct record_links *links);

#endif
