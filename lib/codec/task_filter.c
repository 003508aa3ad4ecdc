/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/query.h"
#include "base/size.h"

static int filter_string(const char *wanted, const char *s)
{
	return wanted == NULL || strcmp(wanted, s) == 0;
}

static int filter_label(const char *name, const char *value, const struct dtss_task_spec *spec)
{
	size_t i;

	if (name == NULL)
		return 1;
	for (i = 0; i < spec->label_count; i++) {
		if (strcmp(spec->labels[i].name, name) == 0)
			return filter_string(value, spec->labels[i].value);
	}
	return 0;
}

static int filter_labels(const struct dtss_task_query *q, const struct dtss_task_spec *spec)
{
	size_t i;

	for (i = 0; i < q->label_count; i++) {
		if (!filter_label(q->labels[i].name, q->labels[i].value, spec))
			return 0;
	}
	return filter_label(q->label_name, q->label_value, spec);
}

/* An older program may pass a specification that ends before the owner. */
static const char *filter_owner(const struct dtss_task_spec *spec)
{
	return spec->size > offsetof(struct dtss_task_spec, owner) && spec->owner != NULL ? spec->owner : "";
}

static int filter_worker(const struct dtss_task_query *q, const struct dtss_task_view *view)
{
	size_t i;

	for (i = 0; q->worker != NULL && i < view->attempt_count; i++) {
		if (strcmp(view->attempts[i].worker, q->worker) == 0)
			return 1;
	}
	return q->worker == NULL;
}

static int filter_dependency(uint64_t id, const struct dtss_task_spec *spec)
{
	size_t i;

	for (i = 0; id != 0 && i < spec->after_count; i++) {
		if (spec->after[i].task.v == id)
			return 1;
	}
	return id == 0;
}

static int filter_id(const struct dtss_task_query *q, uint64_t id)
{
	size_t i;

	for (i = 0; i < q->id_count; i++) {
		if (q->ids[i].v == id)
			return 1;
	}
	return q->id_count == 0;
}

static int filter_command(const char *search, const struct dtss_task_spec *spec)
{
	struct query_command command;

	command.len = 0;
	for (size_t i = 0; i < spec->argc; i++)
		query_command_add(&command, spec->argv[i], strlen(spec->argv[i]));
	return query_in_command(search, &command);
}

static int filter_match(const struct dtss_task_query *q, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *spec = view->spec;
	const char *name = spec->name != NULL ? spec->name : "";

	return query_in_sets(q, view->state, view->cause) && query_in_time(q, view->finished_ns) &&
	       filter_string(q->queue, spec->queue != NULL ? spec->queue : "default") && filter_string(q->name, name) &&
	       (q->search == NULL || query_in_name(q, name, strlen(name)) ||
		(name[0] == '\0' && filter_command(q->search, spec))) &&
	       filter_string(q->key, spec->key != NULL ? spec->key : "") && filter_dependency(q->depends_on.v, spec) &&
	       filter_id(q, view->id.v) && (q->owner == NULL || strcmp(q->owner, filter_owner(spec)) == 0) &&
	       filter_labels(q, spec) && filter_label(q->group != NULL ? DTSS_LABEL_GROUP : NULL, q->group, spec) &&
	       filter_worker(q, view);
}

int dtss_task_query_match(const struct dtss_task_query *query, const struct dtss_task_view *view)
{
	struct dtss_task_query q;

	return size_import(&q, sizeof q, query) == DTSS_OK && filter_match(&q, view);
}

int dtss_task_filter_match(const struct dtss_task_filter *filter, const struct dtss_task_view *view)
{
	struct dtss_task_query q = query_of(filter);

	return filter_match(&q, view);
}
