/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "support/outside.h"
#include "support/postgres.h"
#include "support/tls.h"

#define SCRIPT "PYTHONPATH=$DTSS_PYTHON:$PYTHONPATH python3 -B $DTSS_SOURCE/tests/system/story/distance/"

Suite *suite_story_distance(void);

START_TEST(operations_take_few_round_trips_to_postgres)
{
	outside_ok(SCRIPT "counts.py", "");
}
END_TEST

START_TEST(clients_take_few_connections_and_round_trips)
{
	outside_ok(SCRIPT "client_counts.py", "");
}
END_TEST

static const char *const scenarios[] = {
	"a_cut_log_continues",
	"a_log_that_is_removed_while_it_is_read_is_no_outage",
	"parallel_reads_print_the_same",
	"a_failed_prefetch_is_repeated",
	"parallel_uploads_keep_their_errors",
};

START_TEST(client_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command, SCRIPT "client_faults.py %s", scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_distance(void)
{
	Suite *suite = suite_create("story/distance");
	TCase *tcase = tcase_create("distance");

	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_set_timeout(tcase, 600);
	if (postgres_available())
		tcase_add_test(tcase, operations_take_few_round_trips_to_postgres);
	if (tls_available()) {
		tcase_add_test(tcase, clients_take_few_connections_and_round_trips);
		tcase_add_loop_test(tcase, client_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	}
	suite_add_tcase(suite, tcase);
	return suite;
}
