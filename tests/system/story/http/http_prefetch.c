/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "suites.h"
#include "support/outside.h"

Suite *suite_story_http_prefetch(void);

static const char *const scenarios[] = {
	"without_prefetch_nothing_is_held",
	"a_response_has_at_most_max_leases_in_order",
	"a_distant_worker_holds_the_work_of_two_round_trips",
	"a_timeout_begins_with_the_start",
	"a_cancellation_takes_the_job_back",
	"a_pause_takes_the_jobs_back",
	"an_idle_worker_gets_the_jobs",
	"an_urgent_job_passes",
	"the_loss_of_a_held_job_does_not_count",
	"held_jobs_survive_a_restart",
	"limited_jobs_are_never_held",
	"bad_requests_change_nothing",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE/tests/system/story/http/http_prefetch.py\" %s",
		 scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_http_prefetch(void)
{
	Suite *suite = suite_create("story/http_prefetch");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, COMPILE_TIMEOUT_S);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
