/* SPDX-License-Identifier: MIT */
#include "codec/scope.h"
#include "core/driver.h"
#include "node/ops/ops.h"

/* A group has the owner and the queue of its first task. All owners share one namespace of groups. */

int node_access_sees_group(const struct dtss_node *n, const struct dtss_principal *p, const char *name)
{
	struct group_origin origin;

	if (access_reads_all(p))
		return 1;
	if (group_origin(n->sched, name, &origin) != 0)
		return 0;
	if (p->role == DTSS_ROLE_READER)
		return access_has_queue_hash(p, origin.queue) &&
		       (!access_reads_owner(p) || origin.owner == scope_hash(p->name));
	return p->role == DTSS_ROLE_SUBMITTER && origin.owner == scope_hash(p->name);
}

static int groups_is_foreign(const struct dtss_node *n, const char *name, const char *owner)
{
	struct group_origin origin;

	return group_origin(n->sched, name, &origin) == 0 && origin.owner != 0 && origin.owner != scope_hash(owner);
}

int node_access_intrudes(const struct dtss_node *n, const struct dtss_task_spec *spec)
{
	return spec->owner != NULL && (groups_is_foreign(n, group_of(spec), spec->owner) ||
				       groups_is_foreign(n, spec->after_group, spec->owner));
}
