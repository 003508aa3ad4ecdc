/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/array_labels.h"
#include "codec/schedule_record.h"

const char *slot_label(const struct dtss_task_spec *spec, const char *name)
{
	size_t i;

	for (i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, name) == 0)
			return spec->labels[i].value;
	return NULL;
}

/* Returns 0 for a text that is no id. */
static uint64_t label_id(const char *text)
{
	uint64_t id = 0;

	for (; *text >= '0' && *text <= '9' && id <= DTSS_TASK_ID_MAX; text++)
		id = id * 10 + (uint64_t)(*text - '0');
	return *text == '\0' && id <= DTSS_TASK_ID_MAX ? id : 0;
}

uint64_t spec_array_origin(const struct dtss_task_spec *spec)
{
	const char *name = spec->array_of != 0 ? DTSS_LABEL_ARRAY : DTSS_LABEL_CONTINUES;
	const char *id = spec->array != NULL ? slot_label(spec, name) : NULL;

	return id != NULL ? label_id(id) : spec->array_of;
}
