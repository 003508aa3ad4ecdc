/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ATTACH_H
#define DTSS_NODE_ATTACH_H

#include "node/ops/ops.h"

/*
 * Attaches the tasks of a SUBMIT to its submitter, if that is durable or attached itself, unless the request is detached. This
 * happens in the submitter's cell if the engine holds the submitter, and otherwise when the lookup of submitter.h has found it.
 */

/* Returns 1 if a submission without a step is attached to this submitter, which has these ancestors. */
int attach_applies(const struct dtss_submitter *submitter, const char *ancestors);
/*
 * Returns the ancestors of a child in the arena of r, given the first try and the valid ancestors of its parent, or NULL if there is
 * no memory.
 */
const char *attach_ancestors(const struct dtss_node *n, struct node_request *r, const char *older, uint64_t first);
/*
 * Replaces the tasks of a valid request by attached copies. The engine must hold the submitter, and the release gate must be open.
 * Returns 0 or DTSS_E_NOMEM.
 */
int attach_tasks(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct dtss_request *request);
/* For a SUBMIT without a step. Returns 1 if it has taken the request, and 0 if the request goes on unchanged. */
int attach_request(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request);
/* The lookup has accepted the submitter, whose first try is first. Attaches r->deps.specs if need be. 0 or DTSS_E_NOMEM. */
int attach_found(const struct dtss_node *n, struct node_request *r, const struct dtss_task_view *parent,
		 uint64_t first);
/*
 * The cell of a running parent forwards its children without a submitter. Returns 1 if such a request is below a cancelled job, so
 * that only attach_read_parent() can tell whether it comes from a later retry.
 */
int attach_needs_parent(const struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs);
/* Reads the parent from its cell, and then calls resume or fails r. The request must own its tasks, in r->deps. */
void attach_read_parent(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume);
/* Call it just before the tasks are created. Returns 1 if it has refused r, because one of their ancestors was cancelled. */
int attach_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);

#endif
