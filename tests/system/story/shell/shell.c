/* SPDX-License-Identifier: MIT */
/* dtss in shell scripts, and its advice to their authors. */
#include <stdio.h>
#include "support/outside.h"

Suite *suite_story_shell(void);

static const char *const scenarios[] = {
	"like_the_command.py scripts_have_the_same_results",
	"like_the_command.py ctrl_c_stops_a_loop",
	"like_the_command.py timeout_stops_the_command",
	"like_the_command.py the_documented_differences_remain",
	"default_shell.py correct_scripts_succeed",
	"default_shell.py no_failure_is_hidden",
	"default_shell.py a_trace_shows_only_the_script",
	"default_shell.py each_way_to_submit_checks",
	"default_shell.py other_scripts_keep_their_shell",
	"advice.py ctrl_c_stops_the_other_commands",
	"advice.py a_schedule_with_an_unchecked_pipe_warns",
	"advice.py a_loop_over_a_pipe_does_not_warn",
	"advice.py an_empty_log_names_buffering",
	"advice.py a_killed_service_warns",
	"advice.py recommended_commands_work",
	"advice.py a_refused_rename_names_its_key",
	"advice.py items_and_paths_do_not_become_code",
	"advice.py a_graph_in_json_keeps_its_comments",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/shell/%s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_shell(void)
{
	Suite *suite = suite_create("story/shell");
	TCase *tcase = tcase_create("shell");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
