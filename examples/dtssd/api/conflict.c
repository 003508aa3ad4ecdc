/* SPDX-License-Identifier: MIT */
#include "dtssd/api/conflict.h"

#include <stdio.h>
#include <string.h>
#include "common/utf8.h"
#include "dtssd/api/job.h"

#define MEMBER_NAME_MAX 40

/* A value that only the stored task has may be a default of its queue or token, so any other difference comes first. */
static int differs_beyond_defaults(struct dtss_task_spec asked, const struct dtss_task_spec *stored,
				   struct dtss_difference *ret)
{
	asked.queue = asked.queue ? asked.queue : stored->queue;
	asked.user = asked.user ? asked.user : stored->user;
	asked.timeout_ms = asked.timeout_ms ? asked.timeout_ms : stored->timeout_ms;
	asked.priority = asked.priority ? asked.priority : stored->priority;
	if (asked.resource_count < stored->resource_count) {
		asked.resources = stored->resources;
		asked.resource_count = stored->resource_count;
	}
	if (asked.after_count > 0 && asked.tag_count < stored->tag_count) { /* It may have got DTSS_TAG_FILES. */
		asked.tags = stored->tags;
		asked.tag_count = stored->tag_count;
	}
	return dtss_spec_diff(&asked, stored, DTSS_DIFF_KEY, ret, 1) > 0;
}

static int is_one_host(const char *const *tags, size_t count)
{
	return count == 1 && strncmp(tags[0], DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0;
}

/* Removes what an affinity may have added to the stored task, if the submitted one says nothing about its place. */
static void drop_affinity(const struct dtss_task_spec *asked, struct dtss_task_spec *stored)
{
	if (!stored->here || asked->cwd || asked->tag_count + asked->prefer_tag_count > 0)
		return;
	if (is_one_host(stored->tags, stored->tag_count))
		stored->tag_count = 0;
	if (is_one_host(stored->prefer_tags, stored->prefer_tag_count))
		stored->prefer_tag_count = 0;
	if (stored->cwd && strcmp(stored->cwd, stored->here) == 0)
		stored->cwd = NULL;
}

/*
 * The stored task has a time in place of a delay, and IDs in place of names in after. A retry is younger than its delay and
 * may have been released. Values that cannot be compared for these reasons are made equal.
 */
static void compare(struct dtss_task_spec asked, const struct dtss_task_view *view, char field[PROBLEM_FIELD_MAX])
{
	struct dtss_task_spec stored = *view->spec;
	int by_name = 0;
	struct dtss_difference first;
	char member[MEMBER_NAME_MAX];

	if (asked.delay_ms && stored.not_before_ns &&
	    (view->retry_of.v || stored.not_before_ns - view->created_ns == (int64_t)asked.delay_ms * 1000000))
		asked.delay_ms = stored.not_before_ns = 0;
	if (asked.delay_ms) /* The client wrote it as not_before. */
		asked.not_before_ns = view->created_ns + (int64_t)asked.delay_ms * 1000000;
	asked.delay_ms = 0;
	drop_affinity(&asked, &stored);
	asked.owner = stored.owner; /* The node sets it. */
	if (view->retry_of.v)
		asked.flags = stored.flags;
	for (size_t i = 0; i < asked.after_count; i++)
		by_name |= asked.after[i].task.v >= DTSS_TASK_SIBLING;
	if (by_name && asked.after_count != stored.after_count) {
		(void)snprintf(field, PROBLEM_FIELD_MAX, "after");
		return;
	}
	if (by_name)
		asked.after = stored.after;
	if (differs_beyond_defaults(asked, &stored, &first) ||
	    dtss_spec_diff(&asked, &stored, DTSS_DIFF_KEY, &first, 1) > 0)
		(void)snprintf(field, PROBLEM_FIELD_MAX, "%s%s%s", first.field, first.member ? "." : "",
			       first.member ? utf8_cut(member, sizeof member, first.member) : "");
	/* The stored task does not show whether its dependencies were given by name, or its start as a delay. */
	else if ((by_name || (asked.after_count > 0 && !stored.not_before_ns)) && !view->retry_of.v)
		(void)snprintf(field, PROBLEM_FIELD_MAX, "after");
}

void conflict_field(const char *text, size_t len, size_t position, const struct dtss_task_view *stored,
		    char field[PROBLEM_FIELD_MAX])
{
	struct json_reader r = { 0 };
	json_t *whole = json_read_text(&r, text, len);
	json_t *of_run = json_object_get(whole, "tasks"), *body = of_run ? of_run : whole;
	size_t count = json_is_array(body) ? json_array_size(body) : 1;
	struct dtss_task_spec *specs = body && position < count ? json_reader_alloc(&r, count, sizeof *specs) : NULL;

	field[0] = '\0';
	if (specs && job_read_tasks(&r, json_span_of(text, len), whole, body, NULL, specs) == 0)
		compare(specs[position], stored, field);
	json_reader_fini(&r);
	json_decref(whole);
}
