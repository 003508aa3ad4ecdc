/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_http_errors(void);

static const char *const scenarios[] = {
	"errors_are_grouped_and_each_group_is_selected_exactly",
	"the_indices_of_an_array_are_grouped_and_retried_one_by_one",
	"a_value_is_found_however_it_was_escaped",
	"set_keeps_all_other_bytes",
	"skipped_dependents_follow_and_a_default_does_not_undo_the_change",
	"arguments_that_cannot_be_edited_are_refused",
	"a_plain_retry_accepts_an_echo_but_no_other_arguments",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/http/http_errors.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_http_errors(void)
{
	Suite *suite = suite_create("story/http_errors");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
