/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include "support/cell_story.h"
#include "support/grpc_story.h"
#include "support/postgres.h"
#include "support/tls.h"

Suite *suite_story_cell_peers(void);

static const char *const scenarios[] = { "a_task_is_reached_through_another_cell",
					 "the_headers_are_applied_or_rejected", "a_link_needs_the_right_secret" };

START_TEST(the_scenario_passes)
{
	cell_story("peers.py", scenarios[_i]);
}
END_TEST

START_TEST(the_rights_of_the_caller_travel)
{
	cell_story("peers.py", "the_rights_of_the_caller_travel");
}
END_TEST

START_TEST(a_task_uses_all_cells)
{
	cell_story("peers.py", "a_task_uses_all_cells");
}
END_TEST

START_TEST(keys_survive_the_first_token)
{
	cell_story("peers.py", "keys_survive_the_first_token");
}
END_TEST

START_TEST(cells_use_tls)
{
	struct tls_files files;

	tls_files_make(&files);
	ck_assert_int_eq(setenv("CA", files.ca.cert, 1), 0);
	ck_assert_int_eq(setenv("CERT", files.good.cert, 1), 0);
	ck_assert_int_eq(setenv("KEY", files.good.key, 1), 0);
	ck_assert_int_eq(setenv("CERTS", files.dir, 1), 0);
	cell_story("peers.py", "cells_use_tls");
	tls_files_clean(&files);
}
END_TEST

START_TEST(a_link_follows_the_leader)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("URL", pg.url, 1), 0);
	cell_story("peers.py", "a_link_follows_the_leader");
}
END_TEST

START_TEST(grpc_calls_reach_other_cells)
{
	grpc_story_run("peers.py", "calls_reach_other_cells");
}
END_TEST

Suite *suite_story_cell_peers(void)
{
	Suite *suite = suite_create("story/cell_peers");
	TCase *tc = cell_story_case(suite);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (tls_available()) {
		tcase_add_test(tc, the_rights_of_the_caller_travel);
		tcase_add_test(tc, a_task_uses_all_cells);
		tcase_add_test(tc, keys_survive_the_first_token);
		tcase_add_test(tc, cells_use_tls);
	}
	if (postgres_available())
		tcase_add_test(tc, a_link_follows_the_leader);
	if (grpc_story_available())
		tcase_add_test(tc, grpc_calls_reach_other_cells);
	return suite;
}
