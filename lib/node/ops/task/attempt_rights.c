/* SPDX-License-Identifier: MIT */
#include "node/ops/task/attempt_rights.h"

#include <stdio.h>
#include <string.h>
#include <dtss/token.h>
#include "node/ops/task/admission.h"
#include "node/ops/task/kept_rights.h"

int rights_are_owners(const struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec)
{
	return spec->owner_rights != 0 || kept_rights_of_task(n, id, spec);
}

/* Returns 1 if the name is that of an admin or operator, or if its token cannot be read. */
static int rights_owner_manages(const struct dtss_node *n, const char *owner)
{
	const struct dtss_principal *rights;
	struct keep keep;
	int manages;

	if (n->sched == NULL)
		return 0;
	keep_init(&keep, &n->mem);
	if (node_owner_rights(n, owner, &keep, &rights) < 0)
		manages = 1;
	else if (rights != NULL)
		manages = access_manages(rights);
	else /* The server's own admins have no stored token. */
		manages = strncmp(owner, DTSS_TOKEN_RESERVED, strlen(DTSS_TOKEN_RESERVED)) == 0;
	keep_fini(&keep);
	return manages;
}

int rights_are_capped(const struct dtss_node *n, const struct dtss_principal *p)
{
	return p != NULL && p->task.v != 0 && p->role == DTSS_ROLE_SUBMITTER && rights_owner_manages(n, p->name);
}

void rights_denial(char *ret, size_t cap, const char *action)
{
	(void)snprintf(ret, cap, "this task has only a submitter's rights; to %s, submit it with --owner-rights",
		       action);
}

int rights_deny(struct dtss_node *n, struct node_request *r, const char *action)
{
	char expected[sizeof r->expected];

	rights_denial(expected, sizeof expected, action);
	return node_deny(n, r, "role", expected, 0);
}
