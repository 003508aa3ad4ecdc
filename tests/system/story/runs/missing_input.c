/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_missing_input(void);

static const char *const scenarios[] = {
	"a_fan_out_needs_a_list_of_items",
	"a_cancelled_index_is_no_allowed_failure",
	"a_cleanup_needs_its_group_to_succeed",
	"a_crashed_condition_is_not_false",
	"a_reducer_needs_the_results_of_a_large_array",
	"a_reducer_needs_the_results_of_removed_indices",
	"an_index_needs_its_counterpart",
	"a_rehearsal_follows_the_same_rules",
};

/* S66 */
START_TEST(a_task_does_not_succeed_without_its_input)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/runs/missing_input.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_missing_input(void)
{
	Suite *suite = suite_create("story/missing_input");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, a_task_does_not_succeed_without_its_input, 0,
			    sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
