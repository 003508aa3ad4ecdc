/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/ops/ops.h"

/* Groups: what the engine counts of them, once that is stored. */

static void group_keep(struct node_request *r, struct dtss_group *copy, const struct dtss_group *group)
{
	*copy = *group;
	copy->name = keep_string(&r->keep, group->name);
}

static void group_answer(struct dtss_node *n, struct node_request *r, const char *name)
{
	struct dtss_group *copy = keep_take(&r->keep, sizeof *copy), group;
	int rc = group_get(n->sched, name, &group);

	if (rc == 0 && copy != NULL)
		group_keep(r, copy, &group);
	r->answer.u.groups.groups = copy;
	r->answer.u.groups.count = 1;
	node_answer(n, r, rc, node_engine_seq(n));
}

static int group_next_visible(const struct dtss_node *n, const struct node_request *r, const void **at,
			      struct dtss_group *ret)
{
	int (*const next)(const struct dtss_sched *s, const void **at, struct dtss_group *ret) =
		r->answer.type == DTSS_REQUEST_GROUPS ? group_next : group_next_recent;
	int rc;

	while ((rc = next(n->sched, at, ret)) == 0 && !node_access_sees_group(n, r->principal, ret->name))
		;
	return rc;
}

/* Lists the groups that follow the one with that name. */
void node_op_groups(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	const char *after = request->u.groups.after;
	const size_t limit = request->u.groups.limit;
	struct dtss_group *groups, group;
	const void *at = NULL;
	size_t count = 0;

	(void)now;
	if (limit < 1 || limit > DTSS_LIST_MAX) {
		node_answer_invalid(n, r, "limit", "1..1000");
		return;
	}
	groups = keep_array(&r->keep, limit, sizeof *groups);
	while (after != NULL && group_next_visible(n, r, &at, &group) == 0 && strcmp(group.name, after) != 0)
		;
	while ((after == NULL || at != NULL) && count < limit && !r->keep.failed &&
	       group_next_visible(n, r, &at, &group) == 0)
		group_keep(r, &groups[count++], &group);
	r->answer.u.groups.groups = groups;
	r->answer.u.groups.count = count;
	r->answer.u.groups.more = at != NULL && group_next_visible(n, r, &at, &group) == 0;
	node_answer(n, r, 0, node_engine_seq(n));
}

void node_op_group(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	int rc = 0;

	if (request->u.group.name == NULL || strlen(request->u.group.name) > DTSS_NAME_LEN_MAX) {
		node_answer_invalid(n, r, "group", "the name of a group");
		return;
	}
	if (request->u.group.close && n->quiet)
		rc = DTSS_E_NOSPC;
	else if (request->u.group.close)
		rc = node_engine_close(n, now, request->u.group.name);
	if (rc < 0)
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
	else
		group_answer(n, r, request->u.group.name);
}
