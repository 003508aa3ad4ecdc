/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_WARN_H
#define DTSS_NODE_WARN_H

#include <dtss/warning.h>

struct answer_held;
struct dtss_node;
struct dtss_problem;
struct keep;
struct node_request;

/*
 * Adds a warning to the response, unless spec allows it. A repeated reason only raises the first one's count. index is the
 * position of spec in the request; spec is NULL if the request has no task. Call it before the request changes anything.
 * Returns 1 if it has answered the request with an error instead, because the task is strict or memory has run out.
 */
int node_warn(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index,
	      uint32_t reason, const char *message);
/*
 * Refuses a request that would do the wrong thing, with DTSS_E_INVALID and that reason. The message is "FIELD: expected
 * EXPECTED", so expected must also name the fix. spec is the task at problem->index, of any size, or NULL. Call it before the
 * request changes anything. Returns 1 if it has answered r, or 0 if spec repeats an idempotency key and so only finds its task.
 */
int node_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, uint32_t reason,
		const struct dtss_problem *problem);
/* The same for a mistake that is only probable. It also returns 0 if spec allows the reason, and its message says so. */
int node_refuse_guess(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, uint32_t reason,
		      const struct dtss_problem *problem);
/* Sets the warnings of held, whose links are set, to those of r and of its tasks. They live in k. Returns 0 or DTSS_E_NOMEM. */
int node_warnings_for_link(const struct node_request *r, struct keep *k, struct answer_held *held);

#endif
