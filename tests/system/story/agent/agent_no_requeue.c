/* SPDX-License-Identifier: MIT */
/* S71, with a real agent. The scenarios are in no_requeue.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_agent_no_requeue(void);

static const char *const scenarios[] = { "a_killed_agent", "a_shutdown", "own_failures_are_retried" };

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/no_requeue.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_agent_no_requeue(void)
{
	Suite *s = suite_create("story/agent_no_requeue");
	TCase *tc = tcase_create("no_requeue");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
