/* SPDX-License-Identifier: MIT */
/* <dtss/app.h> in several processes. The scenarios are in tests/system/app/scenarios.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_app(void);

static const char *const scenarios[] = {
	"a_file_survives_kills",
	"a_step_survives_a_crash",
	"only_the_crashing_job_is_quarantined",
	"restarts_on_a_shared_file_charge_nothing",
	"a_job_that_runs_alone_can_wait_for_a_child",
	"a_file_in_use_is_refused",
	"a_shared_file_serves_processes_and_the_command",
	"a_client_needs_the_token_and_outlives_a_restart",
	"a_client_rejects_a_store_that_reissues_ids",
	"a_handler_learns_that_its_lease_is_lost",
	"a_deadlock_across_processes_is_an_error",
	"a_cycle_across_processes_is_an_error",
	"a_busy_process_is_no_deadlock",
	"a_job_in_a_closing_process_is_no_deadlock",
	"the_example_daemon_works",
	"a_worker_token_reads_inputs",
	"no_message_shows_the_password",
	"only_postgres_needs_its_library",
};

START_TEST(a_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/app/scenarios.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_app(void)
{
	Suite *suite = suite_create("story/app");
	TCase *tcase = tcase_create("app");

	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, a_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
