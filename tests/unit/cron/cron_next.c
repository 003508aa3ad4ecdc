/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "support/zone.h"

Suite *suite_unit_cron_next(void);

#define NS_PER_S INT64_C(1000000000)

/* The times after from, as the clocks of the zone show them. */
static const struct {
	const char *text;
	const char *zone;
	uint32_t rules;
	const char *from; /* UTC */
	const char *next[3];
} nexts[] = {
	{ "0 0 13 * 5",
	  NULL,
	  0,
	  "2026-03-12 00:00:00",
	  { "2026-03-13 00:00:00", "2026-03-20 00:00:00", "2026-03-27 00:00:00" } },
	{ "0 0 */10 * 0",
	  NULL,
	  0,
	  "2026-01-01 00:00:00",
	  { "2026-01-11 00:00:00", "2026-02-01 00:00:00", "2026-03-01 00:00:00" } },
	{ "0 0 29 2 *",
	  NULL,
	  0,
	  "2097-01-01 00:00:00",
	  { "2104-02-29 00:00:00", "2108-02-29 00:00:00", "2112-02-29 00:00:00" } },
	{ "0 0 L * *",
	  NULL,
	  0,
	  "2028-01-31 00:00:00",
	  { "2028-02-29 00:00:00", "2028-03-31 00:00:00", "2028-04-30 00:00:00" } },
	{ "0 0 1W * *",
	  NULL,
	  0,
	  "2026-07-31 00:00:00",
	  { "2026-08-03 00:00:00", "2026-09-01 00:00:00", "2026-10-01 00:00:00" } },
	{ "0 0 31W * *",
	  NULL,
	  0,
	  "2026-05-01 00:00:00",
	  { "2026-05-29 00:00:00", "2026-07-31 00:00:00", "2026-08-31 00:00:00" } },
	{ "0 0 * * 1#5",
	  NULL,
	  0,
	  "2026-01-01 00:00:00",
	  { "2026-03-30 00:00:00", "2026-06-29 00:00:00", "2026-08-31 00:00:00" } },
	{ "59 59 23 31 12 *",
	  NULL,
	  0,
	  "2026-12-31 23:59:58",
	  { "2026-12-31 23:59:59", "2027-12-31 23:59:59", "2028-12-31 23:59:59" } },
	{ "30 2 * * *",
	  "Europe/Berlin",
	  0,
	  "2026-03-28 12:00:00",
	  { "2026-03-29 03:00:00", "2026-03-30 02:30:00", "2026-03-31 02:30:00" } },
	{ "0,30 2 * * *",
	  "Europe/Berlin",
	  0,
	  "2026-03-28 12:00:00",
	  { "2026-03-29 03:00:00", "2026-03-30 02:00:00", "2026-03-30 02:30:00" } },
	{ "30 2 * * *",
	  "Europe/Berlin",
	  DTSS_CRON_GAP_SKIP,
	  "2026-03-28 12:00:00",
	  { "2026-03-30 02:30:00", "2026-03-31 02:30:00", "2026-04-01 02:30:00" } },
	{ "30 2 * * *",
	  "Europe/Berlin",
	  0,
	  "2026-10-24 12:00:00",
	  { "2026-10-25 02:30:00", "2026-10-26 02:30:00", "2026-10-27 02:30:00" } },
	{ "30 2 * * *",
	  "Europe/Berlin",
	  0,
	  "2026-10-25 00:30:00",
	  { "2026-10-26 02:30:00", "2026-10-27 02:30:00", "2026-10-28 02:30:00" } },
	{ "30 2 * * *",
	  "Europe/Berlin",
	  DTSS_CRON_FOLD_SECOND,
	  "2026-10-25 00:30:00",
	  { "2026-10-25 02:30:00", "2026-10-26 02:30:00", "2026-10-27 02:30:00" } },
	{ "30 2 * * *",
	  "Europe/Berlin",
	  DTSS_CRON_FOLD_BOTH,
	  "2026-10-24 12:00:00",
	  { "2026-10-25 02:30:00", "2026-10-25 02:30:00", "2026-10-26 02:30:00" } },
	{ "30 1 4 11 *",
	  "America/New_York",
	  DTSS_CRON_FOLD_BOTH,
	  "2012-11-04 05:45:00",
	  { "2012-11-04 01:30:00", "2013-11-04 01:30:00", "2014-11-04 01:30:00" } },
	{ "0 * * * *",
	  "Europe/Berlin",
	  0,
	  "2026-10-25 00:00:00",
	  { "2026-10-25 02:00:00", "2026-10-25 03:00:00", "2026-10-25 04:00:00" } },
	{ "0 */2 * * *",
	  "Europe/Berlin",
	  0,
	  "2026-03-28 23:00:00",
	  { "2026-03-29 04:00:00", "2026-03-29 06:00:00", "2026-03-29 08:00:00" } },
	{ "0 12 30 12 *",
	  "Pacific/Apia",
	  0,
	  "2011-12-29 00:00:00",
	  { "2011-12-31 00:00:00", "2012-12-30 12:00:00", "2013-12-30 12:00:00" } },
	{ "@at 2026-03-29 02:30", "Europe/Berlin", 0, "2026-01-01 00:00:00", { "2026-03-29 03:00:00", NULL, NULL } },
	{ "@at 2026-03-29 02:30Z", "Europe/Berlin", 0, "2026-01-01 00:00:00", { "2026-03-29 04:30:00", NULL, NULL } },
	{ "@every 36h",
	  "Europe/Berlin",
	  0,
	  "2026-03-28 11:00:00",
	  { "2026-03-30 01:00:00", "2026-03-31 13:00:00", "2026-04-02 01:00:00" } },
	{ "@reboot", NULL, 0, "2026-01-01 00:00:00", { NULL, NULL, NULL } },
};

static int64_t instant(const char *text)
{
	struct tm tm = { 0 };

	ck_assert_int_eq(sscanf(text, "%d-%d-%d %d:%d:%d", &tm.tm_year, &tm.tm_mon, &tm.tm_mday, &tm.tm_hour,
				&tm.tm_min, &tm.tm_sec),
			 6);
	tm.tm_year -= 1900;
	tm.tm_mon--;
	return (int64_t)timegm(&tm) * NS_PER_S;
}

START_TEST(it_is_time_when_the_clocks_say_so)
{
	struct zone_file file;
	const struct dtss_zone *zone = NULL;
	struct dtss_cron cron;
	int64_t now = instant(nexts[_i].from);

	if (nexts[_i].zone) {
		if (zone_file_open(&file, nexts[_i].zone) < 0)
			return;
		zone = &file.zone;
	}
	ck_assert_int_eq(dtss_cron_parse(&cron, nexts[_i].text, NULL), 0);
	for (int i = 0; i < 3; i++) {
		int64_t before = now;
		int rc = dtss_cron_next(&cron, zone, nexts[_i].rules, now, &now);

		ck_assert_int_eq(rc, nexts[_i].next[i] ? 0 : DTSS_E_NOT_FOUND);
		if (rc != 0)
			break;
		ck_assert_int_gt(now, before);
		ck_assert_msg(now + dtss_zone_offset(zone, now) * NS_PER_S == instant(nexts[_i].next[i]), "%s: not %s",
			      nexts[_i].text, nexts[_i].next[i]);
	}
	if (zone)
		zone_file_close(&file);
}
END_TEST

/* Nothing can make it stand still, or count over. */
START_TEST(it_goes_on_to_the_end_of_time)
{
	static const char *const texts[] = { "* * * * * *", "0 0 29 2 *", "@every 3660d", "@at 9999-12-31" };

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		struct dtss_cron cron;
		int64_t next = 0;

		ck_assert_int_eq(dtss_cron_parse(&cron, texts[i], NULL), 0);
		ck_assert_int_eq(dtss_cron_next(&cron, NULL, 0, INT64_MAX, &next), DTSS_E_NOT_FOUND);
		ck_assert_int_eq(next, 0);
		if (i < 3) {
			ck_assert_int_eq(dtss_cron_next(&cron, NULL, 0, INT64_MIN, &next), 0);
			ck_assert_int_lt(next, -INT64_MAX / 2);
		}
	}
}
END_TEST

Suite *suite_unit_cron_next(void)
{
	Suite *suite = suite_create("unit/cron_next");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, it_is_time_when_the_clocks_say_so, 0, sizeof nexts / sizeof nexts[0]);
	tcase_add_test(tcase, it_goes_on_to_the_end_of_time);
	suite_add_tcase(suite, tcase);
	return suite;
}
