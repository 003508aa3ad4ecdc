/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_flow_warnings(void);

static const char *const scenarios[] = {
	"graphs_are_refused_on_every_interface",
	"files_warn_with_codes",
	"ordinary_control_flow_causes_no_warning",
	"apply_and_rerun_warn",
	"ported_pipelines_cause_no_warning",
	"documented_workflows_cause_no_warning",
	"backfills_follow_the_history",
};

/* S66 */
START_TEST(workflows_warn_only_about_mistakes)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/runs/flow_warnings.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_flow_warnings(void)
{
	Suite *suite = suite_create("story/flow_warnings");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, workflows_warn_only_about_mistakes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
