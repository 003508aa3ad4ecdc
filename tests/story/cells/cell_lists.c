/* SPDX-License-Identifier: MIT */
#include "support/cell_story.h"

Suite *suite_story_cell_lists(void);

static const char *const scenarios[] = { "lists_cover_all_cells", "bulk_actions_cover_all_cells",
					 "workers_and_failures_cover_all_cells", "a_missing_cell_is_named",
					 "one_cell_responds_as_before" };

START_TEST(scenario)
{
	cell_story("merge.py", scenarios[_i]);
}
END_TEST

Suite *suite_story_cell_lists(void)
{
	Suite *s = suite_create("story/cell_lists");

	tcase_add_loop_test(cell_story_case(s), scenario, 0, sizeof scenarios / sizeof scenarios[0]);
	return s;
}
