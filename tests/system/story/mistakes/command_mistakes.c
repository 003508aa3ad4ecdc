/* SPDX-License-Identifier: MIT */
/* Warnings and refusals for mistakes in commands, and their absence. The scenarios are in scenarios.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_command_mistakes(void);

static const char *const scenarios[] = {
	"a_mistaken_command_is_corrected",
	"strict_refuses_and_allow_silences",
	"the_key_of_a_removed_task_needs_another_key",
	"the_key_of_a_failed_task_warns_also_after_a_restart",
	"expired_keys_warn",
	"a_limit_of_another_owner_warns_those_who_may_see_it",
	"omitted_tasks_and_workers_are_named",
	"a_stray_word_does_not_silently_become_the_command",
	"each_refuses_foreign_placeholders",
	"a_failed_notification_is_reported",
	"the_indices_and_retries_of_an_array_are_found",
	"schedules_keep_their_meaning",
	"no_example_of_the_manual_warns",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE\"/tests/system/story/mistakes/scenarios.py %s", scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_command_mistakes(void)
{
	Suite *suite = suite_create("story/command_mistakes");
	TCase *tcase = tcase_create("mistakes");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
