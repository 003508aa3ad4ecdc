/* SPDX-License-Identifier: MIT */
/* Placement with real daemons. The scenarios are in placement.py. */
#include "support/cell_story.h"

Suite *suite_story_cell_placement(void);

static const char *const scenarios[] = {
	"tasks_and_workflows_run_where_they_belong",   "a_request_is_repeated_through_another_cell",
	"a_schedule_is_managed_through_another_cell",  "a_partial_signal_or_batch_says_so_and_can_be_repeated",
	"python_batches_go_where_single_jobs_go",      "a_python_transaction_fails_before_its_commit_or_not_at_all",
	"a_request_key_is_not_reused_in_another_cell",
};

START_TEST(the_scenario_passes)
{
	cell_story("placement.py", scenarios[_i]);
}
END_TEST

Suite *suite_story_cell_placement(void)
{
	Suite *suite = suite_create("story/cell_placement");
	TCase *tc = cell_story_case(suite);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	return suite;
}
