/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "common/text_file.h"

static const struct {
	const char *saved, *converted;
} endings[] = {
	{ "", "" },
	{ "a\nb", "a\nb" },
	{ "a\r\n\r\nb\r\n", "a\n\nb\n" },
	{ "a\r\rb\r", "a\n\nb\n" },
	{ "a\nb\r\nc\r", "a\nb\nc\n" },
	{ "a\rb\n", "a\rb\n" },
	{ "a\r\r\n", "a\r\n" },
};

START_TEST(line_endings_become_lf_and_leave_no_old_bytes)
{
	char text[16] = "", expected[16] = "";

	snprintf(text, sizeof text, "%s", endings[_i].saved);
	snprintf(expected, sizeof expected, "%s", endings[_i].converted);
	ck_assert_uint_eq(text_file_convert_line_endings(text), strlen(expected));
	ck_assert_mem_eq(text, expected, sizeof text);
}
END_TEST

START_TEST(only_a_whole_mark_at_the_start_counts)
{
	ck_assert_uint_eq(byte_order_mark_len("\xEF\xBB\xBFx", 4), 3);
	ck_assert_uint_eq(byte_order_mark_len("\xEF\xBB\xBF", 2), 0);
	ck_assert_uint_eq(byte_order_mark_len("x\xEF\xBB\xBF", 4), 0);
}
END_TEST

Suite *suite_unit_text_file(void);
Suite *suite_unit_text_file(void)
{
	Suite *suite = suite_create("unit/text_file");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, line_endings_become_lf_and_leave_no_old_bytes, 0,
			    sizeof endings / sizeof endings[0]);
	tcase_add_test(tcase, only_a_whole_mark_at_the_start_counts);
	suite_add_tcase(suite, tcase);
	return suite;
}
