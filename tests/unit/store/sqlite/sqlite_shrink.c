/* SPDX-License-Identifier: MIT */
/* The file returns the space of removed tasks, and the WAL is reused early. */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/stat.h>
#include "support/store/store_kit.h"

Suite *suite_unit_sqlite_shrink(void);

#define TASKS 1000
#define KEPT_EVERY 100
#define PAYLOAD 20000
#define MIB 1048576
#define SLACK (3 * MIB / 4)

static struct store_kit k;

static void setup(void)
{
	kit_open(&k, STORE_SQLITE);
}

static void teardown(void)
{
	kit_close(&k);
}

static off_t file_size(const char *suffix)
{
	char path[128];
	struct stat st;

	snprintf(path, sizeof path, "%s%s", k.path, suffix);
	ck_assert_int_eq(stat(path, &st), 0);
	return st.st_size;
}

/* Returns the first column of the last row, as another program sees it. */
static sqlite3_int64 query(const char *sql)
{
	sqlite3_int64 value = 0;
	sqlite3_stmt *st;
	sqlite3 *db;

	ck_assert_int_eq(sqlite3_open(k.path, &db), SQLITE_OK);
	while (*sql != '\0') {
		ck_assert_int_eq(sqlite3_prepare_v2(db, sql, -1, &st, &sql), SQLITE_OK);
		while (sqlite3_step(st) == SQLITE_ROW)
			value = sqlite3_column_int64(st, 0);
		ck_assert_int_eq(sqlite3_finalize(st), SQLITE_OK);
	}
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
	return value;
}

static void close_store(void)
{
	k.store->ops->close(k.store);
	k.store = NULL;
}

static void reopen(void)
{
	kit_reopen(&k);
	ck_assert_int_eq(kit_lead(&k), DTSS_OK);
}

static void fill(void)
{
	kit_meta(&k, TASKS + 1);
	for (uint64_t id = 1; id <= TASKS; id++) {
		kit_spec_payload(&k, id, PAYLOAD);
		kit_task(&k, id, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
		if (id % KEPT_EVERY == 0)
			ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	reopen();
	ck_assert_int_gt(file_size(""), (off_t)TASKS * PAYLOAD);
}

/* The remaining tasks are spread over the whole file. */
static void remove_most(void)
{
	for (uint64_t id = 1; id <= TASKS; id++)
		if (id % KEPT_EVERY != 0)
			kit_task(&k, id, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE | DTSS_RECORD_DELETE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
}

/* The test's timeout ends this if the file stays large. */
static void await_small_file(void)
{
	struct dtss_store_done done = { .size = sizeof done };

	while (file_size("") > 2 * (TASKS / KEPT_EVERY) * PAYLOAD + SLACK)
		ck_assert_int_eq(k.store->ops->poll(k.store, &done), 0);
}

static void check_remaining_tasks(void)
{
	struct dtss_store_done done;

	for (uint64_t id = KEPT_EVERY; id <= TASKS; id += KEPT_EVERY)
		ck_assert_int_eq(kit_get(&k, id, &done), DTSS_OK);
	ck_assert_int_eq(query("SELECT integrity_check = 'ok' FROM pragma_integrity_check"), 1);
}

START_TEST(an_idle_store_returns_space_in_steps)
{
	static const char bytes[] = "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size";
	sqlite3_int64 before;

	fill();
	before = query(bytes);
	remove_most();
	ck_assert_int_lt(query(bytes), before);
	ck_assert_int_gt(query(bytes), before - 4 * (sqlite3_int64)MIB);
	if (_i == 1)
		reopen();
	await_small_file();
	check_remaining_tasks();
}
END_TEST

/* A replica only commits. Steps are paced by time, so without a limit the events of fast commits would fill the file. */
START_TEST(commits_return_space_too)
{
	k.event_bytes = DTSS_EVENT_BYTES_MIN;
	fill();
	remove_most();
	for (uint64_t n = 1; file_size("") > 2 * (TASKS / KEPT_EVERY) * PAYLOAD + SLACK; n++) {
		kit_worker(&k, "w", n, 0);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	}
	check_remaining_tasks();
}
END_TEST

START_TEST(an_older_store_keeps_its_layout_until_it_is_restored)
{
	struct dtss_sqlite_summary summary;
	struct dtss_store_done done = { .size = sizeof done };
	char backup[128];
	off_t before;

	close_store();
	query("PRAGMA journal_mode=DELETE; PRAGMA page_size=4096; PRAGMA auto_vacuum=NONE; VACUUM");
	reopen();
	fill();
	snprintf(backup, sizeof backup, "%s.backup", k.path);
	ck_assert_int_eq(dtss_sqlite_backup(k.path, backup, &summary, NULL, 0), DTSS_OK);
	before = file_size("");
	remove_most();
	ck_assert_int_eq(k.store->ops->poll(k.store, &done), 0);
	close_store();
	ck_assert_int_ge(file_size(""), before);
	ck_assert_int_eq(query("PRAGMA auto_vacuum"), 0);

	ck_assert_int_eq(dtss_sqlite_restore(k.path, backup, &summary, NULL, 0), DTSS_OK);
	reopen();
	remove_most();
	await_small_file();
	check_remaining_tasks();
}
END_TEST

START_TEST(small_commits_overwrite_the_wal)
{
	off_t size = 0;

	for (uint64_t n = 1; n <= 500; n++) {
		kit_worker(&k, "w", n, 0);
		ck_assert_int_eq(kit_commit(&k), DTSS_OK);
		size = n == 250 ? file_size("-wal") : size;
	}
	ck_assert_int_lt(file_size("-wal"), size + size / 10);
}
END_TEST

Suite *suite_unit_sqlite_shrink(void)
{
	Suite *s = suite_create("unit/sqlite_shrink");
	TCase *tc = tcase_create("shrink");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, an_idle_store_returns_space_in_steps, 0, 2);
	tcase_add_test(tc, commits_return_space_too);
	tcase_add_test(tc, an_older_store_keeps_its_layout_until_it_is_restored);
	tcase_add_test(tc, small_commits_overwrite_the_wal);
	suite_add_tcase(s, tc);
	return s;
}
