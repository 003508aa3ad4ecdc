/* SPDX-License-Identifier: MIT */
/* Moved workflows with real daemons. The scenarios are in moves.py. */
#include "support/cell_story.h"

Suite *suite_story_cell_moves(void);

static const char *const scenarios[] = {
	"a_day_from_before_a_move_is_repaired",
	"a_wait_sees_the_days_from_before_a_move",
	"a_move_neither_invents_nor_hides_stale_tasks",
	"a_name_that_cannot_be_checked_gets_a_warning",
	"a_backfill_does_not_silently_repeat_the_days_of_a_missing_cell",
	"an_absent_standby_does_not_hide_the_missing_cell",
	"a_queue_stays_until_its_cancelled_task_has_stopped",
	"a_renamed_workflow_stays_in_its_cell",
	"apply_refuses_a_wait_across_cells",
	"a_wait_in_a_spread_queue_goes_to_its_schedule",
};

START_TEST(the_scenario_passes)
{
	cell_story("moves.py", scenarios[_i]);
}
END_TEST

Suite *suite_story_cell_moves(void)
{
	Suite *suite = suite_create("story/cell_moves");
	TCase *tc = cell_story_case(suite);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	return suite;
}
