/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "support/cell_story.h"
#include "support/postgres.h"
#include "support/store/redis_server.h"
#include "support/store/shared_store.h"

Suite *suite_story_cell_large(void);

static void run_on(const char *store)
{
	ck_assert_int_eq(setenv("STORE", store, 1), 0);
	cell_story("large.py", "large_values_survive_a_restart");
}

START_TEST(large_values_on_a_local_store)
{
	run_on(_i == 0 ? "memory" : "sqlite:jobs.db");
}
END_TEST

START_TEST(large_values_on_postgres)
{
	struct postgres pg;

	postgres_database(&pg);
	run_on(pg.url);
}
END_TEST

START_TEST(large_values_on_redis)
{
	struct redis_server redis = { 0 };

	redis_open(&redis, SHARED_STORE_REDIS_SETTINGS);
	run_on(redis.url);
	redis_close(&redis);
}
END_TEST

START_TEST(large_values_on_raft)
{
	run_on("raft:raft");
}
END_TEST

START_TEST(large_values_pass_through_another_cell)
{
	cell_story("large.py", "large_values_pass_through_another_cell");
}
END_TEST

Suite *suite_story_cell_large(void)
{
	Suite *s = suite_create("story/cell_large");
	TCase *tc = cell_story_case(s);

	tcase_add_loop_test(tc, large_values_on_a_local_store, 0, 2);
	tcase_add_test(tc, large_values_pass_through_another_cell);
	if (postgres_available())
		tcase_add_test(tc, large_values_on_postgres);
	if (shared_store_available("redis"))
		tcase_add_test(tc, large_values_on_redis);
	if (shared_store_available("raft"))
		tcase_add_test(tc, large_values_on_raft);
	return s;
}
