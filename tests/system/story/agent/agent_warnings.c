/* SPDX-License-Identifier: MIT */
/* The warnings that an agent reports about attempts. The scenarios are in attempt_warnings.py. */
#include <stdio.h>
#include <string.h>
#include "common/bundle/bundle.h"
#include "support/outside.h"

Suite *suite_story_agent_warnings(void);

static const char *const scenarios[] = { "commands", "steps", "an_upgrade_keeps_them" };

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/attempt_warnings.py %s", scenarios[_i]);
	if (strcmp(scenarios[_i], "files") != 0 || !bundle_unsupported())
		outside_ok(command, "");
}
END_TEST

Suite *suite_story_agent_warnings(void)
{
	Suite *s = suite_create("story/agent_warnings");
	TCase *tc = tcase_create("warnings");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
