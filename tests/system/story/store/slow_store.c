/* SPDX-License-Identifier: MIT */
/* Agents and the dtss command, when the scheduler responds slowly. The scenarios are in slow_store.py. */
#include <stdio.h>
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_slow_store(void);

#define WITHOUT_POSTGRES 2 /* So many scenarios at the start of the list need no server. */

static const char *const scenarios[] = {
	"after_failed_fetches_the_agent_tries_a_single_one",
	"a_fetch_that_ends_without_results_is_logged",
	"a_slow_page_ends_early_and_is_continued",
	"an_agent_that_cannot_continue_a_page_gets_all_of_it",
	"a_slow_request_without_a_key_is_sent_once",
	"a_bulk_command_follows_a_balancer_from_its_first_request",
	"a_bulk_request_follows_a_balancer",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/store/slow_store.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_slow_store(void)
{
	const int count = postgres_available() ? (int)(sizeof scenarios / sizeof scenarios[0]) : WITHOUT_POSTGRES;
	Suite *s = suite_create("story/slow_store");
	TCase *tc = tcase_create("slow");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, count);
	suite_add_tcase(s, tc);
	return s;
}
