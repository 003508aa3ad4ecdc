/* SPDX-License-Identifier: MIT */
#include "dtssd/api/conflict.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"

#define MEMBER_NAME_MAX 40

/* Encoding fills in the defaults and sorts the tags, as it did for the stored task. Returns NULL after an error. */
static json_t *canonical_json(const struct dtss_task_spec *spec)
{
	size_t len = dtss_spec_encode(spec, NULL, 0);
	struct dtss_task_spec *decoded = NULL;
	void *bytes = malloc(len);
	struct text t = { 0 };
	json_t *json = NULL;

	if (bytes && dtss_spec_encode(spec, bytes, len) == len &&
	    dtss_spec_decode(bytes, len, dtss_mem_libc(), &decoded) == 0) {
		json_write(&t, &json_task, decoded);
		json = t.failed ? NULL : json_loadb(t.bytes, t.len, 0, NULL);
	}
	dtss_spec_free(decoded, dtss_mem_libc());
	text_fini(&t);
	free(bytes);
	return json;
}

static int differs(const json_t *a, const json_t *b, const char *name)
{
	const json_t *x = json_object_get(a, name), *y = json_object_get(b, name);

	return (x || y) && !json_equal(x, y);
}

/* Returns a member of a that b lacks or has with another value, or NULL. */
static const char *differing_member(json_t *a, const json_t *b)
{
	for (void *at = json_object_iter(a); at; at = json_object_iter_next(a, at))
		if (differs(a, b, json_object_iter_key(at)))
			return json_object_iter_key(at);
	return NULL;
}

static void compare_fields(const json_t *asked, const json_t *stored, char field[PROBLEM_FIELD_MAX])
{
	for (const struct json_field *f = json_task.fields; f < json_task.fields + json_task.count; f++) {
		json_t *a = json_object_get(asked, f->name), *b = json_object_get(stored, f->name);
		char clean[MEMBER_NAME_MAX];
		const char *member;

		if ((f->flags & JSON_CALLED) || !differs(asked, stored, f->name))
			continue;
		member = differing_member(a, b) ? differing_member(a, b) : differing_member(b, a);
		(void)snprintf(field, PROBLEM_FIELD_MAX, "%s%s%s", f->name, member ? "." : "",
			       member ? utf8_cut(clean, sizeof clean, member) : "");
		return;
	}
}

/*
 * The stored task has a time in place of a delay, and IDs in place of names in after. A retry is younger than its delay and
 * may have been released. Values that cannot be compared for these reasons are made equal.
 */
static void compare(struct dtss_task_spec asked, const struct dtss_task_view *view, char field[PROBLEM_FIELD_MAX])
{
	struct dtss_task_spec stored = *view->spec;
	int by_name = 0;
	json_t *a, *b;

	if (asked.delay_ms && stored.not_before_ns &&
	    (view->retry_of.v || stored.not_before_ns - view->created_ns == (int64_t)asked.delay_ms * 1000000))
		asked.delay_ms = stored.not_before_ns = 0;
	asked.header_count = stored.header_count = 0; /* A key does not compare them. */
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
	a = canonical_json(&asked);
	b = canonical_json(&stored);
	if (a && b)
		compare_fields(a, b, field);
	/* The stored task does not show whether its dependencies were given by name, or its start as a delay. */
	if (a && b && !field[0] && (by_name || (asked.after_count > 0 && !stored.not_before_ns)) && !view->retry_of.v)
		(void)snprintf(field, PROBLEM_FIELD_MAX, "after");
	json_decref(a);
	json_decref(b);
}

void conflict_field(const char *text, size_t len, size_t position, const struct dtss_task_view *stored,
		    char field[PROBLEM_FIELD_MAX])
{
	struct json_reader r = { 0 };
	json_t *body = json_read_text(&r, text, len);
	size_t count = json_is_array(body) ? json_array_size(body) : 1;
	struct dtss_task_spec *specs = body && position < count ? json_reader_alloc(&r, count, sizeof *specs) : NULL;

	field[0] = '\0';
	if (specs && (json_is_array(body) ? json_read_tasks(&r, body, specs) : json_read_task(&r, body, specs)) == 0)
		compare(specs[position], stored, field);
	json_reader_fini(&r);
	json_decref(body);
}
