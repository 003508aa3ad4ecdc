/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <dtss/private/json_tokenizer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "common/text_file.h"

#define SHOWN_MAX 80 /* bytes of a value that is refused: a longer one hides the sentence */

void json_reader_fini(struct json_reader *r)
{
	arena_clear(&r->arena);
}

void *json_reader_alloc(struct json_reader *r, size_t count, size_t size)
{
	void *array = count <= (SIZE_MAX / 2) / size ? arena_take(&r->arena, (count ? count : 1) * size) : NULL;

	if (!array)
		problem_set(&r->problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	return array;
}

/* jansson quotes the place at the end of its text: duplicate object key near '"name"'. */
static void name_near(const char *text, char *name, size_t cap)
{
	const char *from = strstr(text, "near '\""), *to;

	name[0] = '\0';
	if (from && (to = strrchr(from += 7, '"')) && to > from)
		snprintf(name, cap, "%.*s", (int)(to - from), from);
}

static void explain_syntax(struct problem *p, const json_error_t *error)
{
	char name[PROBLEM_FIELD_MAX];

	switch (json_error_code(error)) {
	case json_error_duplicate_key:
		name_near(error->text, name, sizeof name);
		problem_set(p, DTSS_E_INVALID, "duplicate field \"%s\": expected each field once", name);
		snprintf(p->field, sizeof p->field, "%s", name);
		snprintf(p->expected, sizeof p->expected, "each field once");
		return;
	case json_error_out_of_memory:
		problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
		return;
	default:
		problem_set(p, DTSS_E_INVALID, "the body is not JSON: line %d, column %d: %s", error->line,
			    error->column, error->text);
		snprintf(p->expected, sizeof p->expected, "JSON");
	}
}

/* Returns 1 if the text, which may be invalid, has more than JSON_DEPTH_MAX levels of arrays and objects. */
static int too_deep(const char *text, size_t len)
{
	struct json_span rest = { text, text + len };
	int depth = 0;

	while (rest.at < rest.end && depth <= JSON_DEPTH_MAX) {
		depth += json_depth_change(json_next_token(&rest));
		if (depth < 0)
			depth = 0;
	}
	return depth > JSON_DEPTH_MAX;
}

/* jansson steps over some of them, so that others would read another text than we did. */
static int has_nul(struct problem *p, const char *text, size_t len)
{
	const char *nul = memchr(text, 0, len);

	if (!nul)
		return 0;
	problem_set(p, DTSS_E_INVALID, "the body is not JSON: byte %zu is NUL", (size_t)(nul - text));
	snprintf(p->expected, sizeof p->expected, "JSON");
	return 1;
}

json_t *json_read_text(struct json_reader *r, const char *text, size_t len)
{
	const size_t flags = JSON_REJECT_DUPLICATES | JSON_DECODE_ANY | JSON_ALLOW_NUL;
	const size_t mark_len = byte_order_mark_len(text, len);
	json_error_t error;
	size_t blank = 0; /* no further than len: a body of many lines has more behind it */
	json_t *value;

	if (has_nul(&r->problem, text, len))
		return NULL;
	text += mark_len; /* The body may have been a file. */
	len -= mark_len;
	while (blank < len && strchr(" \t\r\n", text[blank]))
		blank++;
	if (blank == len) {
		problem_set(&r->problem, DTSS_E_INVALID, "the body is empty: expected a JSON object");
		snprintf(r->problem.expected, sizeof r->problem.expected, "a JSON object");
		return NULL;
	}
	if (too_deep(text, len)) {
		problem_set(&r->problem, DTSS_E_INVALID, "the body is too deep: expected at most %d levels",
			    JSON_DEPTH_MAX);
		snprintf(r->problem.expected, sizeof r->problem.expected, "at most %d levels", JSON_DEPTH_MAX);
		return NULL;
	}
	value = json_loadb(text, len, flags, &error);
	/* an integer of more than 64 bits: read it as a real, so that its field can be named */
	if (!value && json_error_code(&error) == json_error_numeric_overflow)
		value = json_loadb(text, len, flags | JSON_DECODE_INT_AS_REAL, &error);
	if (!value)
		explain_syntax(&r->problem, &error);
	return value;
}

/* As much as there is room for. */
static void path_add(struct json_reader *r, const char *bytes, size_t len)
{
	size_t room = sizeof r->path - 1 - r->path_len;

	len = len < room ? len : room;
	memcpy(r->path + r->path_len, bytes, len);
	r->path_len += len;
	r->path[r->path_len] = '\0';
}

/* For each member of each element, seldom to be read: so without printf. */
size_t json_path_push(struct json_reader *r, const char *name, long index)
{
	char digits[24], *at = digits + sizeof digits;
	size_t mark = r->path_len;

	if (index >= 0) {
		*--at = ']';
		do
			*--at = (char)('0' + index % 10);
		while ((index /= 10) > 0);
		*--at = '[';
		path_add(r, at, (size_t)(digits + sizeof digits - at));
	} else {
		path_add(r, ".", mark > 0);
		path_add(r, name, strlen(name));
	}
	return mark;
}

void json_path_pop(struct json_reader *r, size_t mark)
{
	r->path[mark] = '\0';
	r->path_len = mark;
}

int json_expected(struct json_reader *r, int code, const char *expected)
{
	if (r->path_len)
		return problem_field(&r->problem, code, r->path, expected);
	problem_set(&r->problem, code, "expected %s", expected);
	snprintf(r->problem.expected, sizeof r->problem.expected, "%s", expected);
	return code;
}

static int unknown_field(struct json_reader *r, const char *name, const struct json_shape *shape)
{
	struct nearest near = { name, NULL, 0 };
	size_t mark;

	for (size_t i = 0; i < shape->count; i++)
		nearest_try(&near, shape->fields[i].name);
	mark = json_path_push(r, name, -1);
	if (near.best)
		problem_set(&r->problem, DTSS_E_INVALID, "unknown field \"%s\" (did you mean \"%s\"?)", r->path,
			    near.best);
	else
		problem_set(&r->problem, DTSS_E_INVALID, "unknown field \"%s\"", r->path);
	r->problem.reason = DTSS_REASON_UNKNOWN_FIELD;
	snprintf(r->problem.field, sizeof r->problem.field, "%s", r->path);
	snprintf(r->problem.expected, sizeof r->problem.expected, "%s", near.best ? near.best : "a known field");
	json_path_pop(r, mark);
	return DTSS_E_INVALID;
}

void json_show(struct json_reader *r, const json_t *value)
{
	size_t len = strlen(r->problem.sentence);
	char *text;

	if (r->shown || !r->problem.expected[0] || !value || json_is_object(value) || json_is_array(value))
		return;
	r->shown = 1;
	text = json_dumps(value, JSON_ENCODE_ANY);
	if (text && strlen(text) <= SHOWN_MAX)
		snprintf(r->problem.sentence + len, sizeof r->problem.sentence - len, ", not %s", text);
	free(text);
}

static int read_member(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	size_t mark = json_path_push(r, field->name, -1);
	int rc = (field->read ? field->read : field->kind->read)(r, value, field, base);

	if (rc == 0)
		json_path_pop(r, mark);
	else
		json_show(r, value);
	return rc;
}

int json_read(struct json_reader *r, const json_t *value, const struct json_shape *shape, void *base)
{
	const char *key;
	json_t *member;
	void *next;

	if (!json_is_object(value))
		return json_expected(r, DTSS_E_INVALID, "a JSON object");
	json_object_foreach_safe ((json_t *)value, next, key, member) {
		size_t i = 0;
		int rc;

		while (i < shape->count && strcmp(shape->fields[i].name, key) != 0)
			i++;
		if (i == shape->count && r->lenient)
			continue;
		if (i == shape->count)
			return unknown_field(r, key, shape);
		/* A null stands for an absent member. It is removed, because later checks ask whether the member exists. */
		if (json_is_null(member) && !(shape->fields[i].flags & (JSON_REQUIRED | JSON_NULLABLE))) {
			(void)json_object_del((json_t *)value, key);
			continue;
		}
		rc = read_member(r, member, &shape->fields[i], base);
		if (rc != 0)
			return rc;
	}
	for (size_t i = 0; !r->lenient && i < shape->count; i++)
		if ((shape->fields[i].flags & JSON_REQUIRED) && !json_object_get(value, shape->fields[i].name))
			return read_member(r, NULL, &shape->fields[i], base);
	return shape->check ? shape->check(r, value, base) : 0;
}

const char *json_text_of(const json_t *value)
{
	const char *text = json_string_value(value);

	return text && strlen(text) == json_string_length(value) ? text : NULL;
}

int json_lists(const json_t *object, const char *member, const char *text)
{
	const json_t *item;
	size_t i;

	json_array_foreach (json_object_get(object, member), i, item)
		if (json_is_string(item) && strcmp(json_string_value(item), text) == 0)
			return 1;
	return 0;
}
