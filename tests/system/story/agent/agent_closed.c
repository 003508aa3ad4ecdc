/* SPDX-License-Identifier: MIT */
/* S13: workers whose connections close. The scenarios are in closed.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_agent_closed(void);

static const char *const scenarios[] = { "an_agent_loses_its_link", "an_agent_loses_its_poll", "a_killed_program",
					 "a_closed_request_for_leases", "workers_that_reconnect_or_stop" };

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/closed.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_agent_closed(void)
{
	Suite *s = suite_create("story/agent_closed");
	TCase *tc = tcase_create("closed");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
