/* SPDX-License-Identifier: MIT */
/* Splitting a result into items. */
#include <check.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include "node/ops/flow/pending.h"
#include "support/rand.h"

Suite *suite_unit_flow_items(void);

static char items[256];
static int is_accepted;

/* Returns the verdict, and stores the items, each followed by a bar. The buffers have no spare room, for the sanitizer. */
static int parse(const char *text, size_t len)
{
	uint8_t *in = malloc(len + !len), *out = malloc(len + 2);
	size_t used;
	int verdict;

	ck_assert(in != NULL && out != NULL);
	used = items_parse(memcpy(in, text, len), len, is_accepted, out);
	ck_assert_uint_le(used, len + 2);
	memset(items, 0, sizeof items);
	for (size_t i = 1; i < used && i < sizeof items; i++)
		items[i - 1] = (char)(out[i] != 0 ? out[i] : '|');
	verdict = out[0];
	free(in);
	free(out);
	return verdict;
}

static const struct {
	const char *result, *items;
	int verdict;
} cases[] = {
	{ "", "", VERDICT_ITEMS },
	{ " [ ]\n", "", VERDICT_ITEMS },
	{ "a", "a|", VERDICT_ITEMS },
	{ "\xef\xbb\xbf"
	  "a b\r\n\r\n \n $(c) \n",
	  "a b| $(c) |", VERDICT_ITEMS },
	{ "[\"a\\n\\\"\", \"\", -1.5e+3, null, {\"k\": [1, \"]\"]}]\n", "a\n\"||-1.5e+3|null|{\"k\": [1, \"]\"]}|",
	  VERDICT_ITEMS },
	{ "[\"\\u0041\\u00e9\\u20AC\\ud83d\\ude00\"]", "A\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80|", VERDICT_ITEMS },
	{ "[draft] a\n[2026] b\n", "[draft] a|[2026] b|", VERDICT_ITEMS },
	{ "[\"a\"]\n[\"b\"]\n", "[\"a\"]|[\"b\"]|", VERDICT_ITEMS },
	{ "['a', 'b']", "", VERDICT_BAD_JSON },
	{ "[\"a\", \"b", "", VERDICT_BAD_JSON },
	{ "[\"a\"]\ndone", "", VERDICT_BAD_JSON },
	{ "[2026] b", "[2026] b|", VERDICT_ITEMS },
	{ "[1, 2,]", "", VERDICT_BAD_JSON },
	{ "[\"\\ud83d\"]", "", VERDICT_BAD_JSON },
	{ "[\"\\u0000\"]", "", VERDICT_ITEM_HAS_NUL },
	{ "null\n", "null|", VERDICT_ITEMS },
	{ "{\n\"a\": 1\n}\n", "", VERDICT_BAD_JSON },
	{ "null\nb\n", "null|b|", VERDICT_ITEMS },
	{ "{\"a\": 1}\n", "{\"a\": 1}|", VERDICT_ITEMS },
	{ "{a}\n{b}\n", "{a}|{b}|", VERDICT_ITEMS },
	{ "7\n", "7|", VERDICT_ITEMS },
};

START_TEST(a_result_is_a_json_array_or_lines)
{
	ck_assert_int_eq(parse(cases[_i].result, strlen(cases[_i].result)), cases[_i].verdict);
	ck_assert_str_eq(items, cases[_i].items);
}
END_TEST

START_TEST(a_retry_of_some_indices_gets_the_items_of_release_0_4)
{
	is_accepted = 1;
	ck_assert_int_eq(parse("{\n}", 3), VERDICT_ITEMS);
	ck_assert_str_eq(items, "{|}|");
	is_accepted = 0;
}
END_TEST

static int parse_lines(size_t count, size_t len)
{
	static char text[DTSS_RESULT_LEN_MAX];

	memset(text, 'x', count * (len + 1));
	for (size_t i = 0; i < count; i++)
		text[i * (len + 1) + len] = '\n';
	return parse(text, count * (len + 1));
}

START_TEST(the_limits_are_exact)
{
	ck_assert_int_eq(parse_lines(DTSS_ITEMS_MAX, DTSS_ITEMS_BYTES_MAX / DTSS_ITEMS_MAX), VERDICT_ITEMS);
	ck_assert_int_eq(parse_lines(DTSS_ITEMS_MAX + 1, 1), VERDICT_TOO_MANY_ITEMS);
	ck_assert_int_eq(parse_lines(9901, 101), VERDICT_ITEMS_TOO_LONG);
	ck_assert_int_eq(parse_lines(1, DTSS_ITEM_LEN_MAX), VERDICT_ITEMS);
	ck_assert_int_eq(parse_lines(1, DTSS_ITEM_LEN_MAX + 1), VERDICT_ITEMS_TOO_LONG);
	ck_assert_int_eq(parse("a\0b\0", 4), VERDICT_ITEM_HAS_NUL);
}
END_TEST

START_TEST(damaged_arrays_are_judged_as_jansson_does)
{
	static const char bytes[] = "[]{},:\"\\ 01-.n";
	struct rand dice = { 1 };

	for (int i = 0; i < 5000; i++) {
		char text[] = "[\"a\\tb\", {\"k\": [10, {}], \"l\": null}, [], -0.5, [[true]]]";
		size_t count = 0;
		json_t *array;
		int is_json;

		for (int changes = 0; changes <= i % 2; changes++) {
			const size_t at = 2 + (size_t)rand_below(&dice, sizeof text - 3);

			text[at] = bytes[rand_below(&dice, sizeof bytes - 1)];
		}
		array = json_loads(text, 0, NULL);
		is_json = parse(text, strlen(text)) == VERDICT_ITEMS && strncmp(items, text, strlen(text)) != 0;
		for (const char *at = items; *at != '\0'; at++)
			count += *at == '|';
		ck_assert_msg(is_json == (array != NULL) && (!is_json || count == json_array_size(array)), "%s", text);
		json_decref(array);
	}
}
END_TEST

Suite *suite_unit_flow_items(void)
{
	Suite *suite = suite_create("unit/flow_items");
	TCase *tcase = tcase_create("items");

	tcase_set_timeout(tcase, 60);
	tcase_add_loop_test(tcase, a_result_is_a_json_array_or_lines, 0, sizeof cases / sizeof cases[0]);
	tcase_add_test(tcase, a_retry_of_some_indices_gets_the_items_of_release_0_4);
	tcase_add_test(tcase, the_limits_are_exact);
	tcase_add_test(tcase, damaged_arrays_are_judged_as_jansson_does);
	suite_add_tcase(suite, tcase);
	return suite;
}
