/* SPDX-License-Identifier: MIT */
/* Shared tasks. The scenarios are in shared.py. */
#include <stdio.h>
#include <string.h>
#include "support/outside.h"
#include "support/root.h"

Suite *suite_story_agent_shared(void);

static const char *const scenarios[] = { "the_environment_travels",      "every_form_shares",  "the_default_yields",
					 "a_worker_lacks_the_directory", "tokens_stay_behind", "another_user" };

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/shared.py %s",
		       scenarios[_i]);
	if (strcmp(scenarios[_i], "another_user") != 0 || root_available(scenarios[_i]))
		outside_ok(command, "");
}
END_TEST

Suite *suite_story_agent_shared(void)
{
	Suite *s = suite_create("story/agent_shared");
	TCase *tc = tcase_create("shared");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
