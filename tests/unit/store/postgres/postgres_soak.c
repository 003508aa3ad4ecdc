/* SPDX-License-Identifier: MIT */
/*
 * Commits while another session holds an old snapshot, so that PostgreSQL cannot remove any row version. The short form
 * counts the pages that a commit reads. The long form, for make proof PART=postgres, also measures throughput.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_soak(void);

#define SHORT_COMMITS 1000
#define LONG_PERIODS 10
#define PERIOD_MS 30000

static struct store_kit k;
static uint64_t id;

/* A task is submitted, and its predecessor finishes. */
static void commit(void)
{
	if (id > 0)
		kit_task(&k, id, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	ck_assert_int_eq(pgkit_submit(&k, ++id), DTSS_OK);
	if (id % 1000 == 0)
		ck_assert_int_eq(pgkit_renew(&k, DTSS_STORE_RENEW), DTSS_OK);
}

/* The first call of a session also reads the catalog, so the second counts. */
static long pages_per_commit(PGconn *db, const char *schema)
{
	const char *hits = NULL;

	for (int i = 0; i < 2; i++) {
		postgres_sql(db, "BEGIN");
		hits = postgres_sql(
			db,
			"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT 1 / (%s.commit_batch(%llu, %llu, %llu,"
			" 0, 0, 0, 0, 'x', NULL) = 'stored')::int",
			schema, (unsigned long long)k.epoch, (unsigned long long)k.seq + 1,
			(unsigned long long)k.seq + 1);
		PQclear(PQexec(db, "ROLLBACK"));
	}
	hits = strstr(hits, "Shared Hit Blocks\": ");
	ck_assert_ptr_nonnull(hits);
	return strtol(strchr(hits, ':') + 1, NULL, 10);
}

static uint64_t commits_per_second(void)
{
	uint64_t first = id, end_ms = pgkit_now_ms() + PERIOD_MS;

	while (pgkit_now_ms() < end_ms)
		commit();
	return (id - first) * 1000 / PERIOD_MS;
}

START_TEST(an_old_snapshot_does_not_slow_commits_down)
{
	uint64_t first = 0, last = 0;
	struct postgres pg;
	PGconn *db, *old;
	char schema[32];
	long pages;

	postgres_shared(&pg);
	postgres_name(schema);
	pgkit_open(&k, &pg, schema);
	ck_assert_int_eq(pgkit_lead(&k, "a", 60000, 0), DTSS_OK);
	db = postgres_connect(&pg);
	old = postgres_connect(&pg);
	postgres_sql(old, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM %s.tasks", schema);
	commit();
	pages = pages_per_commit(db, schema);
	while (id < SHORT_COMMITS)
		commit();
	for (int i = 0; kit_is_thorough() && i < LONG_PERIODS; i++) {
		last = commits_per_second();
		first = i == 0 ? last : first;
		printf("soak: %d s, %llu commits/s\n", (i + 1) * PERIOD_MS / 1000, (unsigned long long)last);
	}
	ck_assert_uint_ge(10 * last, 8 * first);
	ck_assert_int_le(pages_per_commit(db, schema), pages + 6); /* The index gains levels. */
	postgres_until(db, "SELECT count(*) = %llu FROM %s.tasks", (unsigned long long)id, schema);
	kit_close(&k);
	PQfinish(old);
	PQfinish(db);
}
END_TEST

Suite *suite_unit_postgres_soak(void)
{
	Suite *s = suite_create("unit/postgres_soak");
	TCase *tc = tcase_create("soak");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_set_timeout(tc, kit_is_thorough() ? 900 : 60);
	tcase_add_test(tc, an_old_snapshot_does_not_slow_commits_down);
	return s;
}
