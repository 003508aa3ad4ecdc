/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_http_clients(void);

static const char *const scenarios[] = {
	"a_body_that_would_be_ignored_is_rejected", "other_bodies_are_accepted",
	"a_listed_origin_passes_the_preflight",     "null_and_a_delay_of_zero_are_accepted",
	"a_wrong_worker_name_is_told_the_rule",     "json_logs_have_task_and_worker",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/http/http_clients.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_http_clients(void)
{
	Suite *suite = suite_create("story/http_clients");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
