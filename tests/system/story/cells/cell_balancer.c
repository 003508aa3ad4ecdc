/* SPDX-License-Identifier: MIT */
/* One address in front of several cells. The scenarios are in balancer.py. */
#include "support/cell_story.h"

Suite *suite_story_cell_balancer(void);

static const char *const scenarios[] = {
	"a_repeated_command_takes_effect_once",
	"a_repetition_stops_a_late_first_attempt",
	"a_store_of_any_cell_is_accepted",
	"clients_continue_in_another_cell",
	"a_submit_without_a_response_stays_with_its_cell",
	"workers_return_to_their_cell",
	"a_job_finds_the_cell_that_accepts_its_token",
	"a_new_worker_finds_the_cell_without_workers",
	"a_submitter_returns_to_the_cell_of_its_tasks",
	"dtss_in_a_task_finds_the_cell_that_accepts_its_token",
};

START_TEST(the_scenario_passes)
{
	cell_story("balancer.py", scenarios[_i]);
}
END_TEST

Suite *suite_story_cell_balancer(void)
{
	Suite *suite = suite_create("story/cell_balancer");
	TCase *tc = cell_story_case(suite);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	return suite;
}
