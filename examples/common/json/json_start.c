/* SPDX-License-Identifier: MIT */
#include "common/json/json_start.h"

#include <stdio.h>
#include <string.h>
#include "common/units.h"

/* units_time_ms() takes only positive numbers, so the unit is tried with 1. */
static int is_zero(const char *text)
{
	char one[8];
	int64_t ms;

	return text[0] == '0' && !strpbrk(text + 1, "0123456789") &&
	       snprintf(one, sizeof one, "1%s", text + 1) < (int)sizeof one && units_time_ms(one, INT64_MAX, &ms) == 0;
}

static int start_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	const char *text = json_text_of(value);
	int64_t ms = 0;

	if (!text || text[0] != '+')
		return kind_time.read(r, value, field, base);
	if (!is_zero(text + 1) && units_time_ms(text + 1, DTSS_DURATION_MS_MAX, &ms) != 0)
		return json_expected(r, DTSS_E_INVALID, "a delay such as \"+90s\" or \"+2h\"");
	((struct dtss_task_spec *)base)->delay_ms = (uint64_t)ms;
	return 0;
}

void json_start_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = base;
	char delay[32];

	if (spec->not_before_ns) {
		kind_time.write(t, field, base);
	} else if (spec->delay_ms) {
		(void)snprintf(delay, sizeof delay, "+%llums", (unsigned long long)spec->delay_ms);
		text_put_string(t, field->name, delay);
	}
}

static json_t *start_describe(const struct json_field *field)
{
	json_t *schema = kind_time.describe(field);

	(void)json_object_set_new(schema, JSON_DELAY_MARK, json_true());
	return schema;
}

static int start_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	return kind_time.take(p, task, field, text);
}

const struct json_kind kind_start = { start_read, json_start_write, start_describe, start_take };
