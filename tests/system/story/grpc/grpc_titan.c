/* SPDX-License-Identifier: MIT */
/* titan.ManagerService. The scenarios are in titan.py. */
#include "support/grpc_story.h"
#include "support/outside.h"

Suite *suite_story_grpc_titan(void);

static const char *const scenarios[] = {
	"the_messages_are_those_of_titan",
	"a_job_passes_through_every_status",
	"a_failed_job_never_has_exit_code_zero",
	"the_job_of_a_dead_worker_runs_again",
	"any_output_fits_a_response",
	"the_list_has_the_newest_jobs_that_fit",
	"bad_requests_name_the_field",
#ifdef WITH_GNUTLS
	"a_token_sees_only_its_jobs",
#endif
};

START_TEST(the_scenario_passes)
{
	grpc_story_run("titan.py", scenarios[_i]);
}
END_TEST

Suite *suite_story_grpc_titan(void)
{
	Suite *s = suite_create("story/grpc_titan");
	TCase *tc;

	if (!grpc_story_available())
		return s;
	tc = tcase_create("grpc_titan");
	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
