/* SPDX-License-Identifier: MIT */
/* <dtss/app.h> in several processes. The scenarios are in tests/app/scenarios.py; this file provides their database. */
#include <stdio.h>
#include <stdlib.h>
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_app(void);

static const char *const local_scenarios[] = {
	"a_file_survives_kills",
	"a_step_survives_a_crash",
	"a_file_in_use_is_refused",
	"a_shared_file_serves_processes_and_the_command",
	"a_client_needs_the_token_and_outlives_a_restart",
	"a_handler_learns_that_its_lease_is_lost",
	"a_deadlock_across_processes_is_an_error",
	"a_busy_process_is_no_deadlock",
	"no_message_shows_the_password",
	"only_postgres_needs_its_library",
};

static const char *const cluster_scenarios[] = {
	"a_cluster_survives_its_leader",
	"a_cluster_admits_clients_and_members_with_its_token",
	"a_member_advertises_its_address",
};

static void run_scenario(const char *name)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/app/scenarios.py %s", name);
	outside_ok(command, "");
}

START_TEST(a_local_scenario_passes)
{
	run_scenario(local_scenarios[_i]);
}
END_TEST

/* The first one uses the default schema, so it needs a database of its own. */
START_TEST(a_cluster_scenario_passes)
{
	struct postgres pg;
	char schema[32];

	if (_i == 0) {
		postgres_database(&pg);
	} else {
		postgres_shared(&pg);
		postgres_name(schema);
		ck_assert_int_eq(setenv("SCHEMA", schema, 1), 0);
	}
	ck_assert_int_eq(setenv("POSTGRES_DIR", pg.dir, 1), 0);
	ck_assert_int_eq(setenv("CONNINFO", pg.conninfo, 1), 0);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	run_scenario(cluster_scenarios[_i]);
}
END_TEST

Suite *suite_story_app(void)
{
	Suite *suite = suite_create("story/app");
	TCase *tcase = tcase_create("app");

	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, a_local_scenario_passes, 0, sizeof local_scenarios / sizeof local_scenarios[0]);
	if (postgres_available())
		tcase_add_loop_test(tcase, a_cluster_scenario_passes, 0,
				    sizeof cluster_scenarios / sizeof cluster_scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
