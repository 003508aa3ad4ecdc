/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_repair_rule(void);

static const char *const scenarios[] = {
	"an_edited_condition_is_evaluated_again",
	"only_the_newly_chosen_branch_runs",
	"a_new_parameter_chooses_again_or_is_refused",
	"a_new_script_is_evaluated_unless_that_repeats_work",
	"an_edit_does_not_question_other_verdicts",
	"edited_branches_that_merge_choose_together",
	"a_repair_waits_for_a_run_that_has_failed_since",
	"a_failed_index_has_no_result",
	"a_repair_finishes_guarded_work",
	"one_line_names_the_tasks_that_keep_their_results",
	"a_renamed_task_is_the_same_task",
	"a_repair_keeps_the_order_of_days",
	"a_fix_is_followed_into_the_next_workflow",
	"one_index_is_repeated_with_what_follows_it",
	"a_mark_changes_no_index",
	"a_skipped_retry_does_not_hide_stale_indices",
	"a_dependency_outside_the_run_is_an_input",
	"a_backfill_replaces_a_cancelled_run_at_a_former_time",
	"a_backfill_leaves_a_complete_day_alone",
	"an_array_without_a_success_has_no_results",
	"an_optional_wait_that_gave_up_becomes_stale",
	"a_rerun_after_a_deploy_needs_a_choice",
	"a_retry_does_not_repeat_a_replaced_command",
	"a_rerun_does_not_mix_the_values_of_a_parameter",
	"a_retry_has_the_values_of_its_run",
	"a_retry_or_mark_does_not_read_a_run_that_has_failed_since",
	"a_rerun_waits_for_the_holder_of_its_unique_key",
	"waiting_for_a_stale_run_fails",
	"a_wait_across_midnight_is_refused",
	"one_rerun_repairs_a_chain_in_order",
	"a_repair_includes_a_retried_run_upstream",
	"a_chain_follows_a_repair_that_has_not_finished",
	"a_chain_names_a_run_that_it_cannot_repair",
	"a_marked_wait_becomes_stale",
	"a_partial_repair_shows_that_it_mixes_commits",
	"a_default_applies_only_where_it_can",
	"a_new_time_that_skips_or_repeats_today_is_reported",
};

START_TEST(a_repaired_run_is_consistent)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/runs/repair_rule.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_repair_rule(void)
{
	Suite *suite = suite_create("story/repair_rule");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, a_repaired_run_is_consistent, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
