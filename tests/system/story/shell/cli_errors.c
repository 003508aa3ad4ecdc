/* SPDX-License-Identifier: MIT */
/* Finding and repairing failed function jobs with dtss. The scenarios need the package in DTSS_PYTHON. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_cli_errors(void);

static const char *const scenarios[] = {
	"errors_are_grouped_and_selected",
	"indices_count_and_are_retried_once",
	"a_retry_changes_a_job",
	"a_retry_by_filter_reports_each_refusal",
	"the_error_and_the_arguments_come_first",
	"a_retry_names_finished_dependents",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/shell/errors.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_cli_errors(void)
{
	Suite *suite = suite_create("story/cli_errors");
	TCase *tcase = tcase_create("errors");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
