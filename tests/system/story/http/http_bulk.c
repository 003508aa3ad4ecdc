/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_http_bulk(void);

static const char *const scenarios[] = {
	"every_bulk_route_refuses_what_it_would_ignore",     "a_body_may_repeat_the_url",
	"listings_and_the_routes_for_one_task_stay_lenient", "an_empty_filter_lists_nothing",
	"commands_refuse_a_filter_that_selects_everything",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/http/http_bulk.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_http_bulk(void)
{
	Suite *suite = suite_create("story/http_bulk");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
