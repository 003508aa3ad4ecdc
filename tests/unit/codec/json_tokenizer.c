/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss/private/json_tokenizer.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/rand.h"

Suite *suite_unit_json_tokenizer(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define DEPTH_MAX 8
#define TEXT_MAX 256

static struct json_span span_of(const char *text)
{
	return (struct json_span){ text, text + strlen(text) };
}

/* Returns the parts into which next() splits the text, each followed by a bar. */
static const char *split(const char *text, struct json_span (*next)(struct json_span *))
{
	static char parts[TEXT_MAX];
	struct json_span rest = span_of(text), part;
	int len = 0;

	parts[0] = '\0';
	while (json_span_len(part = next(&rest)) > 0)
		len += snprintf(parts + len, sizeof parts - (size_t)len, "%.*s|", (int)json_span_len(part), part.at);
	return parts;
}

/* The copy has no spare room, for the sanitizer. */
static int is_valid(const char *text, size_t len, unsigned flags)
{
	char *const copy = malloc(len + !len), stack[DEPTH_MAX];
	struct json_span rest = { copy, copy + len };
	int is_json;

	ck_assert_ptr_nonnull(copy);
	memcpy(copy, text, len);
	is_json = json_check_value(&rest, flags, stack, sizeof stack) && json_peek(&rest) == JSON_END_OF_TEXT;
	free(copy);
	return is_json;
}

START_TEST(any_text_splits_into_tokens)
{
	ck_assert_str_eq(split(" \t\r\n", json_next_token), "");
	ck_assert_str_eq(split("{\"a b\" : [1e999,true]}\n", json_next_token), "{|\"a b\"|:|[|1e999|,|true|]|}|");
	ck_assert_str_eq(split("\"\\\"]\\\\\"\"\"", json_next_token), "\"\\\"]\\\\\"|\"\"|");
	ck_assert_str_eq(split("it\"s \xff", json_next_token), "it\"s|\xff|");
	ck_assert_str_eq(split("[\"a, b\\", json_next_token), "[|\"a, b\\|");
}
END_TEST

START_TEST(a_value_keeps_its_text)
{
	ck_assert_str_eq(split(" 0.10 [ {\"]\": []} ] \"}\" ", json_next_value), "0.10|[ {\"]\": []} ]|\"}\"|");
	ck_assert_str_eq(split("[[1]", json_next_value), "[[1]|");
}
END_TEST

static const struct {
	const char *text;
	unsigned flags;
	int is_valid;
} cases[] = {
	{ "", 0, 0 },
	{ "[123456789012345678901234567890, -1e999]", 0, 1 },
	{ "\"\xff\"", 0, 1 },
	{ "[NaN]", 0, 0 },
	{ "[NaN, Infinity, -Infinity]", JSON_CHECK_ALLOW_NONFINITE, 1 },
	{ "-NaN", JSON_CHECK_ALLOW_NONFINITE, 0 },
	{ "\"\\ud83d\\u0041\\ude00\"", 0, 1 },
	{ "\"\\ud83d\\u00\"", 0, 0 },
	{ "\"\\ud83d\\ude00\"", JSON_CHECK_SURROGATES, 1 },
	{ "\"\\ud83d\\u0041\"", JSON_CHECK_SURROGATES, 0 },
	{ "{\"\\ude00\": 1}", JSON_CHECK_SURROGATES, 0 },
	{ "[[[[[[[{\"a\": 1}]]]]]]]", 0, 1 },
	{ "[[[[[[[[{}]]]]]]]]", 0, 0 },
};

START_TEST(only_the_grammar_the_flags_and_the_depth_count)
{
	ck_assert_int_eq(is_valid(cases[_i].text, strlen(cases[_i].text), cases[_i].flags), cases[_i].is_valid);
}
END_TEST

START_TEST(a_nul_is_never_valid)
{
	ck_assert(!is_valid("1\0", 2, 0));
	ck_assert(!is_valid("\"\0\"", 3, 0));
	ck_assert(!is_valid("\"\\\0\"", 4, 0));
}
END_TEST

START_TEST(a_token_is_compared_after_decoding)
{
	ck_assert(json_token_equals(span_of("\"\\u0061\\/\\u0000\""), "a/\0", 3));
	ck_assert(json_token_equals(span_of("\"\""), "", 0));
	ck_assert(json_token_equals(span_of("a\\n"), "a\\n", 3));
	ck_assert(!json_token_equals(span_of("1.0"), "1", 1));
	ck_assert(!json_token_equals(span_of("\"ab\""), "a", 1));
	ck_assert(!json_token_equals(span_of("\"a\""), "ab", 2));
}
END_TEST

/* Replaces, inserts or deletes a byte. */
static void damage(char *text, struct rand *dice)
{
	static const char bytes[] = "[]{},:\"\\ \n\f0189-+.eEdDcunt/";
	const size_t at = (size_t)rand_below(dice, strlen(text));
	const uint64_t how = rand_below(dice, 3);

	if (how == 0) {
		memmove(text + at, text + at + 1, strlen(text + at));
		return;
	}
	if (how == 1)
		memmove(text + at + 1, text + at, strlen(text + at) + 1);
	text[at] = bytes[rand_below(dice, sizeof bytes - 1)];
}

/* Returns 1 if both parsers accept the text and decode it alike, 0 if both refuse it, and -1 if they differ. */
static int compare_with_jansson(const char *text)
{
	const struct json_span whole = span_of(text);
	struct json_span rest = whole;
	json_error_t error;
	json_t *const value = json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
	int is_same = is_valid(text, strlen(text), JSON_CHECK_SURROGATES) == (value != NULL);
	const int is_accepted = value != NULL;

	if (!is_accepted && json_error_code(&error) == json_error_numeric_overflow)
		return 0; /* Only jansson limits numbers. */
	if (json_is_string(value))
		is_same &=
			json_token_equals(json_next_token(&rest), json_string_value(value), json_string_length(value));
	rest = whole;
	(void)json_next_value(&rest);
	is_same &= !is_accepted || json_peek(&rest) == JSON_END_OF_TEXT;
	json_decref(value);
	return is_same ? is_accepted : -1;
}

static const char *const samples[] = {
	"{\"k\": [10, {}], \"l\": null, \"m\": [[true], false, \"\"]}",
	"[-0.5e+1, 0, 1E2, []]",
	"\"a\\\"\\\\\\/\\b\\f\\n\\r\\t\\u007f\\u0080\\u07FF\\u0800\\uffff\\ud83d\\ude00\"",
	" -10.25 ",
};

START_TEST(damaged_texts_are_read_as_jansson_reads_them)
{
	struct rand dice = { (uint64_t)_i };
	int accepted = 0;

	for (int round = 0; round < 10000; round++) {
		char text[TEXT_MAX];
		int outcome;

		snprintf(text, sizeof text, "%s", samples[_i]);
		for (int changes = 0; changes <= round % 3; changes++)
			damage(text, &dice);
		outcome = compare_with_jansson(text);
		ck_assert_msg(outcome >= 0, "seed %d, round %d: %s", _i, round, text);
		accepted += outcome;
	}
	ck_assert_int_gt(accepted, 500);
	ck_assert_int_lt(accepted, 9500);
}
END_TEST

Suite *suite_unit_json_tokenizer(void)
{
	Suite *suite = suite_create("unit/json_tokenizer");
	TCase *tcase = tcase_create("tokenizer");

	tcase_set_timeout(tcase, 60);
	tcase_add_test(tcase, any_text_splits_into_tokens);
	tcase_add_test(tcase, a_value_keeps_its_text);
	tcase_add_loop_test(tcase, only_the_grammar_the_flags_and_the_depth_count, 0, LENGTH(cases));
	tcase_add_test(tcase, a_nul_is_never_valid);
	tcase_add_test(tcase, a_token_is_compared_after_decoding);
	tcase_add_loop_test(tcase, damaged_texts_are_read_as_jansson_reads_them, 0, LENGTH(samples));
	suite_add_tcase(suite, tcase);
	return suite;
}
