/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"

/*
 * What a task waits for. It may be said in several ways, and is always answered in the first:
 *
 *	"after": [12, 13], "after_when": ["ok", "notok"]
 *	"after": [12, "notok:13"]                              as on the command line
 *	"after": ["extract", {"task": "load", "when": "any"}]  by names, of tasks in the same array
 */
#define WHEN(name, value, text) [value] = text,
static const char *const when_names[] = { DTSS_AFTER_WHEN_MAP(WHEN) };
static const struct json_words whens = { when_names, 0, DTSS_AFTER_WHENS };

struct json_named {
	struct json_named *next;
	struct dtss_after *after; /* to be filled in */
	const char *name;
	long task, element;     /* where it stands */
	const json_t *prefixed; /* the request's task names that start like a condition of release 0.4, as keys */
};

/* The parts of "notok:13": what is waited for, and of whom. */
const char *json_after_split(const char *text, uint8_t *ret_when)
{
	*ret_when = DTSS_AFTER_OK;
	for (uint8_t i = 0; i < DTSS_AFTER_WHENS; i++) {
		size_t len = strlen(when_names[i]);

		if (strncmp(text, when_names[i], len) == 0 && text[len] == ':') {
			*ret_when = i;
			return text + len + 1;
		}
	}
	return text;
}

int json_after_kind(struct problem *p, const char *text)
{
	char word[64];
	struct nearest near = { word, NULL, 0 };
	uint8_t when;

	if (!strchr(text, ':') || json_after_split(text, &when) != text)
		return 0;
	snprintf(word, sizeof word, "%.*s", (int)strcspn(text, ":"), text);
	for (size_t i = 0; i < DTSS_AFTER_WHENS; i++)
		nearest_try(&near, when_names[i]);
	return problem_set(
		p, DTSS_E_INVALID,
		"unknown condition \"%s\"%s%s%s; use ok, any, notok, except, started, each, join, else or items", word,
		near.best ? " (did you mean " : "", near.best ? near.best : "", near.best ? "?)" : "");
}

/* ---- one of them ---- */

#define EXPECTED "a task ID such as 12 or \"notok:12\""

static int named_read(struct json_reader *r, const char *name, long element, struct dtss_after *after)
{
	struct json_named *named;

	if (!r->among)
		return json_expected(r, DTSS_E_INVALID, EXPECTED " (names work only within a JSON array of tasks)");
	named = json_reader_alloc(r, 1, sizeof *named);
	if (!named)
		return DTSS_E_NOMEM;
	*named =
		(struct json_named){ r->named, after, name, r->element, element, r->named ? r->named->prefixed : NULL };
	r->named = named;
	after->task.v = DTSS_TASK_SIBLING;
	return 0;
}

static int id_read(struct json_reader *r, const json_t *value, struct dtss_after *after)
{
	static const struct json_field id = {
		.name = "", .min = 1, .max = DTSS_TASK_ID_MAX, JSON_AT(struct dtss_after, task)
	};

	return kind_number.read(r, value, &id, after);
}

static int text_read(struct json_reader *r, const json_t *value, long element, struct dtss_after *after, uint8_t *when)
{
	const char *text = json_text_of(value);
	int64_t id;

	if (text && r->named && json_object_get(r->named->prefixed, text))
		return named_read(r, text, element, after);
	text = text ? json_after_split(text, when) : "";
	if (text[0] && strspn(text, "0123456789") < strlen(text))
		return named_read(r, text, element, after);
	if (option_number(text, 1, DTSS_TASK_ID_MAX, &id) != 0)
		return json_expected(r, DTSS_E_INVALID, EXPECTED);
	after->task.v = (uint64_t)id;
	return 0;
}

struct said {
	struct dtss_after *after;
	long element;
	uint32_t when;
};

/* {"task": …, "when": …}: a text is a name here, whatever it looks like. */
static int task_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct said *said = base;
	const char *name = json_text_of(value);

	(void)field;
	return name && name[0] ? named_read(r, name, said->element, said->after) : id_read(r, value, said->after);
}

static json_t *task_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:[{s:s, s:s, s:i, s:I}, {s:s}]}", "oneOf", "type", "integer", "format", "int64", "minimum",
			 1, "maximum", (json_int_t)DTSS_TASK_ID_MAX, "type", "string");
}

static const struct json_kind kind_task = { task_read, NULL, task_describe, NULL };
static const struct json_field said_fields[] = {
	{ .name = "task",
	  .kind = &kind_task,
	  .flags = JSON_REQUIRED,
	  .about = "ID of the dependency, or its name if it is submitted in the same JSON array" },
	{ .name = "when", .kind = &kind_word, JSON_AT(struct said, when), .words = &whens },
};
static const struct json_shape said_shape = { JSON_SHAPE(NULL, said_fields, struct said) };

static int element_read(struct json_reader *r, const json_t *value, long element, struct dtss_after *after,
			uint8_t *when)
{
	struct said said = { .after = after, .element = element };
	int rc;

	if (json_is_string(value))
		return text_read(r, value, element, after, when);
	if (!json_is_object(value))
		return id_read(r, value, after);
	rc = json_read(r, value, &said_shape, &said);
	*when = (uint8_t)said.when;
	return rc;
}

/* ---- after ---- */

static int after_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_task_spec *spec = base;
	size_t count = json_array_size(value);
	struct dtss_after *after = json_reader_alloc(r, count, sizeof *after);
	uint8_t *when = json_reader_alloc(r, count, 1), any = 0;

	(void)field;
	if (!json_is_array(value))
		return json_expected(r, DTSS_E_INVALID, "an array of task IDs");
	if (!after || !when)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		size_t mark = json_path_push(r, "", (long)i);
		int rc = element_read(r, json_array_get(value, i), (long)i, &after[i], &when[i]);

		if (rc != 0) {
			json_show(r, json_array_get(value, i));
			return rc;
		}
		json_path_pop(r, mark);
		any |= when[i];
		if (when[i] == DTSS_AFTER_ITEMS && !spec->array)
			spec->array = DTSS_ITEMS_ARRAY;
	}
	spec->after = after;
	spec->after_count = count;
	if (any && spec->after_when)
		return json_expected(r, DTSS_E_INVALID, "task IDs without conditions, because after_when is also set");
	if (any)
		spec->after_when = when;
	return 0;
}

static void after_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = base;

	if (spec->after_count == 0)
		return;
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < spec->after_count; i++)
		text_number(t, spec->after[i].task.v);
	text_close(t, ']');
}

static json_t *after_describe(const struct json_field *field)
{
	json_t *said = json_describe(&said_shape);

	(void)field;
	return json_pack("{s:s, s:{s:[{s:s, s:s, s:i, s:I}, {s:s}, o]}}", "type", "array", "items", "oneOf", "type",
			 "integer", "format", "int64", "minimum", 1, "maximum", (json_int_t)DTSS_TASK_ID_MAX, "type",
			 "string", said);
}

/* 42[7], an index of an array, stays as it was said: who asks the scheduler makes an id of it. */
static int after_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	json_t *all = json_object_get(task, field->name);
	const char *whom;
	int64_t id, index;
	uint8_t when;
	int named;

	if (json_after_kind(p, text) != 0)
		return DTSS_E_INVALID;
	whom = json_after_split(text, &when);
	named = option_index(whom, &id, &index) == 0;
	if (!named && option_number(whom, 1, DTSS_TASK_ID_MAX, &id) != 0)
		return problem_set(p, DTSS_E_INVALID,
				   "expected a task ID such as 12 or notok:12 (the optional prefix is ok:, any:, "
				   "notok:, except:, started:, each:, join:, else: or items:)");
	if (!all && json_object_set_new(task, field->name, json_array()) == 0)
		all = json_object_get(task, field->name);
	if (json_array_append_new(all, when == DTSS_AFTER_OK && !named ? json_integer(id) : json_string(text)) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

const struct json_kind kind_after = { after_read, after_write, after_describe, after_take };

/* ---- after_when ---- */

static int when_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const struct json_field word = { .name = "", .words = &whens };
	struct dtss_task_spec *spec = base;
	size_t count = json_array_size(value);
	uint8_t *when = json_reader_alloc(r, count, 1);

	(void)field;
	if (!json_is_array(value) || spec->after_when)
		return json_expected(r, DTSS_E_INVALID,
				     spec->after_when ? "no after_when, because after already contains conditions" :
							"an array of conditions such as \"ok\" or \"notok\"");
	if (!when)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		size_t mark = json_path_push(r, "", (long)i);
		uint32_t number = 0;
		int rc = kind_word.read(r, json_array_get(value, i), &word, &number);

		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
		when[i] = (uint8_t)number;
		if (when[i] == DTSS_AFTER_ITEMS && !spec->array)
			spec->array = DTSS_ITEMS_ARRAY;
	}
	spec->after_when = when;
	return 0;
}

static void when_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = base;

	if (spec->after_count == 0 || !spec->after_when)
		return;
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < spec->after_count; i++)
		text_string(t, spec->after_when[i] < DTSS_AFTER_WHENS ? when_names[spec->after_when[i]] : "?");
	text_close(t, ']');
}

static json_t *when_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:o}", "type", "array", "items",
			 kind_word.describe(&(struct json_field){ .words = &whens }));
}

const struct json_kind kind_after_when = { when_read, when_write, when_describe, NULL };

int json_after_check(struct json_reader *r, const json_t *task, const struct dtss_task_spec *spec)
{
	const json_t *said = json_object_get(task, "after_when");

	if (!said || json_array_size(said) == spec->after_count)
		return 0;
	(void)json_path_push(r, "after_when", -1);
	return json_expected(r, DTSS_E_INVALID, "one condition for each task in after");
}

/* ---- names ---- */

struct json_name {
	const char *name;
	size_t index;
};

static int name_order(const void *a, const void *b)
{
	return strcmp(((const struct json_name *)a)->name, ((const struct json_name *)b)->name);
}

static int name_refuse(struct json_reader *r, const struct json_named *named, const struct json_name *names,
		       size_t count)
{
	struct nearest near = { named->name, NULL, 0 };
	char expected[PROBLEM_EXPECTED_MAX];

	(void)json_path_push(r, "", named->task);
	(void)json_path_push(r, "after", -1);
	(void)json_path_push(r, "", named->element);
	for (size_t i = 0; i < count; i++)
		nearest_try(&near, names[i].name);
	if (near.best && strcmp(near.best, named->name) == 0)
		snprintf(expected, sizeof expected, "a unique task name, but several tasks are named \"%.64s\"",
			 named->name);
	else
		snprintf(expected, sizeof expected, "the name of a task in this request, not \"%.48s\"%s%.48s%s",
			 named->name, near.best ? " (did you mean \"" : "", near.best ? near.best : "",
			 near.best ? "\"?)" : "");
	return json_expected(r, DTSS_E_INVALID, expected);
}

static int names_resolve(struct json_reader *r, const struct dtss_task_spec *specs, size_t count)
{
	struct json_name *names = json_reader_alloc(r, count, sizeof *names);

	if (!names)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++)
		names[i] = (struct json_name){ specs[i].name ? specs[i].name : "", i };
	qsort(names, count, sizeof *names, name_order);
	for (struct json_named *named = r->named; named->next; named = named->next) {
		struct json_name wanted = { named->name, 0 };
		struct json_name *found = bsearch(&wanted, names, count, sizeof *names, name_order);

		if (!found || (found > names && name_order(found, found - 1) == 0) ||
		    (found + 1 < names + count && name_order(found, found + 1) == 0))
			return name_refuse(r, named, names, count);
		named->after->task.v = DTSS_TASK_SIBLING + found->index;
	}
	return 0;
}

static int tasks_read(struct json_reader *r, const json_t *array, struct dtss_task_spec *specs)
{
	size_t count = json_array_size(array);

	for (size_t i = 0; i < count; i++) {
		size_t mark = json_path_push(r, "", (long)i);
		int rc;

		r->element = (long)i;
		rc = json_read_task(r, json_array_get(array, i), &specs[i]);
		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
	}
	return r->named->next ? names_resolve(r, specs, count) : 0;
}

/* In release 0.3, "join:x" could only be a name. A task of that name therefore takes precedence over the condition. */
int json_read_tasks(struct json_reader *r, const json_t *array, struct dtss_task_spec *specs)
{
	json_t *prefixed = json_object();
	struct json_named list_end = { .prefixed = prefixed };
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_array_size(array); i++) {
		const char *name = json_string_value(json_object_get(json_array_get(array, i), "name"));
		uint8_t when;

		if (name && json_after_split(name, &when) != name && when > DTSS_AFTER_EACH)
			rc = json_object_set_new_nocheck(prefixed, name, json_true());
	}
	r->among = 1;
	r->named = &list_end;
	rc = rc == 0 ? tasks_read(r, array, specs) :
		       problem_set(&r->problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	r->named = NULL;
	json_decref(prefixed);
	return rc;
}
