/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "common/bundle/bundle.h"
#include "support/outside.h"

Suite *suite_story_cli_transfers(void);

/* Functions of cli_transfers.sh. */
static const char *const scenarios[] = {
	"bad_input_is_rejected_and_previews_need_no_scheduler",
	"run_copies_artifacts_back_and_keeps_different_files",
	"runs_arrays_and_retries_have_their_own_files",
	"schedules_keep_their_uploads_until_they_are_edited",
	"apply_deploys_changed_files_only",
	"store_commands_say_what_happens_to_files",
	"an_array_that_has_lost_an_index_gives_a_warning",
	"a_group_that_has_lost_a_task_gives_a_warning",
	"a_transfer_survives_its_scheduler_and_cleans_up_after_a_signal",
};

START_TEST(the_scenario_passes)
{
	char command[512], output[4096];
	int status;

	(void)snprintf(command, sizeof command,
		       "sh \"$DTSS_SOURCE/tests/system/story/files/cli_transfers.sh\" %s </dev/null", scenarios[_i]);
	status = outside_run(output, command);
	ck_assert_msg(status == 0, "%s: %.3000s", scenarios[_i], output);
}
END_TEST

Suite *suite_story_cli_transfers(void)
{
	Suite *s = suite_create("story/cli_transfers");
	TCase *tc = tcase_create("transfers");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	if (!bundle_unsupported())
		tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
