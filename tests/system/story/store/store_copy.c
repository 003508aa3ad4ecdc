/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_store_copy(void);

/* Functions of copy.sh, with their arguments. */
static const char *const scenarios[] = {
	"a_store_of_a_release_survives_a_round_trip 0.1.0",
	"a_store_of_a_release_survives_a_round_trip 0.2.0",
	"all_output_is_copied_except_that_of_removed_tasks",
	"the_records_of_runs_are_copied",
	"a_large_store_works_after_each_move",
	"a_source_in_use_is_refused",
	"a_moved_source_is_refused_until_it_is_reopened",
	"a_restored_source_needs_a_scheduler_first",
	"a_used_target_is_refused",
	"bad_operands_are_refused_without_printing_a_password",
	"waiting_submissions_are_not_dropped",
	"a_copied_source_refuses_submissions_until_it_is_led",
	"cluster_settings_are_copied_or_printed",
	"a_failed_copy_to_postgres_is_refused_and_can_be_repeated",
	"an_interrupted_copy_to_sqlite_leaves_nothing",
	"a_terminal_gets_a_progress_bar",
	"the_other_commands_name_their_alternatives",
};

START_TEST(the_scenario_passes)
{
	char command[512], output[4096];
	struct postgres pg;
	int status;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1) | setenv("CONNINFO", pg.conninfo, 1) | setenv("SERVER", pg.dir, 1),
			 0);
	(void)snprintf(command, sizeof command, "sh \"$DTSS_SOURCE/tests/system/story/store/copy.sh\" %s",
		       scenarios[_i]);
	status = outside_run(output, command);
	ck_assert_msg(status == 0, "%s: %.3000s", scenarios[_i], output);
}
END_TEST

Suite *suite_story_store_copy(void)
{
	Suite *s = suite_create("story/store_copy");
	TCase *tc = tcase_create("copy");

	tcase_set_timeout(tc, 300); /* The large store is filled, copied twice and served four times. */
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	if (postgres_available())
		tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(s, tc);
	return s;
}
