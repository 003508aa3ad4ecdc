/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdio.h>
#include <string.h>

/* Objects as text and as schemas; and the kinds of fields that are objects themselves. */

/* ---- text ---- */

/* 1: a number or a pointer that is zero: nobody has said anything. */
static inline int is_unset(const struct json_field *field, const void *base)
{
	const char *at = (const char *)base + field->offset;
	uint64_t wide = 1;
	uint32_t narrow = 1;

	if (field->size == sizeof wide)
		memcpy(&wide, at, sizeof wide);
	else if (field->size == sizeof narrow)
		memcpy(&narrow, at, sizeof narrow);
	return wide == 0 || narrow == 0;
}

void json_write_members(struct text *t, const struct json_shape *shape, const void *base)
{
	for (size_t i = 0; i < shape->count; i++) {
		const struct json_field *field = &shape->fields[i];

		if (field->write)
			field->write(t, field, base);
		else if ((field->flags & JSON_ALWAYS) || !is_unset(field, base))
			field->kind->write(t, field, base);
	}
}

void json_write(struct text *t, const struct json_shape *shape, const void *base)
{
	text_open(t, '{');
	json_write_members(t, shape, base);
	text_close(t, '}');
}

/* ---- schemas ---- */

/* Beside a $ref nothing counts. */
static json_t *describe_field(const struct json_field *field)
{
	json_t *schema = field->kind->describe(field);

	if (field->flags & JSON_NULLABLE && json_object_get(schema, "type")) /* OpenAPI requires a type beside it. */
		json_object_set_new(schema, "nullable", json_true());
	if (json_object_get(schema, "$ref") || !field->about)
		return schema;
	json_object_set_new(schema, "description", json_string(field->about));
	return schema;
}

/* A member is required if it has one of the flags in promise. */
static void describe_members(const struct json_shape *shape, json_t *properties, json_t *required, uint32_t promise)
{
	for (size_t i = 0; i < shape->count; i++) {
		const struct json_field *field = &shape->fields[i];

		if (!field->name) {
			/* else whether they are there depends */
			describe_members(field->of, properties, field->flags & JSON_REQUIRED ? required : NULL,
					 promise);
			continue;
		}
		json_object_set_new(properties, field->name, describe_field(field));
		if (required && (field->flags & promise))
			json_array_append_new(required, json_string(field->name));
	}
}

json_t *json_describe(const struct json_shape *shape)
{
	json_t *properties = json_object(), *required = json_array(), *schema;

	/* Tolerant shapes describe responses. A request may omit a member that we would always write. */
	describe_members(shape, properties, required, shape->tolerant ? JSON_THERE : JSON_REQUIRED);
	schema = json_pack("{s:s, s:o}", "type", "object", "properties", properties);
	if (json_array_size(required) > 0)
		json_object_set(schema, "required", required);
	if (!shape->tolerant)
		json_object_set_new(schema, "additionalProperties", json_false());
	json_decref(required);
	return schema;
}

/* ---- a structure within ---- */

static int object_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	return json_read(r, value, field->of, (char *)base + field->offset);
}

static void object_write(struct text *t, const struct json_field *field, const void *base)
{
	size_t before = t->len, opened;

	text_put_open(t, field->name, '{');
	opened = t->len;
	json_write_members(t, field->of, (const char *)base + field->offset);
	if (t->len > opened || (field->flags & JSON_ALWAYS))
		text_close(t, '}');
	else if (!t->failed)
		t->len = before;
}

static json_t *object_describe(const struct json_field *field)
{
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", field->of->name);
}

const struct json_kind kind_object = { object_read, object_write, object_describe, NULL };

/* ---- many of them ---- */

static int objects_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	size_t count = json_array_size(value), size = field->of->size;
	char *elements;

	if (!json_is_array(value))
		return json_expected(r, DTSS_E_INVALID, "an array of objects");
	elements = json_reader_alloc(r, count, size);
	if (!elements)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		size_t mark = json_path_push(r, "", (long)i);
		int rc = json_read(r, json_array_get(value, i), field->of, elements + i * size);

		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
	}
	memcpy((char *)base + field->offset, &elements, sizeof elements);
	memcpy((char *)base + field->count, &count, sizeof count);
	return 0;
}

static void objects_write(struct text *t, const struct json_field *field, const void *base)
{
	const char *elements;
	size_t count;

	memcpy(&elements, (const char *)base + field->offset, sizeof elements);
	memcpy(&count, (const char *)base + field->count, sizeof count);
	if (count == 0 && !(field->flags & JSON_ALWAYS))
		return;
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < count; i++)
		json_write(t, field->of,
			   field->flags & JSON_POINTERS ? ((const void *const *)(const void *)elements)[i] :
							  elements + i * field->of->size);
	text_close(t, ']');
}

static json_t *objects_describe(const struct json_field *field)
{
	return json_pack("{s:s, s:o}", "type", "array", "items", object_describe(field));
}

const struct json_kind kind_objects = { objects_read, objects_write, objects_describe, NULL };

/* ---- one that a pointer leads to, without braces of its own ---- */

static void members_write(struct text *t, const struct json_field *field, const void *base)
{
	const void *within;

	memcpy(&within, (const char *)base + field->offset, sizeof within);
	if (within)
		json_write_members(t, field->of, within);
}

const struct json_kind kind_members = { NULL, members_write, NULL, NULL };
