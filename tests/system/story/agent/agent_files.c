/* SPDX-License-Identifier: MIT */
/* The agent's side of uploads and artifacts. The scenarios are in transfers.py. */
#include <stdio.h>
#include "common/bundle/bundle.h"
#include "support/outside.h"
#include "support/root.h"

Suite *suite_story_agent_files(void);

static const char *const scenarios[] = {
	"files_pass_through_a_fresh_directory",
	"failures_have_a_reason_and_keep_what_exists",
	"small_artifacts_take_one_request_for_each_index",
	"checks_receive_but_do_not_send",
	"the_cache_fetches_once_and_evicts_the_oldest",
	"a_transfer_shows_progress_and_can_be_stopped",
	"a_transfer_follows_the_leader_the_token_and_an_upgrade",
	"success_needs_stored_artifacts_when_the_agent_ends",
	"unsent_artifacts_outlast_the_agent_for_a_week",
	"artifacts_are_stored_after_the_lease_has_expired_on_the_worker",
	"a_transfer_ends_when_the_scheduler_has_ended_its_attempt",
	"a_worker_that_cannot_receive_rejects_the_task",
	"a_hanging_storage_does_not_hold_up_undeclared_files",
	"missing_and_kept_files_are_explained",
};

static void run(const char *scenario)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/agent/transfers.py %s",
		       scenario);
	if (!bundle_unsupported())
		outside_ok(command, "");
}

START_TEST(the_scenario_passes)
{
	run(scenarios[_i]);
}
END_TEST

START_TEST(files_belong_to_the_tasks_user)
{
	if (root_available(__func__))
		run("files_belong_to_the_tasks_user");
}
END_TEST

Suite *suite_story_agent_files(void)
{
	Suite *s = suite_create("story/agent_files");
	TCase *tc = tcase_create("files");

	tcase_set_timeout(tc, 180);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	tcase_add_test(tc, files_belong_to_the_tasks_user);
	suite_add_tcase(s, tc);
	return s;
}
