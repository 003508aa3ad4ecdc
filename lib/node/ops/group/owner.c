/* SPDX-License-Identifier: MIT */
#include <string.h>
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
		return access_has_queue_hash(p, origin.queue);
	return p->role == DTSS_ROLE_SUBMITTER && origin.owner == scope_hash(p->name);
}

/* The next run of a workflow schedule has a predictable name, which nobody may take first. */
static int groups_is_run(const char *name)
{
	const char *mark = strrchr(name, DTSS_SCHEDULE_RUN_MARK[0]);

	return mark != NULL && mark[1] != '\0' && mark[1 + strspn(mark + 1, "0123456789")] == '\0';
}

int node_access_joins(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index)
{
	const struct dtss_problem missing = { "after_group", "the name of an existing group", index };
	const char *name = group_of(spec);
	const struct dtss_principal *p = r->principal;
	struct group_origin origin;
	int exists;

	if (access_manages(p))
		return 0;
	exists = group_origin(n->sched, name, &origin) == 0;
	if (exists && !node_access_sees_group(n, p, name))
		return node_deny(n, r, "group", "this group belongs to another owner; choose a different name", index);
	if (!exists && name != NULL && groups_is_run(name) && r->answer.type != DTSS_REQUEST_RETRY)
		return node_deny(n, r, "group", "group names that end in @NUMBER are reserved for schedules", index);
	if (group_origin(n->sched, spec->after_group, &origin) != 0 || node_access_sees_group(n, p, spec->after_group))
		return 0;
	node_answer_problem(n, r, DTSS_E_NOT_FOUND, &missing);
	return 1;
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
