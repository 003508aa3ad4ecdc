/* SPDX-License-Identifier: MIT */
#include "support/cell_story.h"

Suite *suite_story_cell_warnings(void);

static const char *const scenarios[] = { "commands_show_warnings", "warnings_follow_the_access_rules",
					 "warnings_are_found_in_all_cells" };

START_TEST(scenario)
{
	cell_story("warned.py", scenarios[_i]);
}
END_TEST

Suite *suite_story_cell_warnings(void)
{
	Suite *s = suite_create("story/cell_warnings");

	tcase_add_loop_test(cell_story_case(s), scenario, 0, sizeof scenarios / sizeof scenarios[0]);
	return s;
}
