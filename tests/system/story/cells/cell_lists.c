/* SPDX-License-Identifier: MIT */
#include "support/cell_story.h"
#include "support/grpc_story.h"

Suite *suite_story_cell_lists(void);

static const char *const scenarios[] = { "a_filter_can_require_several_labels",
					 "lists_cover_all_cells",
					 "bulk_actions_cover_all_cells",
					 "workers_and_failures_cover_all_cells",
					 "a_queue_that_fails_in_one_cell_is_shown",
					 "a_missing_cell_is_named",
					 "workflows_and_schedules_need_only_their_cell",
					 "one_cell_responds_as_before" };

START_TEST(scenario)
{
	cell_story("merge.py", scenarios[_i]);
}
END_TEST

START_TEST(grpc_lists_cover_all_cells)
{
	grpc_story_run("merge.py", "lists_cover_all_cells");
}
END_TEST

Suite *suite_story_cell_lists(void)
{
	Suite *s = suite_create("story/cell_lists");
	TCase *tc = cell_story_case(s);

	tcase_add_loop_test(tc, scenario, 0, sizeof scenarios / sizeof scenarios[0]);
	if (grpc_story_available())
		tcase_add_test(tc, grpc_lists_cover_all_cells);
	return s;
}
