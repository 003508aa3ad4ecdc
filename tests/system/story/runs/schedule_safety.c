/* SPDX-License-Identifier: MIT */
/* Queues and schedules do what was asked, or refuse. The scenarios are in schedule_safety.py. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_schedule_safety(void);

static const char *const scenarios[] = {
	"zero_retries_run_a_failing_command_once",
	"an_explicit_zero_overrides_each_default",
	"an_explicit_zero_obeys_the_caps",
	"a_manual_run_waits_for_the_running_one",
	"a_signal_waits_until_its_schedule_is_resumed",
	"a_backfill_refuses_a_time_whose_run_was_removed",
	"a_workflow_refuses_a_removed_time_although_an_older_run_is_stored",
	"a_backfill_runs_the_times_that_are_known_to_have_had_no_run",
	"an_apply_does_not_lose_an_earlier_set",
	"an_import_never_keeps_both_versions_of_a_job",
	"an_imported_job_completes_its_background_work",
	"no_run_hides_a_file_that_a_restore_has_lost",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE\"/tests/system/story/runs/schedule_safety.py %s", scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_schedule_safety(void)
{
	Suite *suite = suite_create("story/schedule_safety");
	TCase *tcase = tcase_create("safety");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
