/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdio.h>
#include <string.h>

/* Kinds of fields that are numbers in the structure and words in JSON. */

#define CAUSE(name, value, text) [value] = text,
static const char *const cause_names[] = { DTSS_CAUSE_MAP(CAUSE) };
const struct json_words json_causes = { cause_names, 0, sizeof cause_names / sizeof cause_names[0] };
const struct json_words json_attempt_causes = { cause_names, DTSS_CAUSE_EXIT, DTSS_CAUSE_LOST + 1 };

/* The number of a word; -1: it is none of them. */
static int64_t word_find(const struct json_words *words, const json_t *value)
{
	const char *text = json_text_of(value);

	for (uint32_t i = words->first; text && i < words->end; i++)
		if (words->names[i] && strcmp(words->names[i], text) == 0)
			return i;
	return -1;
}

/* Refuses: what is expected is the list of them. */
static int word_refuse(struct json_reader *r, const char *what, const struct json_words *words)
{
	char expected[PROBLEM_EXPECTED_MAX];
	size_t len = (size_t)snprintf(expected, sizeof expected, "%s", what);
	const char *between = words->end - words->first == 2 ? " or " : ", ";

	for (uint32_t i = words->first; i < words->end && len < sizeof expected; i++)
		if (words->names[i])
			len += (size_t)snprintf(expected + len, sizeof expected - len, "%s%s",
						i > words->first ? between : "", words->names[i]);
	return json_expected(r, DTSS_E_INVALID, expected);
}

static json_t *words_describe(const struct json_words *words)
{
	json_t *all = json_array();

	for (uint32_t i = words->first; i < words->end; i++)
		if (words->names[i])
			json_array_append_new(all, json_string(words->names[i]));
	return json_pack("{s:s, s:o}", "type", "string", "enum", all);
}

/* ---- one ---- */

static int word_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	int64_t found = word_find(field->words, value);
	uint32_t number = (uint32_t)found;

	if (found < 0)
		return word_refuse(r, field->words->end - field->words->first == 2 ? "" : "one of: ", field->words);
	if (field->size == sizeof found)
		memcpy((char *)base + field->offset, &found, sizeof found);
	else
		memcpy((char *)base + field->offset, &number, sizeof number);
	return 0;
}

static void word_write(struct text *t, const struct json_field *field, const void *base)
{
	uint32_t number = (uint32_t)json_number_at(field, base);
	const char *word = number < field->words->end ? field->words->names[number] : NULL;

	text_put_string(t, field->name, word ? word : "?");
}

static json_t *word_describe(const struct json_field *field)
{
	return words_describe(field->words);
}

static int word_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	json_t *value = json_string(text);
	struct json_reader r = { 0 };
	const char *last;

	if (value && word_find(field->words, value) >= 0)
		return json_object_set_new(task, field->name, value) == 0 ?
			       0 :
			       problem_set(p, DTSS_E_NOMEM, "out of memory");
	json_decref(value);
	(void)word_refuse(&r, "", field->words);
	last = strrchr(r.problem.expected, ',');
	if (!last)
		return problem_set(p, DTSS_E_INVALID, "expected %s", r.problem.expected);
	return problem_set(p, DTSS_E_INVALID, "expected %.*s or%s", (int)(last - r.problem.expected),
			   r.problem.expected, last + 1);
}

const struct json_kind kind_word = { word_read, word_write, word_describe, word_take };

/* ---- one of the library's errors ---- */

static int result_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
#define RESULT(name, number, text) number,
	static const int32_t results[] = { DTSS_ERROR_MAP(RESULT) };
#undef RESULT
	const char *text = json_text_of(value);

	for (size_t i = 0; text && i < sizeof results / sizeof results[0]; i++) {
		if (strcmp(problem_code_name(results[i]), text) == 0) {
			memcpy((char *)base + field->offset, &results[i], sizeof results[i]);
			return 0;
		}
	}
	return json_expected(r, DTSS_E_INVALID, "a result code such as \"OK\"");
}

static void result_write(struct text *t, const struct json_field *field, const void *base)
{
	int32_t result;

	memcpy(&result, (const char *)base + field->offset, sizeof result);
	text_put_string(t, field->name, problem_code_name(result));
}

static json_t *result_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s}", "type", "string");
}

const struct json_kind kind_result = { result_read, result_write, result_describe, NULL };

/* ---- any of them ---- */

static int set_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	uint32_t set = 0;

	if (!json_is_array(value))
		return word_refuse(r, "an array of: ", field->words);
	for (size_t i = 0; i < json_array_size(value); i++) {
		int64_t found = word_find(field->words, json_array_get(value, i));

		if (found < 0)
			return word_refuse(r, "an array of: ", field->words);
		set |= UINT32_C(1) << found;
	}
	memcpy((char *)base + field->offset, &set, sizeof set);
	return 0;
}

static void set_write(struct text *t, const struct json_field *field, const void *base)
{
	uint32_t set = (uint32_t)json_number_at(field, base);

	text_put_open(t, field->name, '[');
	for (uint32_t i = field->words->first; i < field->words->end; i++)
		if (set & UINT32_C(1) << i)
			text_string(t, field->words->names[i]);
	text_close(t, ']');
}

static json_t *set_describe(const struct json_field *field)
{
	return json_pack("{s:s, s:o}", "type", "array", "items", words_describe(field->words));
}

const struct json_kind kind_word_set = { set_read, set_write, set_describe, NULL };

/* ---- a count for each ---- */

static void counts_write(struct text *t, const struct json_field *field, const void *base)
{
	const char *counts = (const char *)base + field->offset;

	text_put_open(t, field->name, '{');
	for (uint32_t i = field->words->first; i < field->words->end; i++) {
		uint64_t count;

		memcpy(&count, counts + i * sizeof count, sizeof count);
		if (field->words->names[i])
			text_put_number(t, field->words->names[i], count);
	}
	text_close(t, '}');
}

static json_t *counts_describe(const struct json_field *field)
{
	json_t *properties = json_object(), *required = json_array();

	for (uint32_t i = field->words->first; i < field->words->end; i++) {
		if (!field->words->names[i])
			continue;
		json_object_set_new(properties, field->words->names[i],
				    json_pack("{s:s, s:s}", "type", "integer", "format", "int64"));
		json_array_append_new(required, json_string(field->words->names[i]));
	}
	return json_pack("{s:s, s:o, s:o}", "type", "object", "properties", properties, "required", required);
}

const struct json_kind kind_counts = { NULL, counts_write, counts_describe, NULL };
