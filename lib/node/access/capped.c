/* SPDX-License-Identifier: MIT */
#include "node/access/capped.h"

#include <dtss/token.h>
#include "base/text.h"
#include "core/driver.h"
#include "node/ops/task/kept_rights.h"

#define CAPPED_AWAITING_MAX 1000 /* A signal is checked against this many waiting tasks. */

/* The submitter may use every queue, and only the Unix user that its task already has. */
void dtss_node_limit_attempt(const struct dtss_node *node, const struct dtss_task_view *task,
			     struct dtss_principal *principal)
{
	const struct dtss_task_spec *spec;

	DTSS_ASSERT(node != NULL && node->sched != NULL && task != NULL && principal != NULL);
	spec = task->spec;
	if (!access_manages(principal) || rights_are_owners(node, task->id.v, spec))
		return;
	principal->role = DTSS_ROLE_SUBMITTER;
	principal->queue_count = 0;
	principal->users = &spec->user;
	principal->user_count = spec->user != NULL && spec->user[0] != '\0';
}

/* Returns 1 if the request names its tasks, their group or array, or the caller as their owner. */
static int capped_names_tasks(const struct dtss_principal *p, const struct dtss_many *theirs)
{
	struct dtss_task_query q;
	struct dtss_many many;

	if (theirs == NULL || size_import(&many, sizeof many, theirs) != 0 || many.query == NULL ||
	    size_import(&q, sizeof q, many.query) != 0)
		return 0;
	return q.id_count > 0 || q.key != NULL || q.group != NULL || text_same(q.label_name, DTSS_LABEL_ARRAY) ||
	       text_same(q.owner, p->name);
}

static int capped_misses_group(const struct dtss_node *n, const struct dtss_principal *p, uint32_t type)
{
	int (*const next)(const struct dtss_sched *s, const void **at, struct dtss_group *ret) =
		type == DTSS_REQUEST_GROUPS ? group_next : group_next_recent;
	struct dtss_group group;
	const void *at = NULL;

	while (next(n->sched, &at, &group) == 0)
		if (!node_access_sees_group(n, p, group.name))
			return 1;
	return 0;
}

int node_capped_request(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_principal *p = r->principal;

	switch (request->type) {
	case DTSS_REQUEST_USAGE:
		return rights_are_capped(n, p) && rights_deny(n, r, "report the usage of all owners");
	case DTSS_REQUEST_MANY:
		return rights_are_capped(n, p) && !capped_names_tasks(p, request->u.many) &&
		       rights_deny(n, r, "change tasks in bulk without naming an owner or group");
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
		return rights_are_capped(n, p) && capped_misses_group(n, p, request->type) &&
		       rights_deny(n, r, "list the groups of other owners");
	default:
		return 0;
	}
}

int node_capped_schedule_list(struct dtss_node *n, struct node_request *r)
{
	if (!rights_are_capped(n, r->principal))
		return 0;
	for (size_t i = 0; i < n->ops->schedules.count; i++)
		if (!access_owns(r->principal, n->ops->schedules.names[i]->plan.def.task))
			return rights_deny(n, r, "list the schedules of other owners");
	return 0;
}

static int capped_is_privileged(const struct dtss_node *n, const struct dtss_schedule *def)
{
	for (size_t i = 0; i < plan_task_count(def); i++)
		if (def->task[i].owner_rights)
			return 1;
	return kept_rights_of_schedule(n, def);
}

int node_capped_schedule(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def)
{
	return rights_are_capped(n, r->principal) && capped_is_privileged(n, def) &&
	       rights_deny(n, r, "change or run a schedule that has its owner's rights");
}

int node_capped_signal(struct dtss_node *n, struct node_request *r, const char *name, const char *scoped)
{
	size_t all, own;
	uint64_t below;
	int rc;

	if (!rights_are_capped(n, r->principal))
		return 0;
	for (size_t i = 0; i < n->ops->schedules.count; i++) {
		const struct node_schedule *one = n->ops->schedules.names[i];

		if (!schedule_has_signal(one, name))
			continue;
		if (!schedule_has_signal(one, scoped))
			return rights_deny(n, r, "signal the schedules of other owners");
		if (node_capped_schedule(n, r, &one->plan.def))
			return 1;
	}
	rc = signal_awaited(n->sched, name, CAPPED_AWAITING_MAX, &all, &below);
	if (rc >= 0)
		rc = signal_awaited(n->sched, scoped, CAPPED_AWAITING_MAX, &own, &below);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return 1;
	}
	return own < all && rights_deny(n, r, "signal the tasks of other owners");
}
