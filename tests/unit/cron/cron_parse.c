/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <string.h>

Suite *suite_unit_cron_parse(void);

/* What is wrong is said with its place. */
static const struct {
	const char *text;
	size_t at;
	const char *reason; /* a part of it */
} wrongs[] = {
	{ "", 0, "expected 5 fields" },
	{ "* * * *", 7, "expected 5 fields" },
	{ "0 0 * * * * *", 12, "unexpected text after the weekday" },
	{ "60 * * * *", 0, "the minute must be 0 to 59" },
	{ "60 * * * * *", 0, "the second must be 0 to 59" },
	{ "* 24 * * *", 2, "the hour must be 0 to 23" },
	{ "* * 0 * *", 4, "the day of the month must be 1 to 31" },
	{ "* * 32 * *", 4, "the day of the month must be 1 to 31" },
	{ "* * * 13 *", 6, "the month must be 1 to 12" },
	{ "* * * Juno *", 6, "the month must be 1 to 12" },
	{ "* * * * 8", 8, "the weekday must be 0 to 7" },
	{ "* * * * Fr", 8, "the weekday must be 0 to 7" },
	{ "* * * * 5#6", 10, "expected 1 to 5" },
	{ "* * * * L", 8, "FriL for the last Friday" },
	{ "* * W * *", 5, "the day of the month must be 1 to 31" },
	{ "* * * * 1-5#2/2", 13, "unexpected character" },
	{ "* * L-31 * *", 6, "expected 1 to 30" },
	{ "99999999999999999999 * * * *", 0, "the minute must be" },
	{ "-1 * * * *", 0, "the minute must be" },
	{ "1, * * * *", 2, "the minute must be" },
	{ "1,,2 * * * *", 2, "the minute must be" },
	{ "*/0 * * * *", 2, "expected a step of 1 to 100000 after '/'" },
	{ "*/-5 * * * *", 2, "expected a step of 1 to 100000 after '/'" },
	{ "*//5 * * * *", 2, "expected a step of 1 to 100000 after '/'" },
	{ "5-3 * * * *", 0, "ends before it begins" },
	{ "1-2-3 * * * *", 3, "unexpected character" },
	{ "1.5 * * * *", 1, "unexpected character" },
	{ "0 0 30 2 *", 4, "never" },
	{ "0 0 31 4,6,9,11 *", 4, "never" },
	{ "0 0 31W 2 *", 4, "never" },
	{ "@hurly", 0, "expected @hourly" },
	{ "@daily now", 7, "unexpected text after the @ keyword" },
	{ "@every", 6, "such as 90s" },
	{ "@every 0s", 7, "such as 90s" },
	{ "@every 5 minutes", 9, "such as 90s" },
	{ "@every 500ms", 11, "such as 90s" },
	{ "@every 99999999999999999999d", 7, "such as 90s" },
	{ "@at tomorrow", 4, "such as 2027-01-05 03:00" },
	{ "@at 2027-02-29", 4, "such as 2027-01-05 03:00" },
	{ "@at 2027-01-05 24:00", 4, "such as 2027-01-05 03:00" },
};

START_TEST(what_is_wrong_is_said_with_its_place)
{
	struct dtss_cron cron, before;
	struct dtss_cron_problem problem = { 0, NULL };

	memset(&cron, 7, sizeof cron);
	before = cron;
	ck_assert_int_eq(dtss_cron_parse(&cron, wrongs[_i].text, &problem), DTSS_E_INVALID);
	ck_assert_msg(strstr(problem.reason, wrongs[_i].reason) != NULL, "%s: %s", wrongs[_i].text, problem.reason);
	ck_assert_msg(problem.at == wrongs[_i].at, "%s: at %zu", wrongs[_i].text, problem.at);
	ck_assert_int_eq(dtss_cron_parse(&cron, wrongs[_i].text, NULL), DTSS_E_INVALID);
	ck_assert_mem_eq(&cron, &before, sizeof cron);
}
END_TEST

/* Each row says the same in other ways; the last is NULL. */
static const char *const same[][6] = {
	{ "0 0 25-L/3 * *", "0 0 25,28,31 * *" },
	{ "0 0 W12 * *", "0 0 12W * *" },
	{ "0 0 * * Sat-Mon#2", "0 0 * * 6#2,0#2,1#2" },
	{ "0 0 * * Tue-WedL", "0 0 * * 2L,3L" },
	{ "0 0 * * Fri-Tue/2", "0 0 * * Fri,Sun,Tue" },
	{ "0 0 * * Wed-Wed", "0 0 * * Wed" },
	{ "0 0 * * 0", "0 0 * * 7", "0 0 * * SUN", "0 0 0 * * sunday", "@weekly", NULL },
	{ "*/15 * * * *", "0/15 * * * *", "0,15,30,45 * * * *", "  0-59/15\t* * * *  ", "0 */15 * * * *", NULL },
	{ "20-35/15 1 * * *", "20,35 1 * * *", NULL },
	{ "0 0 * * Mon/2", "0 0 * * 1,3,5", NULL },
	{ "0 0 * * Fri-Mon", "0 0 * * 5-7,1", "0 0 * * 0,1,5,6", NULL },
	{ "0 0 * * 6-7", "0 0 * * sat,sun", "@weekends", NULL },
	{ "0 0 1 Nov-Feb ?", "0 0 1 1,2,11,12 *", NULL },
	{ "0 0 * * 5L", "0 0 ? * FriL", "0 0 * * L5", "0 0 * * Lfri", NULL },
	{ "0 0 * * 5#3", "0 0 * * fri#3", NULL },
	{ "@yearly", "@annually", "0 0 1 Jan *", NULL },
	{ "@every 90s", "@every 1m30s", "@every 90", NULL },
	{ "@at 2027-01-05 03:00", "@at 2027-01-05T03:00:00", NULL },
	{ "@at 2027-01-05 03:00Z", "@at 2027-01-05 04:00+01:00", "@at 2027-01-04T22:30:00-04:30", NULL },
};

START_TEST(it_can_be_said_in_many_ways)
{
	struct dtss_cron first, other;
	char words[2][200];

	ck_assert_int_eq(dtss_cron_parse(&first, same[_i][0], NULL), 0);
	dtss_cron_words(&first, words[0], sizeof words[0]);
	for (size_t i = 1; same[_i][i]; i++) {
		int64_t a = 0, b = 0;

		ck_assert_int_eq(dtss_cron_parse(&other, same[_i][i], NULL), 0);
		dtss_cron_words(&other, words[1], sizeof words[1]);
		ck_assert_str_eq(words[0], words[1]);
		for (int n = 0; n < 50 && dtss_cron_next(&first, NULL, 0, a, &a) == 0; n++) {
			ck_assert_int_eq(dtss_cron_next(&other, NULL, 0, b, &b), 0);
			ck_assert_msg(a == b, "%s and %s", same[_i][0], same[_i][i]);
		}
	}
}
END_TEST

Suite *suite_unit_cron_parse(void)
{
	Suite *suite = suite_create("unit/cron_parse");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, what_is_wrong_is_said_with_its_place, 0, sizeof wrongs / sizeof wrongs[0]);
	tcase_add_loop_test(tcase, it_can_be_said_in_many_ways, 0, sizeof same / sizeof same[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
