/* SPDX-License-Identifier: MIT */
#include "common/json/json_warning.h"

#include <string.h>
#include "common/json/json_reason.h"

#define WARNING(member) JSON_AT(struct dtss_warning, member)
#define SUBJECT(name, value, text) [value] = (text),
#define CODE(name, value, code, text) code,

static const char *const subject_names[] = { DTSS_SUBJECT_MAP(SUBJECT) };
static const struct json_words subjects = { subject_names, DTSS_SUBJECT_SUBMISSION,
					    sizeof subject_names / sizeof *subject_names };

static const struct json_field warning_fields[] = {
	{ .name = "code",
	  .kind = &kind_text,
	  .write = json_reason_code_write,
	  WARNING(reason),
	  .flags = JSON_THERE,
	  .about = "Stable code, such as no_worker; see dtss_warnings(7)" },
	{ .name = "subject", .kind = &kind_word, WARNING(subject), .flags = JSON_THERE, .words = &subjects },
	{ .name = "message",
	  .kind = &kind_text,
	  WARNING(message),
	  .flags = JSON_THERE | JSON_WITHIN,
	  .about = "What has happened and how to fix it, for people" },
	{ .name = "attempt", .kind = &kind_number, WARNING(attempt), .about = "The latest attempt that has it" },
	{ .name = "count",
	  .kind = &kind_number,
	  WARNING(count),
	  .flags = JSON_THERE,
	  .about = "Number of attempts, or of tasks in the request, that have it" },
};
const struct json_shape json_warning = { JSON_SHAPE("Warning", warning_fields, struct dtss_warning), .tolerant = 1 };

void json_warnings_put(struct text *t, const struct dtss_warning *warnings, size_t count)
{
	if (count == 0)
		return;
	text_put_open(t, "warnings", '[');
	for (size_t i = 0; i < count; i++)
		json_write(t, &json_warning, &warnings[i]);
	text_close(t, ']');
}

void json_task_warnings_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct json_shown *shown = base;
	struct dtss_warning all[DTSS_WARNINGS_MAX];
	size_t count = shown->warning_count;

	(void)field;
	if (count > 0)
		memcpy(all, shown->warnings, count * sizeof *all);
	count += dtss_task_warnings(shown->task, &shown->links, all + count, DTSS_WARNINGS_MAX - count);
	json_warnings_put(t, all, count);
}

/* ---- a set of codes ---- */

#define SET_EXPECTED "codes from dtss_warnings(7), such as no_worker"

static uint64_t bit_of(const json_t *code)
{
	return json_is_string(code) ? dtss_warning_bit(dtss_reason_parse(json_string_value(code))) : 0;
}

static int codes_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	uint64_t set = 0;
	size_t i = 0;

	for (; i < json_array_size(value) && bit_of(json_array_get(value, i)) != 0; i++)
		set |= bit_of(json_array_get(value, i));
	if (!json_is_array(value) || i < json_array_size(value))
		return json_expected(r, DTSS_E_INVALID, "an array of " SET_EXPECTED);
	memcpy((char *)base + field->offset, &set, sizeof set);
	return 0;
}

static void codes_write(struct text *t, const struct json_field *field, const void *base)
{
	uint64_t set = (uint64_t)json_number_at(field, base);

	text_put_open(t, field->name, '[');
	for (uint32_t reason = DTSS_WARNING_FIRST; set != 0; reason++, set >>= 1)
		if (set & 1 && dtss_warning_bit(reason) != 0)
			text_string(t, dtss_reason_code(reason));
	text_close(t, ']');
}

static json_t *codes_describe(const struct json_field *field)
{
	static const char *const codes[] = { DTSS_WARNING_MAP(CODE) };
	json_t *names = json_array();

	(void)field;
	for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
		(void)json_array_append_new(names, json_string(codes[i]));
	return json_pack("{s:s, s:{s:s, s:o}}", "type", "array", "items", "type", "string", "enum", names);
}

/* The option is repeatable, and each value may be a comma-separated list. */
static int codes_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	if (!json_object_get(task, field->name) && json_object_set_new(task, field->name, json_array()) != 0)
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	for (const char *at = text; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
		json_t *code = json_stringn(at, strcspn(at, ","));

		if (bit_of(code) == 0) {
			json_decref(code);
			return problem_set(p, DTSS_E_INVALID, "expected " SET_EXPECTED);
		}
		if (json_array_append_new(json_object_get(task, field->name), code) != 0)
			return problem_set(p, DTSS_E_NOMEM, "out of memory");
	}
	return 0;
}

const struct json_kind kind_warning_set = { codes_read, codes_write, codes_describe, codes_take };
