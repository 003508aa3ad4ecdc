/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

/* How far an array is; of all other tasks nothing is said. */
#define INDICES(member) .name = #member, .kind = &kind_number, JSON_AT(struct dtss_indices, member)

static const struct json_field indices_fields[] = {
	{ INDICES(count), .flags = JSON_THERE, .about = "Total number of indices in the task array" },
	{ INDICES(begun), .flags = JSON_THERE, .about = "Number of indices for which a task has been created" },
	{ INDICES(succeeded), .flags = JSON_THERE },
	{ INDICES(failed), .flags = JSON_THERE, .about = "Number of indices that failed, expired or were quarantined" },
	{ INDICES(cancelled), .flags = JSON_THERE },
	{ INDICES(skipped), .flags = JSON_THERE },
};
const struct json_shape json_indices = { JSON_SHAPE("Indices", indices_fields, struct dtss_indices), .tolerant = 1 };

static void indices_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_indices *far = (const void *)((const char *)base + field->offset);

	if (far->count > 0)
		kind_object.write(t, field, base);
}

static json_t *indices_describe(const struct json_field *field)
{
	return kind_object.describe(field);
}

const struct json_kind kind_indices = { NULL, indices_write, indices_describe, NULL };
