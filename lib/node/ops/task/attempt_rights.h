/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ATTEMPT_RIGHTS_H
#define DTSS_NODE_ATTEMPT_RIGHTS_H

#include "node/ops/ops.h"

/*
 * A server gives the attempts of an admin or operator only the role of a submitter, unless their task has the label below. Such
 * an attempt is "capped". It has its owner's name, so the node must keep it from using that owner's privileged tasks and
 * schedules. It also refuses a request that would silently leave out the objects of other owners.
 */
#define RIGHTS_LABEL "dtss:rights"
#define RIGHTS_OF_OWNER "owner"

/* Returns 1 if the task asks for all rights of its owner. */
int rights_are_requested(const struct dtss_task_spec *spec);
/* Returns 1 if the name is that of an admin or operator, or if its token cannot be read. owner may be NULL. */
int rights_owner_manages(const struct dtss_node *n, const char *owner);
/* Returns 1 if p, which may be NULL, is a capped attempt. */
int rights_are_capped(const struct dtss_node *n, const struct dtss_principal *p);

/* Writes the denial for a capped attempt. action completes "to ...", in at most 60 bytes. */
void rights_denial(char *ret, size_t cap, const char *action);
/* Responds to r with that denial, and returns 1. */
int rights_deny(struct dtss_node *n, struct node_request *r, const char *action);

#endif
