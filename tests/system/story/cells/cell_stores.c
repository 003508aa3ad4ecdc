/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "support/cell_story.h"
#include "support/postgres.h"
#include "support/store/redis_server.h"
#include "support/store/shared_store.h"

Suite *suite_story_cell_stores(void);

static const char *const scenarios[] = {
	"an_sqlite_store_keeps_its_cell",
	"a_backup_keeps_its_cell",
	"a_bad_cell_number_is_rejected",
	"an_older_agent_is_rejected",
};

START_TEST(the_scenario_passes)
{
	cell_story("stores.py", scenarios[_i]);
}
END_TEST

static void move_to(const char *store)
{
	ck_assert_int_eq(setenv("STORE", store, 1), 0);
	cell_story("stores.py", "a_cell_moves_to_a_shared_store");
}

START_TEST(a_cell_moves_to_postgres)
{
	struct postgres pg;

	postgres_database(&pg);
	move_to(pg.url);
}
END_TEST

START_TEST(dtss_up_grows_to_postgres_and_two_cells)
{
	struct postgres pg;

	postgres_database(&pg);
	ck_assert_int_eq(setenv("STORE", pg.url, 1), 0);
	cell_story("stores.py", "dtss_up_grows");
}
END_TEST

START_TEST(a_cell_moves_to_redis)
{
	struct redis_server redis = { 0 };

	redis_open(&redis, SHARED_STORE_REDIS_SETTINGS);
	move_to(redis.url);
	redis_close(&redis);
}
END_TEST

START_TEST(a_cell_moves_to_raft)
{
	move_to("raft:raft");
}
END_TEST

Suite *suite_story_cell_stores(void)
{
	Suite *s = suite_create("story/cell_stores");
	TCase *tc = cell_story_case(s);

	tcase_add_loop_test(tc, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	if (postgres_available()) {
		tcase_add_test(tc, a_cell_moves_to_postgres);
		tcase_add_test(tc, dtss_up_grows_to_postgres_and_two_cells);
	}
	if (shared_store_available("redis"))
		tcase_add_test(tc, a_cell_moves_to_redis);
	if (shared_store_available("raft"))
		tcase_add_test(tc, a_cell_moves_to_raft);
	return s;
}
