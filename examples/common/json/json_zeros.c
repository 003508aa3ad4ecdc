/* SPDX-License-Identifier: MIT */
#include "common/json/json_zeros.h"

#include <string.h>

static int has_integer(const json_t *object, const char *member, json_int_t number)
{
	const json_t *value = json_object_get(object, member);

	return json_is_integer(value) && json_integer_value(value) == number;
}

uint64_t json_explicit_zeros(const json_t *task)
{
	const json_t *retry = json_object_get(task, "retry");
	uint64_t zeros = 0;

	if (has_integer(retry, "attempts_max", 1) && !json_is_true(json_object_get(retry, "queue_default")))
		zeros |= DTSS_ZERO_RETRIES;
	if (has_integer(task, "priority", 0))
		zeros |= DTSS_ZERO_PRIORITY;
	if (has_integer(task, "timeout_ms", 0))
		zeros |= DTSS_ZERO_TIMEOUT;
	if (has_integer(json_object_get(task, "resources"), "gpu", 0))
		zeros |= DTSS_ZERO_GPUS;
	return zeros;
}

int json_retries_are_unset(const struct dtss_task_spec *spec)
{
	return spec->retry.attempts_max == 1 && !(spec->explicit_zeros & DTSS_ZERO_RETRIES);
}

void json_zero_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = base;
	const int is_priority = field->offset == offsetof(struct dtss_task_spec, priority);
	const uint64_t flag = is_priority ? DTSS_ZERO_PRIORITY : DTSS_ZERO_TIMEOUT;

	if (json_number_at(field, base) != 0 || spec->explicit_zeros & flag)
		field->kind->write(t, field, base);
}

static int resources_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_task_spec *spec = base;
	json_t *others;
	int rc;

	if (!has_integer(value, "gpu", 0))
		return kind_resources.read(r, value, field, base);
	others = json_copy((json_t *)value);
	if (!others)
		return problem_set(&r->problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	(void)json_object_del(others, "gpu");
	rc = kind_resources.read(r, others, field, base);
	for (size_t i = 0; rc == 0 && i < spec->resource_count; i++) { /* The names must outlive the copy. */
		struct dtss_resource *resource = (struct dtss_resource *)&spec->resources[i];

		resource->name = json_object_iter_key(json_object_iter_at((json_t *)value, resource->name));
	}
	json_decref(others);
	return rc;
}

void json_resources_write(struct text *t, const struct json_field *field, const void *base)
{
	struct dtss_task_spec spec = *(const struct dtss_task_spec *)base;
	struct dtss_resource all[DTSS_RESOURCES_MAX + 1];
	int has_no_gpu = spec.explicit_zeros & DTSS_ZERO_GPUS && spec.resource_count <= DTSS_RESOURCES_MAX;

	for (size_t i = 0; has_no_gpu && i < spec.resource_count; i++) {
		all[i] = spec.resources[i];
		has_no_gpu = strcmp(all[i].name, "gpu") != 0;
	}
	if (has_no_gpu) {
		all[spec.resource_count++] = (struct dtss_resource){ "gpu", 0 };
		spec.resources = all;
	}
	kind_resources.write(t, field, &spec);
}

static json_t *resources_describe(const struct json_field *field)
{
	json_t *schema = kind_resources.describe(field);

	(void)json_object_set_new(schema, "properties",
				  json_pack("{s:{s:s, s:s, s:i, s:I}}", "gpu", "type", "integer", "format", "int64",
					    "minimum", 0, "maximum", (json_int_t)DTSS_RESOURCE_AMOUNT_MAX));
	return schema;
}

static int resources_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	json_t *none;
	int rc;

	if (strcmp(text, "gpu=0") != 0)
		return kind_resources.take(p, task, field, text);
	none = json_pack("{s:{s:i}}", field->name, "gpu", 0);
	rc = json_object_update_recursive(task, none);
	json_decref(none);
	return rc == 0 ? 0 : problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

const struct json_kind kind_task_resources = { resources_read, json_resources_write, resources_describe,
					       resources_take };
