/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "runtime/impl.h"

/* Queries that tell a worker which tasks are waiting, so that it can ask for those that it is able to run. */

struct hub_work *hub_found_add(struct hub_found *found, const struct dtss_task_spec *spec)
{
	struct hub_work *work = hub_work_new(spec, NULL);

	if (work == NULL) {
		found->error = DTSS_E_NOMEM;
		return NULL;
	}
	*(found->first != NULL ? found->last : &found->first) = work;
	found->last = &work->next;
	return work;
}

int hub_found_give(struct hub_found *found, int rc, struct hub_work **ret_list)
{
	if (rc == 0)
		rc = found->error;
	while (rc < 0 && found->first != NULL) {
		struct hub_work *work = found->first;

		found->first = work->next;
		free(work);
	}
	*ret_list = found->first;
	return rc;
}

static int list_has_tags(const struct hub_work *work, const struct dtss_task_spec *spec)
{
	const char *tags = work->tags;
	size_t at = 0;

	for (size_t i = 0; i < spec->tag_count; i++) {
		if (at == work->tags_len || strcmp(tags + at, spec->tags[i]) != 0)
			return 0;
		at += strlen(tags + at) + 1;
	}
	return at == work->tags_len;
}

static int list_has_alike(const struct hub_found *found, const struct dtss_task_spec *spec)
{
	for (const struct hub_work *work = found->first; work != NULL; work = work->next)
		if (list_has_tags(work, spec) && strcmp(work->name, spec->name != NULL ? spec->name : "") == 0)
			return 1;
	return 0;
}

static void hub_list_add(struct hub_found *found, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *spec = view->spec;
	struct hub_work *work;

	if (spec->argc > 0 || spec->image != NULL || spec->resource_count > 0 || list_has_alike(found, spec))
		return;
	if (!dtss_tags_serve(found->hub->queues.tags, found->hub->queues.count,
			     spec->queue != NULL ? spec->queue : "default"))
		return;
	if (view->state == DTSS_TASK_DELAYED && view->attempt_count == 0)
		return;
	work = hub_found_add(found, spec);
	if (work != NULL) {
		work->task = view->id.v;
		work->state = view->state;
	}
}

static void keep_list(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_found *found = ask->out;

	for (size_t i = 0; i < answer->u.list.count; i++) {
		struct dtss_task_links links = { .size = sizeof links };

		(void)dtss_node_answer_links(found->hub->node, i, &links); /* If that fails, the task has no reason. */
		if (links.reason != DTSS_REASON_AWAITING_MESSAGE)
			hub_list_add(found, answer->u.list.tasks[i]);
	}
	found->cursor = answer->u.list.next;
}

int hub_list(struct hub *h, uint32_t states, uint32_t limit, uint64_t *cursor, struct hub_work **ret_list)
{
	struct hub_found found = { .hub = h };
	struct hub_ask ask = { .keep = keep_list, .out = &found };
	int rc;

	ask.request.u.list.states = states;
	ask.request.u.list.limit = limit;
	ask.request.u.list.after = *cursor;
	rc = hub_ask(h, &ask, DTSS_REQUEST_LIST);
	*cursor = found.cursor;
	return hub_found_give(&found, rc, ret_list);
}

static void keep_needs(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_task_view *view = answer->u.task;
	const struct dtss_task_spec unknown = { .size = sizeof unknown };

	if (view->state == DTSS_TASK_READY)
		hub_list_add(ask->out, view);
	for (size_t i = 0; view->state == DTSS_TASK_BLOCKED && i < view->spec->after_count; i++) {
		struct hub_work *work = hub_found_add(ask->out, &unknown);

		if (work != NULL)
			work->task = view->spec->after[i].task.v;
	}
}

int hub_needs(struct hub *h, uint64_t task, struct hub_work **ret_list)
{
	struct hub_found found = { .hub = h };
	struct hub_ask ask = { .keep = keep_needs, .out = &found };

	ask.request.u.task.v = task;
	return hub_found_give(&found, hub_ask(h, &ask, DTSS_REQUEST_GET), ret_list);
}

static void keep_schedules(struct hub_ask *ask, const struct dtss_answer *answer)
{
	for (size_t i = 0; i < answer->u.schedules.count; i++) {
		const struct dtss_schedule *schedule = answer->u.schedules.views[i].schedule;
		struct dtss_task_spec spec = { .size = sizeof spec, .payload = schedule->name };

		spec.payload_len = strlen(schedule->name);
		if (schedule->task_count == 0 && schedule->task != NULL && !schedule->dynamic) {
			spec.name = schedule->task->name;
			spec.tags = schedule->task->tags;
			spec.tag_count = schedule->task->tag_count;
		}
		(void)hub_found_add(ask->out, &spec); /* hub_found_give() reports a failure. */
	}
}

int hub_schedules(struct hub *h, const char *after, struct hub_work **ret_list)
{
	struct dtss_schedule_request list = { .size = sizeof list, .what = DTSS_SCHEDULE_LIST, .name = after };
	struct hub_found found = { .hub = h };
	struct hub_ask ask = { .keep = keep_schedules, .out = &found };

	list.limit = DTSS_LIST_MAX;
	ask.request.u.schedule = &list;
	return hub_found_give(&found, hub_ask(h, &ask, DTSS_REQUEST_SCHEDULE), ret_list);
}
