/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "runtime/impl.h"

/* Requests that list, read, pause, resume or run stored schedules, for programs that manage them. */

struct schedules {
	struct hub_schedule_entry *first;
	struct hub_schedule_entry **last;
	int more;
	int error;
};

static size_t schedules_text_size(const char *text)
{
	return text != NULL ? strlen(text) + 1 : 0;
}

/* Copies a text, which may be NULL, to *at and advances *at. */
static const char *schedules_append(char **at, const char *text)
{
	const size_t size = schedules_text_size(text);
	char *copy = *at;

	*at += size;
	return text != NULL ? memcpy(copy, text, size) : NULL;
}

static int schedules_add(struct schedules *found, const struct dtss_schedule_view *view)
{
	const struct dtss_schedule *schedule = view->schedule;
	const size_t texts = schedules_text_size(schedule->name) + schedules_text_size(schedule->when) +
			     schedules_text_size(schedule->zone);
	struct hub_schedule_entry *entry = calloc(1, sizeof *entry + texts);
	char *at;

	if (entry == NULL)
		return DTSS_E_NOMEM;
	*found->last = entry;
	found->last = &entry->next;
	at = (char *)(entry + 1);
	entry->name = schedules_append(&at, schedule->name);
	entry->when = schedules_append(&at, schedule->when);
	entry->zone = schedules_append(&at, schedule->zone);
	entry->is_paused = view->paused != 0;
	entry->is_dynamic = schedule->dynamic != 0;
	entry->created_ns = view->created_ns;
	entry->next_ns = view->next_ns;
	entry->last_ns = view->last_ns;
	entry->last_task = view->last_task.v;
	if (schedule->task == NULL || schedule->task_count > 0 || schedule->each != NULL)
		return 0;
	return hub_spec_copy(schedule->task, &entry->spec);
}

static void schedules_keep(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct schedules *found = ask->out;

	for (size_t i = 0; i < answer->u.schedules.count && found->error == 0; i++)
		found->error = schedules_add(found, &answer->u.schedules.views[i]);
	found->more = answer->u.schedules.more != 0;
}

int hub_schedule_request(struct hub *h, const char *name, char *message, uint32_t what,
			 struct hub_schedule_entry **ret_list)
{
	struct dtss_schedule_request request = { .size = sizeof request, .what = what, .name = name };
	struct schedules found = { .last = &found.first };
	struct hub_ask ask = { .keep = schedules_keep, .out = &found, .message = message };
	int rc;

	request.limit = what == DTSS_SCHEDULE_LIST ? DTSS_LIST_MAX : 0;
	ask.request.u.schedule = &request;
	rc = hub_ask(h, &ask, DTSS_REQUEST_SCHEDULE);
	if (rc == 0)
		rc = found.error;
	if (rc < 0)
		hub_schedule_entries_free(found.first);
	*ret_list = rc < 0 ? NULL : found.first;
	return rc < 0 ? rc : found.more;
}

void hub_schedule_entries_free(struct hub_schedule_entry *list)
{
	while (list != NULL) {
		struct hub_schedule_entry *next = list->next;

		if (list->spec != NULL)
			dtss_spec_free(list->spec, dtss_mem_libc());
		free(list);
		list = next;
	}
}
