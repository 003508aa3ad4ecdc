/* SPDX-License-Identifier: MIT */
/* Ordinary work causes no warning, in a client, on a task or in a log. The scenarios are in quiet_day.py. */
#include <stdio.h>
#include "common/bundle/bundle.h"
#include "support/outside.h"

Suite *suite_story_quiet_day(void);

static const char *const scenarios[] = { "laptop", "team" };

START_TEST(nothing_warns)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/day/quiet_day.py %s",
		       scenarios[_i]);
	if (!bundle_unsupported())
		outside_ok(command, "");
}
END_TEST

Suite *suite_story_quiet_day(void)
{
	Suite *s = suite_create("story/quiet_day");
	TCase *tc = tcase_create("day");

	tcase_set_timeout(tc, 400);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, nothing_warns, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
