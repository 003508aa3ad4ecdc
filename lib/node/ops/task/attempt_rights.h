/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ATTEMPT_RIGHTS_H
#define DTSS_NODE_ATTEMPT_RIGHTS_H

#include "node/ops/ops.h"

/*
 * dtss_node_limit_attempt() gives the attempts of an admin or operator only the role of a submitter, unless their task has
 * owner_rights or keeps them (kept_rights.h). Such an attempt is "capped". It has its owner's name, so the node must keep it from
 * starting that owner's privileged tasks and schedules. It also refuses a request that would silently leave out the objects of
 * other owners.
 */

/* Returns 1 if a task has all rights of its owner. id is UINT64_MAX for one that is yet to be submitted. */
int rights_are_owners(const struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec);
/* Returns 1 if p, which may be NULL, is a capped attempt. */
int rights_are_capped(const struct dtss_node *n, const struct dtss_principal *p);

/* Writes the denial for a capped attempt. action completes "to ...", in at most 60 bytes. */
void rights_denial(char *ret, size_t cap, const char *action);
/* Responds to r with that denial, and returns 1. */
int rights_deny(struct dtss_node *n, struct node_request *r, const char *action);

#endif
