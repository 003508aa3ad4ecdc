/* SPDX-License-Identifier: MIT */
/* Work stays on the machine that has its directory. The scenarios are in affinity.py. */
#include <stdio.h>
#include "support/outside.h"
#include "support/root.h"

Suite *suite_story_agent_affinity(void);

static const struct {
	const char *name;
	int needs_root; /* for a second machine or user */
} scenarios[] = {
	{ "work_stays_on_its_machine", 1 },
	{ "other_work_spreads", 1 },
	{ "an_array_is_refused", 1 },
	{ "a_relative_path_needs_an_agent_here", 1 },
	{ "a_directory_without_access_fails", 1 },
	{ "a_notification_follows_the_directory", 1 },
	{ "a_key_ignores_the_machine", 0 },
	{ "a_missing_program_is_refused", 0 },
	{ "an_edit_keeps_the_directory", 0 },
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/affinity.py %s",
		       scenarios[_i].name);
	if (!scenarios[_i].needs_root || root_available(scenarios[_i].name))
		outside_ok(command, "");
}
END_TEST

Suite *suite_story_agent_affinity(void)
{
	Suite *s = suite_create("story/agent_affinity");
	TCase *tc = tcase_create("affinity");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
