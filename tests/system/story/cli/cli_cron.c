/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/cli.h"

Suite *suite_story_cli_cron(void);

/* dtss cron next needs no scheduler. */
static const struct {
	const char *arguments;
	const char *out;
	const char *err; /* a part of it */
	int status;
} lines[] = {
	{ "-n 2 --tz UTC --from 2026-12-24T12:00:00Z '30 2 * * Mon-Fri'",
	  "2026-12-25T02:30:00Z\n2026-12-28T02:30:00Z\n", "", 0 },
	{ "--number 1 --from 2026-12-24T12:00:00Z CRON_TZ=Asia/Tokyo 0 9 24,25 12 ?", "2026-12-25T09:00:00+09:00\n", "",
	  0 },
	{ "-n 1 --tz Europe/Berlin --from '2026-03-29 00:00' '30 2 * * *'", "2026-03-29T03:00:00+02:00\n", "", 0 },
	{ "-n 1 --tz Europe/Berlin --from '2026-03-29 00:00' --dst-gap skip '30 2 * * *'",
	  "2026-03-30T02:30:00+02:00\n", "", 0 },
	{ "-n 2 --tz Europe/Berlin --from '2026-10-25 00:00' --dst-fold both '30 2 * * *'",
	  "2026-10-25T02:30:00+02:00\n2026-10-25T02:30:00+01:00\n", "", 0 },
	{ "--tz UTC '30 2 32 * *'", "",
	  "the day of the month must be 1 to 31, or L for the last day\n  30 2 32 * *\n       ^\n", 2 },
	{ "--tz Europe/Berlim @daily", "", "unknown time zone Europe/Berlim (did you mean Europe/Berlin?)", 2 },
	{ "--tz ../../../etc/passwd @daily", "", "unknown time zone", 2 },
	{ "--tz UTC --from soon @daily", "", "--from: expected a time such as '2027-01-05 03:00'", 2 },
	{ "--tz UTC --dst-gap jump @daily", "", "expected run_at_transition or skip", 2 },
	{ "@reboot", "", "@reboot runs when the machine starts", 1 },
	{ "--tz UTC '@at 2020-01-01'", "", "the expression has no future run times", 1 },
};

START_TEST(it_says_when_it_is_time)
{
	struct cluster c;
	struct cli_run run = { 0 };
	char script[400];

	cluster_open(&c, NULL);
	cluster_scheduler_kill(&c);
	for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
		snprintf(script, sizeof script, "dtss cron next %s", lines[i].arguments);
		cli_shell(&c, &run, script);
		ck_assert_str_eq(run.out, lines[i].out);
		ck_assert_msg(strstr(run.err, lines[i].err) && !run.err[0] == !lines[i].err[0], "%s", run.err);
		ck_assert_int_eq(run.status, lines[i].status);
	}
	cli_free(&run);
	cluster_close(&c);
}
END_TEST

Suite *suite_story_cli_cron(void)
{
	Suite *suite = suite_create("story/cli_cron");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, it_says_when_it_is_time);
	suite_add_tcase(suite, tcase);
	return suite;
}
