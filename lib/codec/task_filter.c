/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/failure.h>
#include "codec/query.h"
#include "codec/task/ancestors.h"
#include "codec/task/arguments.h"
#include "base/size.h"

/* The conditions of query_fields.h. Each returns 1 if the task passes a filter that is set. */

/* A text that the task lacks counts as empty. */
static int filter_is(const char *wanted, const char *text)
{
	return strcmp(wanted, text != NULL ? text : "") == 0;
}

/* A NULL value matches any. */
static int filter_label(const char *name, const char *value, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, name) == 0)
			return value == NULL || filter_is(value, spec->labels[i].value);
	return 0;
}

static int filter_labels(const struct dtss_task_query *q, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < q->label_count; i++)
		if (!filter_label(q->labels[i].name, q->labels[i].value, spec))
			return 0;
	return 1;
}

/* An older program may pass a specification that ends before the owner. */
static int filter_owner(const char *owner, const struct dtss_task_spec *spec)
{
	return filter_is(owner, spec->size > offsetof(struct dtss_task_spec, owner) ? spec->owner : NULL);
}

static int filter_worker(const char *worker, const struct dtss_task_view *view)
{
	for (size_t i = 0; i < view->attempt_count; i++)
		if (strcmp(view->attempts[i].worker, worker) == 0)
			return 1;
	return 0;
}

static int filter_dependency(uint64_t id, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->after_count; i++)
		if (spec->after[i].task.v == id)
			return 1;
	return 0;
}

/* An older program may pass a specification that ends before the ancestors. */
static int filter_knows_ancestors(const struct dtss_task_spec *spec)
{
	return spec->size > offsetof(struct dtss_task_spec, ancestors);
}

/* The ID 0 matches a task without a parent. */
static int filter_parent(uint64_t id, const struct dtss_task_spec *spec)
{
	return id == (filter_knows_ancestors(spec) ? ancestors_parent(spec) : 0);
}

static int filter_ancestor(uint64_t id, const struct dtss_task_spec *spec)
{
	struct ancestors all;

	if (!filter_knows_ancestors(spec) || ancestors_parse(spec->ancestors, &all) != DTSS_OK)
		return 0;
	for (size_t i = 0; i < all.count; i++)
		if (all.ids[i] == id)
			return 1;
	return 0;
}

/* Searches the name, or the command of a task that has no name. */
static int filter_search(const struct dtss_task_query *q, const struct dtss_task_spec *spec)
{
	const char *name = spec->name != NULL ? spec->name : "";
	struct query_command command;

	if (name[0] != '\0' || q->search[0] == '\0')
		return query_in_name(q, name, strlen(name));
	command.len = 0;
	for (size_t i = 0; i < spec->argc; i++)
		query_command_add(&command, spec->argv[i], strlen(spec->argv[i]));
	return query_in_command(q->search, &command);
}

static int filter_error(const char *text, const struct dtss_task_view *view)
{
	const struct dtss_task_query q = { .search = text };
	struct dtss_failure failure = { .size = sizeof failure };

	return dtss_task_failure(view, &failure) == 1 && query_in_name(&q, failure.message, strlen(failure.message));
}

static int filter_fingerprint(uint64_t fingerprint, const struct dtss_task_view *view)
{
	struct dtss_failure failure = { .size = sizeof failure };

	return dtss_task_failure(view, &failure) == 1 && failure.fingerprint == fingerprint;
}

static int filter_match(const struct dtss_task_query *q, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *spec = view->spec;

#define X(kind, member, limit, part, applier, condition) &&(!q->member || (condition))
	return 1 QUERY_FIELDS(X);
#undef X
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
