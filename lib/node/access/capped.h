/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CAPPED_H
#define DTSS_NODE_CAPPED_H

#include "node/ops/task/attempt_rights.h"

/*
 * The checks for a capped attempt; see attempt_rights.h. Each function accepts any principal, and returns 1 if it has refused
 * the request.
 */

/* Refuses a bulk operation, a report or a list of groups that would leave out the objects of other owners. */
int node_capped_request(struct dtss_node *n, struct node_request *r, const struct dtss_request *request);
/* Refuses a list of schedules that would leave some out. */
int node_capped_schedule_list(struct dtss_node *n, struct node_request *r);
/* Refuses to change or start a stored schedule that has its owner's rights. */
int node_capped_schedule(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def);
/* Refuses a signal that would start such a schedule, or that would miss a subscriber under its scoped name. */
int node_capped_signal(struct dtss_node *n, struct node_request *r, const char *name, const char *scoped);

#endif
