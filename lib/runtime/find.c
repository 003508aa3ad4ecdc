/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "runtime/impl.h"

/* Queries that return tasks with their whole specifications, for programs that list or inspect their jobs. */

struct entries {
	struct hub *hub;
	struct hub_entry *first;
	struct hub_entry **last;
	uint64_t cursor;
	int error;
};

int hub_spec_copy(const struct dtss_task_spec *spec, struct dtss_task_spec **ret_copy)
{
	size_t len = dtss_spec_encode(spec, NULL, 0);
	void *bytes = malloc(len);
	int rc;

	if (bytes == NULL)
		return DTSS_E_NOMEM;
	(void)dtss_spec_encode(spec, bytes, len);
	rc = dtss_spec_decode_copy(bytes, len, dtss_mem_libc(), ret_copy);
	free(bytes);
	return rc;
}

static void entries_add(struct entries *entries, const struct dtss_task_view *view, size_t index)
{
	struct hub_entry *entry = calloc(1, sizeof *entry);
	struct dtss_task_links links = { .size = sizeof links };
	int rc = entry != NULL ? hub_spec_copy(view->spec, &entry->spec) : DTSS_E_NOMEM;

	if (rc < 0) {
		free(entry);
		entries->error = rc;
		return;
	}
	hub_task_of(entries->hub, view, index, &entry->task);
	entry->failures = view->failed_count;
	if (entry->task.has_warnings && (entry->warnings = calloc(1, sizeof *entry->warnings)) == NULL) {
		entries->error = DTSS_E_NOMEM;
	} else if (entry->task.has_warnings) {
		(void)dtss_node_answer_links(entries->hub->node, index, &links);
		entry->warnings->count = dtss_task_warnings(view, &links, entry->warnings->all, DTSS_WARNINGS_MAX);
	}
	for (size_t i = 0; i < view->attempt_count; i++) {
		struct dtss_typed_outcome o = { .size = sizeof o };

		dtss_outcome_unpack(&view->attempts[i].outcome, &o, NULL);
		entry->runs += o.cause != DTSS_CAUSE_RELEASED && o.cause != DTSS_CAUSE_REJECTED &&
			       o.circumstance != DTSS_CIRCUMSTANCE_LOST_STOPPING;
	}
	*(entries->first != NULL ? entries->last : &entries->first) = entry;
	entries->last = &entry->next;
}

static int entries_give(struct entries *entries, int rc, struct hub_entry **ret_list)
{
	if (rc == 0)
		rc = entries->error;
	if (rc < 0)
		hub_entries_free(entries->first);
	*ret_list = rc < 0 ? NULL : entries->first;
	return rc;
}

static void keep_entry(struct hub_ask *ask, const struct dtss_answer *answer)
{
	entries_add(ask->out, answer->u.task, 0);
}

int hub_describe(struct hub *h, uint64_t task, struct hub_entry **ret_list)
{
	struct entries entries = { .hub = h };
	struct hub_ask ask = { .keep = keep_entry, .out = &entries };

	ask.request.u.task.v = task;
	return entries_give(&entries, hub_ask(h, &ask, DTSS_REQUEST_GET), ret_list);
}

static void keep_entries(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct entries *entries = ask->out;

	for (size_t i = 0; i < answer->u.list.count; i++)
		entries_add(entries, answer->u.list.tasks[i], i);
	entries->cursor = answer->u.list.next;
}

int hub_find(struct hub *h, struct dtss_task_query *query, char *message, int cell, char *missing,
	     struct hub_entry **ret_list)
{
	struct entries entries = { .hub = h };
	struct hub_ask ask = { .keep = keep_entries, .out = &entries, .message = message };
	int rc;

	ask.missing = cell < 0 ? missing : NULL;
	ask.request.u.find = query;
	if (cell >= 0) {
		ask.request.cell_flags = DTSS_CELLS_ONE;
		ask.request.cell = (uint32_t)cell;
	}
	rc = hub_ask(h, &ask, DTSS_REQUEST_FIND);
	query->after = entries.cursor;
	return entries_give(&entries, rc, ret_list);
}

void hub_entries_free(struct hub_entry *list)
{
	while (list != NULL) {
		struct hub_entry *next = list->next;

		dtss_spec_free(list->spec, dtss_mem_libc());
		hub_warnings_free(list->warnings);
		free(list);
		list = next;
	}
}
