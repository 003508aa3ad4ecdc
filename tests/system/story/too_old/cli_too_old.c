/* SPDX-License-Identifier: MIT */
/* The hint to upgrade the scheduler first, from dtss and dtss-slurm, against a mock. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_cli_too_old(void);

static const char *const scenarios[] = {
	"every_kind_of_request_gets_the_hint",          "an_error_without_a_reason_gets_the_hint",
	"only_an_older_scheduler_gets_the_hint",        "other_responses_cost_no_request",
	"only_a_supported_scheduler_gets_a_repetition",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/too_old/hint.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_cli_too_old(void)
{
	Suite *suite = suite_create("story/cli_too_old");
	TCase *tcase = tcase_create("too_old");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
