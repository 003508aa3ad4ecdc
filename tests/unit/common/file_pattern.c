/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "common/file_pattern.h"

Suite *suite_unit_file_pattern(void);

static struct file_patterns patterns;
static struct problem problem;

static const char *const expansions[][2] = {
	{ "/in/*.csv", "/in/*.csv " },
	{ "/{a,b}/*.{c,h}", "/a/*.c /a/*.h /b/*.c /b/*.h " },
	{ "x{,.{gz,xz}}", "x x.gz x.xz " },
	{ "{a}{}{b,c", "{a}{}{b,c " },
	{ "{{a,b}", "{a {b " },
	{ "\\{a,b}", "{a,b} " },
	{ "{a\\,b,\\*}\\", "a,b\\ \\*\\ " },
};

START_TEST(braces_are_expanded_as_by_a_shell)
{
	char all[100] = "";

	ck_assert_int_eq(file_pattern_expand(&patterns, expansions[_i][0], &problem), 0);
	for (size_t i = 0; i < patterns.count; i++)
		strcat(strcat(all, patterns.all[i]), " ");
	ck_assert_str_eq(all, expansions[_i][1]);
}
END_TEST

START_TEST(the_expansion_is_bounded)
{
	char text[301] = "";

	for (int lists = 1; lists <= 100; lists++) {
		int rc = file_pattern_expand(&patterns, strcat(text, "{,}"), &problem);

		ck_assert_int_eq(rc, lists <= 6 ? 0 : DTSS_E_INVALID);
		ck_assert(rc == 0 || strstr(problem.sentence, lists <= 85 ? "the limit is 64" : "shorter"));
	}
}
END_TEST

START_TEST(no_alternative_has_a_wildcard_in_a_directory)
{
	ck_assert_int_eq(file_pattern_expand(&patterns, "/{a/*,b/*}", &problem), 0);
	ck_assert_int_eq(file_pattern_expand(&patterns, "/{a,*}/x", &problem), DTSS_E_INVALID);
}
END_TEST

Suite *suite_unit_file_pattern(void)
{
	Suite *suite = suite_create("unit/file_pattern");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, braces_are_expanded_as_by_a_shell, 0, sizeof expansions / sizeof expansions[0]);
	tcase_add_test(tcase, the_expansion_is_bounded);
	tcase_add_test(tcase, no_alternative_has_a_wildcard_in_a_directory);
	suite_add_tcase(suite, tcase);
	return suite;
}
