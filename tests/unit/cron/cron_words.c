/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <string.h>

Suite *suite_unit_cron_words(void);

static const char *const said[][2] = {
	{ "30 2 * * 1-5", "every weekday at 02:30" },
	{ "* * * * *", "every minute" },
	{ "*/5 * * * *", "every 5 minutes" },
	{ "*/5 9-17 * * 1-5", "every 5 minutes from 09:00 to 17:55, every weekday" },
	{ "0 * * * *", "every hour" },
	{ "30 * * * *", "at minute 30 of every hour" },
	{ "*/7 * * * *", "at minutes 0, 7, 14, 21, 28, 35, 42, 49 and 56 of every hour" },
	{ "0 */2 * * *", "every 2 hours" },
	{ "15 */3 * * *", "at minute 15 of every 3rd hour" },
	{ "0 6,18 * * *", "every day at 06:00 and 18:00" },
	{ "*/10 1,5,7 * * *", "every 10 minutes during hours 1, 5 and 7" },
	{ "0 0 1,15,L * *", "on the 1st, 15th and last day of the month at 00:00" },
	{ "0 0 1-7 1 *", "on the 1st to 7th of January at 00:00" },
	{ "0 0 22,23,31 * *", "on the 22nd, 23rd and 31st of the month at 00:00" },
	{ "0 0 LW * *", "on the last weekday of the month at 00:00" },
	{ "0 0 15W * *", "on the weekday nearest to the 15th of the month at 00:00" },
	{ "0 0 L-1 * *", "on the 1st day before the last of the month at 00:00" },
	{ "0 0 13 * 5", "on the 13th of the month and every Friday at 00:00" },
	{ "0 0 */15 * 5", "on the 1st, 16th and 31st of the month if that is a Friday at 00:00" },
	{ "0 9 * 6-8 1", "every Monday in June to August at 09:00" },
	{ "0 9 * 6 *", "every day in June at 09:00" },
	{ "0 9 * * Mon,FriL", "every Monday and on the last Friday of the month at 09:00" },
	{ "0 9 * * Mon#1,Mon#3", "on the 1st Monday and 3rd Monday of the month at 09:00" },
	{ "* * * * * *", "every second" },
	{ "15 30 2 * * *", "every day at 02:30:15" },
	{ "@every 1h", "every hour" },
	{ "@every 2d", "every 2 days" },
	{ "@every 90m", "every 1 hour 30 minutes" },
	{ "@at 2027-01-05 03:00", "once, on 2027-01-05 at 03:00" },
	{ "@at 2027-01-05 03:00Z", "once, on 2027-01-05 at 03:00 UTC" },
	{ "@reboot", "when the machine starts" },
};

START_TEST(people_can_read_what_they_wrote)
{
	struct dtss_cron cron;
	char words[200], cut[10];
	int len;

	ck_assert_int_eq(dtss_cron_parse(&cron, said[_i][0], NULL), 0);
	len = dtss_cron_words(&cron, words, sizeof words);
	ck_assert_str_eq(words, said[_i][1]);
	ck_assert_int_eq(len, (int)strlen(words));
	ck_assert_int_eq(dtss_cron_words(&cron, cut, sizeof cut), len);
	ck_assert_int_eq(strncmp(cut, words, sizeof cut - 1), 0);
	ck_assert_uint_eq(strlen(cut), sizeof cut - 1);
	ck_assert_int_eq(dtss_cron_words(&cron, NULL, 0), len);
}
END_TEST

Suite *suite_unit_cron_words(void)
{
	Suite *suite = suite_create("unit/cron_words");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, people_can_read_what_they_wrote, 0, sizeof said / sizeof said[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
