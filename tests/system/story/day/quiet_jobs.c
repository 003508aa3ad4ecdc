/* SPDX-License-Identifier: MIT */
/* A day of Python and Go jobs causes no warning, in a client, on a job or in a log. The day is in quiet_jobs.py. */
#include <stdio.h>
#include <stdlib.h>
#include "suites.h"
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_quiet_jobs(void);

#define FIND_PYTHON "for p in python3 /usr/bin/python3; do $p -c 'import psycopg' 2>/dev/null && break; done; "
#define FIND_DRIVERS                                                                                                   \
	FIND_PYTHON "$p -c 'import psycopg' && command -v go && test -d /usr/share/gocode/src/github.com/lib/pq"

START_TEST(nothing_warns)
{
	const char *ci = getenv("CI");
	struct postgres pg;
	char output[4096];

	if (outside_run(output, FIND_DRIVERS) != 0) {
		ck_assert_msg(!ci || !ci[0], "a database driver is missing: %s", output);
		puts("skipped: a day of jobs needs python3-psycopg and golang-github-lib-pq-dev");
		return;
	}
	postgres_database(&pg);
	ck_assert_int_eq(setenv("CONNINFO", pg.conninfo, 1), 0);
	outside_ok(FIND_PYTHON "$p -B \"$DTSS_SOURCE\"/tests/system/story/day/quiet_jobs.py \"$CONNINFO\"", "");
}
END_TEST

Suite *suite_story_quiet_jobs(void)
{
	Suite *s = suite_create("story/quiet_jobs");
	TCase *tc = tcase_create("day");

	tcase_set_timeout(tc, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	if (postgres_available())
		tcase_add_test(tc, nothing_warns);
	suite_add_tcase(s, tc);
	return s;
}
