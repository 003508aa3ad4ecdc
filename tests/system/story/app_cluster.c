/* SPDX-License-Identifier: MIT */
/* <dtss/app.h> on PostgreSQL. The scenarios are in tests/system/app/scenarios.py; this file provides their database. */
#include <stdio.h>
#include <stdlib.h>
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_app_cluster(void);

static const char *const scenarios[] = {
	"a_cluster_survives_its_leader",
	"a_cluster_admits_clients_and_members_with_its_token",
	"a_member_advertises_its_address",
	"a_cluster_survives_a_failover_that_loses_commits",
};

/* The first one uses the default schema, so it needs a database of its own. */
START_TEST(a_scenario_passes)
{
	struct postgres pg;
	char schema[32], command[256];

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
	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/app/scenarios.py %s",
		       scenarios[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_story_app_cluster(void)
{
	Suite *suite = suite_create("story/app_cluster");
	TCase *tcase = tcase_create("app");

	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	if (postgres_available())
		tcase_add_loop_test(tcase, a_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
