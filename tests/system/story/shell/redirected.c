/* SPDX-License-Identifier: MIT */
/* Redirected input and output of the command line. The scenarios are in redirected.py. */
#include <stdio.h>
#include <string.h>
#include "common/bundle/bundle.h"
#include "support/outside.h"

Suite *suite_story_redirected(void);

static const char *const scenarios[] = {
	"run_leaves_unread_input",     "run_consumes_input_that_is_read", "a_key_does_not_hide_other_input",
	"submit_refuses_unread_input", "retries_do_not_mix_output",       "skipped_steps_give_a_status",
	"a_restart_gives_a_status",    "a_masked_secret_gives_a_status",  "unstored_output_gives_a_status",
	"partial_logs_give_a_status",  "partial_artifacts_give_a_status",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/shell/redirected.py %s",
		       scenarios[_i]);
	if (!strstr(scenarios[_i], "artifacts") || !bundle_unsupported())
		outside_ok(command, "");
}
END_TEST

Suite *suite_story_redirected(void)
{
	Suite *s = suite_create("story/redirected");
	TCase *tc = tcase_create("redirected");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
