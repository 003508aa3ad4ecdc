/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/sentence.h"
#include "codec/share.h"
#include "core/driver.h"
#include "node/ops/task/admission.h"
#include "node/ops/task/attempt_rights.h"

/* The requests that change queue settings and key overrides, that list keys, and that check a wait. */

#define SHARE_KNOWN_SIZE "a struct size that this library version supports"

/* Returns 0, or the error of the engine. */
static int share_keep_limits(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_limit_query *query)
{
	const struct dtss_limit_view *views, **pointers;
	struct dtss_limit_view *copies;
	size_t count;
	const int more = dtss_sched_limit_list(n->sched, now, query, &views, &count);

	if (more < 0)
		return more;
	copies = keep_array(&r->keep, count, sizeof *copies);
	pointers = keep_array(&r->keep, count, sizeof(const struct dtss_limit_view *));
	for (size_t i = 0; i < count && !r->keep.failed; i++) {
		copies[i] = views[i];
		copies[i].key = keep_string(&r->keep, views[i].key);
		copies[i].owner = keep_string(&r->keep, views[i].owner);
		pointers[i] = &copies[i];
	}
	r->answer.u.limits.views = pointers;
	r->answer.u.limits.count = count;
	r->answer.u.limits.more = more != 0;
	return 0;
}

static int share_lists_other_owner(const struct node_request *r)
{
	for (size_t i = 0; i < r->answer.u.limits.count; i++) {
		const char *owner = r->answer.u.limits.views[i]->owner;

		if (owner != NULL && owner[0] != '\0' && strcmp(owner, r->principal->name) != 0)
			return 1;
	}
	return 0;
}

/* Key names can be confidential, so a client that may not read every task sees only its own keys and the shared ones. */
void node_op_limits(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	const struct dtss_limit_query *theirs = request->u.limit_query;
	const int is_capped = rights_are_capped(n, r->principal);
	struct dtss_limit_query query = { .size = sizeof query };
	int rc;

	if (theirs != NULL && size_import(&query, sizeof query, theirs) != 0) {
		node_answer_invalid(n, r, "size", SHARE_KNOWN_SIZE);
		return;
	}
	if (!access_reads_all(r->principal)) {
		if (query.owner != NULL && strcmp(query.owner, r->principal->name) != 0) {
			(void)node_deny_role(n, r,
					     "admin, operator or reader of all queues to list another owner's keys");
			return;
		}
		if (!is_capped)
			query.owner = r->principal->name;
	}
	rc = share_keep_limits(n, now, r, &query);
	if (rc == 0 && is_capped && !r->keep.failed && share_lists_other_owner(r)) {
		memset(&r->answer.u.limits, 0, sizeof r->answer.u.limits);
		(void)rights_deny(n, r, "list the keys of other owners");
		return;
	}
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_limit_set(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_request *request)
{
	const struct dtss_limit_settings *theirs = request->u.limit_settings;
	struct dtss_limit_query query = { .size = sizeof query };
	struct dtss_limit_settings settings;
	int rc;

	if (theirs == NULL || size_import(&settings, sizeof settings, theirs) != 0) {
		node_answer_invalid(n, r, "size", SHARE_KNOWN_SIZE);
		return;
	}
	rc = node_engine_limit_set(n, now, &settings);
	query.key = settings.key;
	query.owner = settings.owner;
	/* The change is made. Without memory for the list, the response is a success that shows no keys. */
	if (rc >= 0)
		(void)share_keep_limits(n, now, r, &query);
	node_answer_engine(n, r, rc < 0 ? rc : 0, dtss_sched_seq(n->sched));
}

void node_op_queue_set(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_request *request)
{
	const struct dtss_queue_settings *theirs = request->u.queue_settings;
	struct dtss_queue_view *view = keep_take(&r->keep, sizeof *view);
	struct dtss_queue_settings settings;
	const char *name;
	int rc;

	if (theirs == NULL || size_import(&settings, sizeof settings, theirs) != 0) {
		node_answer_invalid(n, r, "size", SHARE_KNOWN_SIZE);
		return;
	}
	name = keep_string(&r->keep, settings.queue);
	rc = r->keep.failed ? DTSS_E_NOMEM : node_engine_queue_set(n, now, &settings);
	if (rc >= 0 && settings.fields & DTSS_SHARE_PAUSED && !settings.paused)
		rc = node_caps_mark_lost(n, now, name, 0);
	if (rc >= 0) {
		*view = (struct dtss_queue_view){ .size = sizeof *view };
		(void)dtss_sched_queue_get(n->sched, name, view); /* A queue without tasks and settings stays zero. */
		view->queue = name;
		r->answer.u.queue = view;
	}
	node_answer_engine(n, r, rc < 0 ? rc : 0, dtss_sched_seq(n->sched));
}

void node_op_wait_check(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	const dtss_task_id waiter = request->u.wait_check.waiter;
	char text[SHARE_CONFLICT_LEN_MAX + 1];
	struct sentence out = { text, sizeof text - 1 };
	int rc = limit_wait_holds(n->sched, waiter, request->u.wait_check.fence);

	if (dtss_sched_fence_live(n->sched, waiter, request->u.wait_check.fence))
		node_engine_waits(n, now, waiter, request->u.wait_check.task);
	r->answer.u.wait_check.limited = (uint32_t)rc;
	if (rc == 1)
		rc = limit_wait_conflict(n->sched, waiter, request->u.wait_check.task, &out);
	if (rc == 1)
		r->answer.u.wait_check.conflict = keep_string(&r->keep, text);
	node_answer(n, r, rc < 0 ? rc : 0, 0); /* The response is advice, so it does not wait for a commit. */
}
