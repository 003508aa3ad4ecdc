/* SPDX-License-Identifier: MIT */
/* A task lasts until the processes of its session have ended. The scenarios are in background.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_agent_background(void);

static const char *const scenarios[] = {
	"a_task_waits_for_its_processes", "other_processes_are_killed", "a_stop_is_no_success",
	"the_wait_ends_after_an_hour",    "a_new_schedule_waits",       "a_rehearsal_waits",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/background.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_agent_background(void)
{
	Suite *s = suite_create("story/agent_background");
	TCase *tc = tcase_create("agent_background");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
