/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "common/zoneinfo.h"
#include "common/units.h"

/* Kinds of fields that are numbers in the structure: numbers, times, sizes, truths and instants. */

/* ---- numbers ---- */

int64_t json_number_at(const struct json_field *field, const void *base)
{
	const char *at = (const char *)base + field->offset;
	int64_t wide;
	uint32_t narrow;

	if (field->size == sizeof wide) {
		memcpy(&wide, at, sizeof wide);
		return wide;
	}
	memcpy(&narrow, at, sizeof narrow);
	return field->min < 0 ? (int32_t)narrow : (int64_t)narrow;
}

static void store(const struct json_field *field, void *base, int64_t number)
{
	char *at = (char *)base + field->offset;
	uint32_t narrow = (uint32_t)number;

	memcpy(at, field->size == sizeof number ? (void *)&number : (void *)&narrow, field->size);
}

/* An integer within the field's bounds, 2 and 2.0 alike. */
static int number_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	double real = json_is_real(value) ? json_real_value(value) : 0;
	int64_t number = json_is_integer(value) ? json_integer_value(value) : 0;
	char expected[PROBLEM_EXPECTED_MAX];
	int fits = json_is_number(value) && real == floor(real);

	if (fits && json_is_real(value)) {
		fits = fabs(real) < 9007199254740992.0;
		number = fits ? (int64_t)real : 0;
	}
	if (fits && number >= field->min && number <= field->max) {
		store(field, base, number);
		return 0;
	}
	if (field->min == 1 && (!value || field->max == INT64_MAX))
		return json_expected(r, DTSS_E_INVALID, "an integer above 0");
	snprintf(expected, sizeof expected, "an integer, %lld..%lld", (long long)field->min, (long long)field->max);
	return json_expected(r, DTSS_E_INVALID, expected);
}

static void number_write(struct text *t, const struct json_field *field, const void *base)
{
	int64_t number = json_number_at(field, base);

	text_key(t, field->name);
	if (field->min < 0)
		text_integer(t, number);
	else
		text_number(t, (uint64_t)number);
}

static json_t *number_describe(const struct json_field *field)
{
	json_t *schema = json_pack("{s:s, s:s}", "type", "integer", "format", field->size == 8 ? "int64" : "int32");

	if (field->size == 4 && field->max > INT32_MAX)
		json_object_set_new(schema, "format", json_string("int64"));
	if (field->max == 0) /* only written: there is nothing to keep to */
		return schema;
	if (field->min > INT32_MIN)
		json_object_set_new(schema, "minimum", json_integer(field->min));
	if (field->max != INT32_MAX && field->max != INT64_MAX)
		json_object_set_new(schema, "maximum", json_integer(field->max));
	return schema;
}

/* ---- on the command line ---- */

static int put_number(struct problem *p, json_t *task, const struct json_field *field, int64_t number)
{
	if (json_object_set_new(task, field->name, json_integer(number)) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

static int number_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t number;

	if (option_number(text, field->min, field->max, &number) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected an integer from %lld to %lld", (long long)field->min,
				   (long long)field->max);
	return put_number(p, task, field, number);
}

static int ms_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t ms;

	if (strcmp(text, "0") == 0 && field->min == 0) /* as for timeout(1): there is none, also where there was one */
		return put_number(p, task, field, 0);
	if (units_duration_ms(text, field->max, &ms) != 0)
		return problem_set(p, DTSS_E_INVALID,
				   "expected a duration such as 90s, 500ms or 2h (at most one year)");
	return put_number(p, task, field, ms);
}

static int bytes_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t bytes;

	if (units_amount(text, field->max, &bytes) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a size such as 4096, 64K or 16M (at most %lld bytes)",
				   (long long)field->max);
	return put_number(p, task, field, bytes);
}

const struct json_kind kind_number = { number_read, number_write, number_describe, number_take };
const struct json_kind kind_ms = { number_read, number_write, number_describe, ms_take };
const struct json_kind kind_bytes = { number_read, number_write, number_describe, bytes_take };

/* ---- truths ---- */

static int truth_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	if (!json_is_boolean(value))
		return json_expected(r, DTSS_E_INVALID, "true or false");
	if (json_is_true(value))
		store(field, base, json_number_at(field, base) | (field->bit ? field->bit : 1));
	return 0;
}

static void truth_write(struct text *t, const struct json_field *field, const void *base)
{
	int truth = (json_number_at(field, base) & (field->bit ? field->bit : UINT32_MAX)) != 0;

	if (!truth && !(field->flags & JSON_ALWAYS))
		return;
	text_key(t, field->name);
	text_truth(t, truth);
}

static json_t *truth_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s}", "type", "boolean");
}

static int truth_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	(void)text;
	if (json_object_set_new(task, field->name, json_true()) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

const struct json_kind kind_truth = { truth_read, truth_write, truth_describe, truth_take };

/* ---- instants ---- */

static const char time_expected[] = "an RFC 3339 time such as \"2026-01-31T08:00:00Z\"";

static int time_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	const char *text = json_text_of(value);
	int64_t wall_ns;

	if (!text || rfc3339_parse(text, &wall_ns) != 0)
		return json_expected(r, DTSS_E_INVALID, time_expected);
	store(field, base, wall_ns);
	return 0;
}

static void write_instant(struct text *t, const char *name, int64_t wall_ns, int decimals)
{
	char text[RFC3339_LEN];

	rfc3339_format(text, wall_ns, decimals);
	text_put_string(t, name, text);
}

/* To the nanosecond where it is that exact: what is shown must be the specification that was sent. */
static void time_write(struct text *t, const struct json_field *field, const void *base)
{
	int64_t wall_ns = json_number_at(field, base);

	write_instant(t, field->name, wall_ns, wall_ns % 1000000 ? 9 : 3);
}

static void time_ms_write(struct text *t, const struct json_field *field, const void *base)
{
	write_instant(t, field->name, json_number_at(field, base), 3);
}

static json_t *time_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:s}", "type", "string", "format", "date-time");
}

int json_time_take(struct problem *p, json_t *object, const char *member, const char *text, const char *tz)
{
	int64_t wall_ns = dtss_now().wall_ns;
	struct zoneinfo zone;
	char instant[RFC3339_LEN];
	int rc = zoneinfo_open(&zone, tz, p);

	if (rc != 0)
		return rc;
	rc = zoneinfo_time(text, zone.bytes ? &zone.zone : NULL, &wall_ns);
	zoneinfo_close(&zone);
	if (rc != 0)
		return problem_set(p, DTSS_E_INVALID,
				   "expected a time such as 2025-12-14T16:30:00Z, or a local time such as 16:30 or "
				   "\"2025-12-14 16:30\"");
	rfc3339_format(instant, wall_ns, wall_ns % 1000000000 ? 9 : 0);
	if (json_object_set_new(object, member, json_string(instant)) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

static int time_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	return json_time_take(p, task, field->name, text, NULL);
}

const struct json_kind kind_time = { time_read, time_write, time_describe, time_take };
const struct json_kind kind_time_ms = { time_read, time_ms_write, time_describe, NULL };
