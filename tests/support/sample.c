/* SPDX-License-Identifier: MIT */
#include "support/sample.h"

#include <check.h>
#include <string.h>

static json_t *sample_string(const json_t *schema)
{
	json_t *word = json_array_get(json_object_get(schema, "enum"), 0);

	if (!word)
		word = json_object_get(schema, "example");
	if (word)
		return json_incref(word);
	return json_string(json_object_get(schema, "format") ? "2099-01-02T03:04:05.000Z" : "x");
}

/* A value for a schema; what it refers to is of. */
static json_t *sample(const json_t *schema, const struct json_shape *of)
{
	const char *type = json_string_value(json_object_get(schema, "type"));
	json_int_t least = json_integer_value(json_object_get(schema, "minimum"));

	if (json_object_get(schema, "$ref"))
		return sample_of(of);
	if (json_object_get(schema, "oneOf"))
		return sample(json_array_get(json_object_get(schema, "oneOf"), 0), of);
	ck_assert_ptr_nonnull(type);
	if (strcmp(type, "string") == 0)
		return sample_string(schema);
	if (strcmp(type, "boolean") == 0)
		return json_true();
	if (strcmp(type, "number") == 0)
		return json_real(1.5);
	if (strcmp(type, "array") == 0)
		return json_pack("[o]", sample(json_object_get(schema, "items"), of));
	if (strcmp(type, "object") == 0)
		return json_pack("{s:o}", "x", sample(json_object_get(schema, "additionalProperties"), of));
	return json_integer(least > 1 ? least : 1);
}

json_t *sample_of(const struct json_shape *shape)
{
	json_t *schema = json_describe(shape), *properties = json_object_get(schema, "properties");
	json_t *object = json_object();

	for (size_t i = 0; i < shape->count; i++) {
		const struct json_field *field = &shape->fields[i];

		json_object_set_new(object, field->name, sample(json_object_get(properties, field->name), field->of));
	}
	json_decref(schema);
	return object;
}
