/* SPDX-License-Identifier: MIT */
/* Requests that would do the wrong thing are refused, and similar correct ones are not. The scenarios are in refusals.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_refusals(void);

static const char *const scenarios[] = {
	"mistaken_commands_run_nothing",           "mistaken_workflows_run_nothing",
	"a_sum_counts_each_result_once",           "a_scheduled_workflow_runs_for_the_present",
	"the_variable_of_a_trigger_needs_a_value", "repetitions_are_not_refused",
	"file_tools_get_no_unexpanded_names",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE\"/tests/system/story/mistakes/refusals.py %s", scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_refusals(void)
{
	Suite *suite = suite_create("story/refusals");
	TCase *tcase = tcase_create("refusals");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
