/* SPDX-License-Identifier: MIT */
/* The problems that dtss cluster status and the logs report. The scenarios are in diagnosis.py. */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_diagnosis(void);

#define POSTGRES_SCENARIOS 2 /* They come last. */

static const char *const scenarios[] = {
	"unrelated_stores_are_a_split",
	"a_split_is_found_despite_other_tokens",
	"cells_are_no_split",
	"silent_addresses_share_one_wait",
	"an_address_without_a_store_is_no_split",
	"a_full_backlog_is_reported",
	"an_agent_logs_each_reason_of_an_outage",
	"workers_that_expose_their_token_are_named",
	"a_clone_is_refused_while_the_original_lives",
	"a_standby_stands_for_its_leader",
	"a_slow_commit_may_be_the_network",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE/tests/system/story/operation/diagnosis.py\" %s", scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_diagnosis(void)
{
	Suite *suite = suite_create("story/diagnosis");
	TCase *tcase = tcase_create("all");
	const int count = sizeof scenarios / sizeof scenarios[0];

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, postgres_available() ? count : count - POSTGRES_SCENARIOS);
	suite_add_tcase(suite, tcase);
	return suite;
}
