/* SPDX-License-Identifier: MIT */
/* Events, waiting and output across cells. The scenarios are in events.py. */
#include <stdlib.h>
#include "support/cell_story.h"
#include "support/grpc_story.h"
#include "support/postgres.h"
#include "support/tls.h"

Suite *suite_story_cell_events(void);

static const char *const scenarios[] = {
	"pages_merge_all_cells",
	"one_number_follows_all_cells",
	"streams_merge_all_cells_and_resume",
	"a_stream_follows_changes_of_the_map",
	"output_results_and_the_past_come_from_the_cell_of_the_task",
	"a_dead_cell_is_named_and_holds_up_nothing_else",
	"the_cli_waits_for_many_tasks_of_several_cells",
	"the_api_description_has_the_headers",
	"the_placement_api_works_in_each_cell",
	"no_reader_skips_the_events_of_a_restored_cell",
	"only_cells_that_have_existed_can_be_named",
	"python_lists_the_queues_and_limits_of_the_reachable_cells",
	"wrappers_list_the_newest_tasks_of_all_cells",
	"wrappers_list_the_rest_while_a_cell_is_down",
	"wrappers_name_an_unreachable_cell_and_wait_for_it",
	"wrappers_wait_for_tasks_of_another_cell",
};

START_TEST(the_scenario_passes)
{
	cell_story("events.py", scenarios[_i]);
}
END_TEST

START_TEST(each_cell_applies_the_rights_of_the_caller)
{
	cell_story("events.py", "each_cell_applies_the_rights_of_the_caller");
}
END_TEST

START_TEST(streams_and_waits_survive_a_failover)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	cell_story("events.py", "streams_and_waits_survive_a_failover");
}
END_TEST

START_TEST(grpc_waits_and_watches_across_cells)
{
	outside_ok("sh \"$DTSS_SOURCE/tests/system/story/grpc/python.sh\" "
		   "\"$DTSS_SOURCE/tests/system/story/cells/events.py\" grpc_waits_and_watches_across_cells",
		   "");
}
END_TEST

Suite *suite_story_cell_events(void)
{
	Suite *suite = suite_create("story/cell_events");
	TCase *tc = cell_story_case(suite);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (tls_available())
		tcase_add_test(tc, each_cell_applies_the_rights_of_the_caller);
	if (postgres_available())
		tcase_add_test(tc, streams_and_waits_survive_a_failover);
	if (grpc_story_available())
		tcase_add_test(tc, grpc_waits_and_watches_across_cells);
	return suite;
}
