/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "dtssd/summary/summary.h"

static const char *const state_names[] = {
#define STATE_NAME(name, value, text) [value] = (value) ? (text) : "all",
	DTSS_TASK_STATE_MAP(STATE_NAME)
#undef STATE_NAME
};
const struct json_words summary_states = { state_names, DTSS_TASK_BLOCKED, DTSS_TASK_STATES };
const struct json_words summary_counts = { state_names, DTSS_TASK_NEW, DTSS_TASK_STATES };

static void numbers_write(struct text *t, const struct json_field *field, const void *base)
{
	const uint64_t *numbers;
	size_t count;

	memcpy((void *)&numbers, (const char *)base + field->offset, sizeof numbers);
	memcpy(&count, (const char *)base + field->count, sizeof count);
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < count; i++)
		text_number(t, numbers[i]);
	text_close(t, ']');
}

static json_t *numbers_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:{s:s, s:i}}", "type", "array", "items", "type", "integer", "minimum", 0);
}

const struct json_kind kind_numbers = { NULL, numbers_write, numbers_describe, NULL };
