/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_backlog(void);

static const char *const scenarios[] = {
	"the_setting_applies_at_once",         "a_running_command_has_an_allowance",
	"the_default_follows_a_control_group",
#ifdef WITH_RAFT
	"a_cluster_shares_the_setting",
#endif
#ifndef __SANITIZE_ADDRESS__ /* A sanitizer cannot start under these limits. */
	"a_backlog_stays_within_the_memory",   "small_tasks_stay_within_the_memory",
	"the_default_follows_the_memory",
#endif
};

START_TEST(the_scenario_passes)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/operation/backlog.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_backlog(void)
{
	Suite *suite = suite_create("story/backlog");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
