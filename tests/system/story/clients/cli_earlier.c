/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_cli_earlier(void);

static const char *const scenarios[] = {
	"age_is_the_time_since_submission",
	"the_rest_of_an_array_is_read_after_a_removal",
	"a_dependent_runs_after_all_indices_were_removed",
	"reading_an_incomplete_array_warns",
	"a_notification_respects_the_concurrency_of_its_queue",
	"a_notification_respects_a_single_slot",
	"null_is_an_item",
	"a_program_may_be_named_like_a_unit_or_a_schedule",
};

START_TEST(commands_of_earlier_releases_keep_working)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/clients/cli_earlier.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_cli_earlier(void)
{
	Suite *suite = suite_create("story/cli_earlier");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, commands_of_earlier_releases_keep_working, 0,
			    sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
