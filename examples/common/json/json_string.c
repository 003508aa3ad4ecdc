/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdlib.h>
#include <string.h>
#include "common/units.h"
#include "common/utf8.h"

/* Kinds of fields that are texts, arrays of them, and objects whose names the sender chooses. */

static void put_array(void *base, const struct json_field *field, const void *elements, size_t count)
{
	memcpy((char *)base + field->offset, &elements, sizeof elements);
	memcpy((char *)base + field->count, &count, sizeof count);
}

static const void *get_array(const void *base, const struct json_field *field, size_t *ret_count)
{
	const void *elements;

	memcpy(&elements, (const char *)base + field->offset, sizeof elements);
	memcpy(ret_count, (const char *)base + field->count, sizeof *ret_count);
	return elements;
}

static int bad_text(struct problem *p)
{
	return problem_set(p, DTSS_E_INVALID, "expected UTF-8 text");
}

/* ---- a text ---- */

static int read_text(struct json_reader *r, const json_t *value, int64_t min, const char **ret)
{
	const char *text = json_string_value(value);

	if (!text || (min > 0 && !text[0]))
		return json_expected(r, DTSS_E_INVALID, min > 0 ? "a string that is not empty" : "a string");
	if (strlen(text) != json_string_length(value))
		return json_expected(r, DTSS_E_INVALID, "a string without NUL");
	*ret = text;
	return 0;
}

static int text_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	return read_text(r, value, field->min, (const char **)(void *)((char *)base + field->offset));
}

static void text_write(struct text *t, const struct json_field *field, const void *base)
{
	const char *text = (const char *)base + field->offset;

	if (!(field->flags & JSON_WITHIN))
		memcpy(&text, (const char *)base + field->offset, sizeof text);
	if ((text && text[0]) || (field->flags & JSON_ALWAYS))
		text_put_string(t, field->name, text ? text : "");
}

static json_t *text_describe(const struct json_field *field)
{
	json_t *schema = field->words ? kind_word.describe(field) : json_pack("{s:s}", "type", "string");

	if (field->min > 0)
		json_object_set_new(schema, "minLength", json_integer(field->min));
	return schema;
}

static int text_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	return json_object_set_new(task, field->name, json_string(text)) == 0 ? 0 : bad_text(p);
}

const struct json_kind kind_text = { text_read, text_write, text_describe, text_take };

/* ---- an array of texts ---- */

static int texts_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	size_t count = json_array_size(value);
	const char **strings;

	if (value && !json_is_array(value))
		return json_expected(r, DTSS_E_INVALID, "an array of strings");
	if (count < (size_t)field->min)
		return json_expected(r, DTSS_E_INVALID, "an array of at least one string");
	strings = json_reader_alloc(r, count, sizeof *strings);
	if (!strings)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		size_t mark = json_path_push(r, "", (long)i);
		int rc = read_text(r, json_array_get(value, i), 0, &strings[i]);

		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
	}
	put_array(base, field, strings, count);
	return 0;
}

static void texts_write(struct text *t, const struct json_field *field, const void *base)
{
	size_t count;
	const char *const *strings = get_array(base, field, &count);

	if (count == 0 && !(field->flags & JSON_ALWAYS))
		return;
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < count; i++)
		text_string(t, strings[i]);
	text_close(t, ']');
}

static json_t *texts_describe(const struct json_field *field)
{
	json_t *schema = json_pack("{s:s, s:{s:s}}", "type", "array", "items", "type", "string");

	if (field->min > 0)
		json_object_set_new(schema, "minItems", json_integer(field->min));
	return schema;
}

/* The member of a task that is an object or an array; it is made when it is not there. */
static json_t *part_of(json_t *task, const char *name, json_t *fresh)
{
	json_t *part = json_object_get(task, name);

	if (!part && json_object_set(task, name, fresh) == 0)
		part = fresh;
	json_decref(fresh);
	return part;
}

static int texts_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	return json_array_append_new(part_of(task, field->name, json_array()), json_string(text)) == 0 ? 0 :
													 bad_text(p);
}

const struct json_kind kind_texts = { texts_read, texts_write, texts_describe, texts_take };

/* ---- names and what belongs to them ---- */

/* The next character of a name as it is sent; 0 at its end. */
static uint32_t name_next(const char **at)
{
	uint32_t point = 0xFFFD;
	size_t len = **at ? utf8_decode(*at, &point) : 0;

	if (!**at)
		return 0;
	*at += len ? len : 1;
	return len ? point : 0xFFFD;
}

/* Names differ, but bytes that are no UTF-8 all look alike when they are sent, and nobody takes a name twice. */
static int name_told(const void *array, size_t stride, size_t index)
{
	const char *name = *(const char *const *)((const char *)array + index * stride), *odd = name;
	uint32_t point;

	while ((point = name_next(&odd)) != 0 && point != 0xFFFD)
		continue;
	for (size_t i = 0; point && i < index; i++) {
		const char *a = name, *b = *(const char *const *)((const char *)array + i * stride);

		while ((point = name_next(&a)) != 0 && point == name_next(&b))
			continue;
		if (point == 0 && *b == '\0')
			return 1;
		point = 0xFFFD;
	}
	return 0;
}

/* "NAME=VALUE" cut in two: the name, to free, and where the value begins. NULL: it is not of that form. */
static char *cut_pair(const char *text, const char **ret_value)
{
	const char *equals = strchr(text, '=');

	*ret_value = equals ? equals + 1 : NULL;
	return equals && equals > text ? strndup(text, (size_t)(equals - text)) : NULL;
}

/* Reads an object into an array of elements that begin with their name. member describes the value of an element. */
static int named_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base,
		      const struct json_field *member, size_t stride)
{
	char *elements = json_reader_alloc(r, json_object_size(value), stride), *element = elements;
	const char *key;
	json_t *item;

	if (!elements)
		return DTSS_E_NOMEM;
	json_object_foreach ((json_t *)value, key, item) {
		size_t mark = json_path_push(r, key, -1);
		int rc = member->kind->read(r, item, member, element);

		if (rc != 0)
			return rc;
		memcpy(element, &key, sizeof key);
		element += stride;
		json_path_pop(r, mark);
	}
	put_array(base, field, elements, json_object_size(value));
	return 0;
}

static int pairs_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const struct json_field text = { .name = "", .kind = &kind_text, JSON_AT(struct dtss_pair, value) };

	if (!json_is_object(value))
		return json_expected(r, DTSS_E_INVALID, "an object with string values");
	return named_read(r, value, field, base, &text, sizeof(struct dtss_pair));
}

static void pairs_write(struct text *t, const struct json_field *field, const void *base)
{
	size_t count;
	const struct dtss_pair *pairs = get_array(base, field, &count);

	if (count == 0 && !(field->flags & JSON_ALWAYS))
		return;
	text_put_open(t, field->name, '{');
	for (size_t i = 0; i < count; i++) {
		if (name_told(pairs, sizeof pairs[0], i))
			continue;
		text_string(t, pairs[i].name);
		text_add(t, ":", 1);
		text_string(t, pairs[i].value);
	}
	text_close(t, '}');
}

static json_t *pairs_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:{s:s}}", "type", "object", "additionalProperties", "type", "string");
}

static int pairs_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *value;
	char *name = cut_pair(text, &value);
	int rc = name ? json_object_set_new(part_of(task, field->name, json_object()), name, json_string(value)) : 0;

	free(name);
	if (!name)
		return problem_set(p, DTSS_E_INVALID, "expected NAME=VALUE");
	return rc == 0 ? 0 : bad_text(p);
}

const struct json_kind kind_pairs = { pairs_read, pairs_write, pairs_describe, pairs_take };

/* ---- names and amounts ---- */

static int resources_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const struct json_field amount = { .name = "",
						  .kind = &kind_number,
						  .min = 1,
						  .max = DTSS_RESOURCE_AMOUNT_MAX,
						  JSON_AT(struct dtss_resource, amount) };

	if (!json_is_object(value))
		return json_expected(r, DTSS_E_INVALID, "an object that maps resource names to amounts");
	return named_read(r, value, field, base, &amount, sizeof(struct dtss_resource));
}

static void resources_write(struct text *t, const struct json_field *field, const void *base)
{
	size_t count;
	const struct dtss_resource *resources = get_array(base, field, &count);

	if (count == 0 && !(field->flags & JSON_ALWAYS))
		return;
	text_put_open(t, field->name, '{');
	for (size_t i = 0; i < count; i++) {
		if (name_told(resources, sizeof resources[0], i))
			continue;
		text_string(t, resources[i].name);
		text_add(t, ":", 1);
		text_number(t, resources[i].amount);
	}
	text_close(t, '}');
}

static json_t *resources_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:{s:s, s:s, s:i, s:I}}", "type", "object", "additionalProperties", "type", "integer",
			 "format", "int64", "minimum", 1, "maximum", (json_int_t)DTSS_RESOURCE_AMOUNT_MAX);
}

static int resources_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *value;
	char *name = cut_pair(text, &value);
	int64_t amount;
	int rc = -1;

	if (!name)
		return problem_set(p, DTSS_E_INVALID, "expected NAME=AMOUNT");
	if (units_amount(value, DTSS_RESOURCE_AMOUNT_MAX, &amount) != 0)
		problem_set(p, DTSS_E_INVALID,
			    "expected NAME=AMOUNT, where AMOUNT is a positive integer or a size such as 2G");
	else if ((rc = json_object_set_new(part_of(task, field->name, json_object()), name, json_integer(amount))) != 0)
		problem_set(p, DTSS_E_INVALID, "expected a name in UTF-8");
	free(name);
	return rc;
}

const struct json_kind kind_resources = { resources_read, resources_write, resources_describe, resources_take };
