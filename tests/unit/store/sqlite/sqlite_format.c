/* SPDX-License-Identifier: MIT */
/* Files of older formats, and records in whatever order a batch has them: the tables are the store's own business. */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss/node.h>
#include "node/kernel/cluster/gate.h"
#include "store/sqlite/sqlite.h"
#include "support/store/store_kit.h"

Suite *suite_unit_sqlite_format(void);

static struct store_kit k;

static void setup(void)
{
	kit_open(&k, STORE_SQLITE);
}

static void teardown(void)
{
	kit_close(&k);
}

static int64_t ask(const char *sql)
{
	sqlite3_stmt *st;
	sqlite3 *db;
	int64_t value;

	ck_assert_int_eq(sqlite3_open_v2(k.path, &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite_unpacked_register(db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_prepare_v2(db, sql, -1, &st, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_step(st), SQLITE_ROW);
	value = sqlite3_column_int64(st, 0);
	ck_assert_int_eq(sqlite3_finalize(st), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
	return value;
}

static void change(const char *sql)
{
	sqlite3 *db;

	ck_assert_int_eq(sqlite3_open(k.path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite_unpacked_register(db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
}

static void check_attempts(uint64_t id, size_t attempts, uint64_t fence)
{
	struct dtss_store_done done;
	struct dtss_task_view *view;
	size_t used, i;

	ck_assert_int_eq(kit_get(&k, id, &done), DTSS_OK);
	ck_assert_int_eq(dtss_task_view_decode(done.u.rows.records, done.u.rows.count, dtss_mem_libc(), &view, &used),
			 DTSS_OK);
	ck_assert_uint_eq(used, 2 + attempts);
	ck_assert_uint_eq(view->attempt_count, attempts);
	for (i = 0; i < attempts; i++)
		ck_assert_uint_eq(view->attempts[i].fence, fence + i);
	dtss_task_view_free(view, dtss_mem_libc());
}

static void check_old_store(uint64_t *sum)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_READ };
	struct dtss_store_done done;

	ck_assert_int_eq(kit_load(&k, sum), 10); /* META, 2 TASKs, 2 SPECs, 3 ATTEMPTs, KEY, WORKER */
	ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_ATTEMPT, 2, 1, NULL, 0), 21);
	ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_ATTEMPT, 2, 3, NULL, 0), 23);
	check_attempts(1, 0, 0);
	check_attempts(2, 3, 21);
	check_attempts(3, 1, 31);
	check_attempts(4, 2, 41);
	check_attempts(5, 0, 0);
	op.u.log = (struct dtss_log_chunk){ .fence = 31, .stream = 1, .len = 16 };
	kit_do(&k, &op, &done);
	ck_assert_uint_eq(done.u.log.len, 7);
}

static void close_store(void)
{
	k.store->ops->close(k.store);
	k.store = NULL;
}

/* Live tasks without and with three attempts, finished ones with one, two and none; and a log. */
START_TEST(a_store_of_the_first_release_is_brought_up_to_date)
{
	char message[256] = "", kept[128];
	uint64_t sum, before = 0;
	int opened;

	kit_use_golden(&k, "store_v2.db");
	ck_assert_int_eq(ask("PRAGMA user_version"), 2);
	for (opened = 0; opened < 2; opened++) {
		ck_assert_msg(dtss_sqlite_open(&k.store, k.path, message, sizeof message) == DTSS_OK, "%s", message);
		check_old_store(&sum);
		ck_assert(opened == 0 || sum == before);
		before = sum;
		close_store();
	}
	ck_assert_int_eq(ask("PRAGMA user_version"), 5);
	ck_assert_int_eq(ask("SELECT count(*) FROM history WHERE finished > 0 OR queue = '' OR size < 100"), 0);
	ck_assert_int_eq(ask("SELECT size - length(unpacked(h.data)) - length(unpacked(first)) - length(s.data)"
			     " FROM history h JOIN spec s ON s.id = h.id WHERE h.id = 3"),
			 7);                                                   /* its output */
	ck_assert_int_eq(ask("SELECT value FROM meta WHERE key = 'kept'"), 1); /* nothing of it goes by itself */
	/* back to the first release, and up to date again */
	snprintf(kept, sizeof kept, "%s.format-2", k.path);
	ck_assert_int_eq(rename(kept, k.path), 0);
	ck_assert_int_eq(ask("PRAGMA user_version"), 2);
	ck_assert_int_eq(dtss_sqlite_open(&k.store, k.path, message, sizeof message), DTSS_OK);
	check_old_store(&sum);
	ck_assert_uint_eq(sum, before);
}
END_TEST

/* Another store of release 0.1 takes the place of one that has been upgraded. */
START_TEST(an_upgrade_keeps_the_original_of_an_earlier_upgrade)
{
	char message[256] = "", kept[128];
	struct stat first, st;

	for (int i = 0; i < 3; i++) {
		kit_use_golden(&k, "store_v2.db");
		ck_assert(i > 0 || stat(k.path, &first) == 0);
		ck_assert_msg(dtss_sqlite_open(&k.store, k.path, message, sizeof message) == DTSS_OK, "%s", message);
		close_store();
	}
	snprintf(kept, sizeof kept, "%s.format-2.1", k.path);
	ck_assert(stat(kept, &st) == 0 && st.st_ino == first.st_ino);
	snprintf(kept, sizeof kept, "%s.format-2.2", k.path);
	ck_assert_int_eq(stat(kept, &st), 0);
}
END_TEST

/* The last release refuses a higher version before it writes anything. */
START_TEST(the_marker_of_the_release_gate_raises_the_version)
{
	const struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_node_config config = { .size = sizeof config };
	char message[256] = "";
	struct dtss_node *node;
	dtss_task_id id;

	close_store();
	ck_assert_int_eq(unlink(k.path), 0);
	for (int is_marked = 0; is_marked < 2; is_marked++) {
		ck_assert_int_eq(dtss_sqlite_open(&config.store, k.path, message, sizeof message), DTSS_OK);
		ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), DTSS_OK);
		if (is_marked)
			ck_assert_int_eq(node_gate_refuse(node, dtss_now(), NULL, DTSS_RELEASE, "feature"), 0);
		ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), DTSS_OK);
		dtss_node_close(node);
		ck_assert_int_eq(ask("PRAGMA user_version"), is_marked ? 6 : 5);
	}
	ck_assert_int_eq(dtss_sqlite_open(&k.store, k.path, message, sizeof message), DTSS_OK);
	ck_assert_int_eq(ask("SELECT count(*) FROM task"), 2);
}
END_TEST

/* A newer release that was killed: its number stands in the WAL, and not yet in the file. */
START_TEST(a_newer_format_is_refused_wherever_it_stands)
{
	char message[256] = "", wal[128];
	struct stat st;
	sqlite3 *db;

	close_store();
	ck_assert_int_eq(sqlite3_open(k.path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, "PRAGMA user_version=7", NULL, NULL, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
	ck_assert_int_eq(dtss_sqlite_open(&k.store, k.path, message, sizeof message), DTSS_E_VERSION);
	ck_assert_msg(strstr(message, "format 7") != NULL, "%s", message);
	snprintf(wal, sizeof wal, "%s-wal", k.path);
	ck_assert_int_eq(stat(wal, &st), 0);
	ck_assert_int_gt(st.st_size, 0);
	ck_assert_int_eq(ask("PRAGMA user_version"), 7);
}
END_TEST

/* As the engine has it, and in every other order; written with the task, and after it. */
START_TEST(a_first_attempt_is_found_wherever_its_batch_had_it)
{
	uint64_t id;

	for (id = 1; id <= 4; id++) {
		if (id == 1 || id == 3)
			kit_attempt(&k, id, 1, 10 * id);
		if (id == 3)
			kit_task(&k, 100, DTSS_TASK_READY, 0); /* between the two */
		kit_task(&k, id, DTSS_TASK_RUNNING, 0);
		kit_spec(&k, id, "q", "x", NULL);
		if (id == 2)
			kit_attempt(&k, id, 1, 10 * id);
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_attempt(&k, 4, 1, 40); /* alone */
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	for (id = 1; id <= 4; id++)
		check_attempts(id, 1, 10 * id);
	ck_assert_int_eq(ask("SELECT count(*) FROM attempt"), 0);
}
END_TEST

/* A live task's first attempt goes with it into the history, whether the last batch names it or not, and can change there. */
START_TEST(a_first_attempt_goes_into_the_history_with_its_task)
{
	uint64_t id;

	for (id = 1; id <= 3; id++) {
		kit_attempt(&k, id, 1, 10 * id);
		kit_task(&k, id, DTSS_TASK_RUNNING, 0);
		kit_spec(&k, id, "q", "x", NULL);
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_task(&k, 1, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	kit_attempt(&k, 2, 1, 25);
	kit_task(&k, 2, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	kit_attempt(&k, 3, 2, 31);
	kit_task(&k, 3, DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_attempt(&k, 1, 1, 15);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_task(&k, 1, DTSS_TASK_CANCELLED, DTSS_RECORD_DONE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	check_attempts(1, 1, 15);
	check_attempts(2, 1, 25);
	check_attempts(3, 2, 30);
	ck_assert_int_eq(ask("SELECT count(*) FROM task"), 0);
}
END_TEST

/* A reopened store remembers no specification, so it reads each one. That of task 4 arrives after the task has finished. */
START_TEST(tasks_that_finish_in_any_order_get_their_own_names)
{
	static const uint64_t order[] = { 1, 2, 3, 4, 5, 8, 7, 6, 9 };
	static const char *const names[] = { "1", "2", "3", "4", "5", "6", "7", "8", "9" };

	for (uint64_t id = 1; id <= 9; id++) {
		kit_task(&k, id, DTSS_TASK_READY, 0);
		if (id != 4)
			kit_spec(&k, id, "q", names[id - 1], NULL);
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_reopen(&k);
	ck_assert_int_eq(kit_lead(&k), DTSS_OK);
	for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
		kit_attempt(&k, order[i], 1, 10 * order[i]);
		kit_task(&k, order[i], DTSS_TASK_FAILED, DTSS_RECORD_DONE);
	}
	kit_spec(&k, 4, "q", names[3], NULL);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(ask("SELECT count(*) FROM history WHERE name = CAST(id AS TEXT)"), 9);
}
END_TEST

START_TEST(a_task_without_its_first_attempt_keeps_the_stored_one)
{
	kit_attempt(&k, 1, 1, 10);
	kit_task(&k, 1, DTSS_TASK_RUNNING, 0);
	kit_spec(&k, 1, "q", "x", NULL);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_attempt(&k, 2, 1, 20);
	kit_task(&k, 2, DTSS_TASK_RUNNING, 0);
	kit_spec(&k, 2, "q", "x", NULL);
	kit_task(&k, 1, DTSS_TASK_READY, 0);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	check_attempts(1, 1, 10);
	check_attempts(2, 1, 20);
}
END_TEST

START_TEST(a_first_attempt_can_be_dropped)
{
	kit_attempt(&k, 1, 1, 10);
	kit_task(&k, 1, DTSS_TASK_READY, 0);
	kit_spec(&k, 1, "q", "x", NULL);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	kit_attempt(&k, 1, 1, 10);
	k.records[k.count - 1].flags |= DTSS_RECORD_DELETE;
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	check_attempts(1, 0, 0);
	ck_assert_uint_eq(kit_find(&k, DTSS_RECORD_ATTEMPT, 1, 1, NULL, 0), KIT_ABSENT);
}
END_TEST

/* Whole records, each in the row of the other: only their keys tell; and one with another byte, which its sum tells. */
START_TEST(a_record_that_is_not_that_of_its_row_is_found)
{
	static const char *const swaps[] = {
		"UPDATE task SET data = (SELECT t.data FROM task t WHERE t.id = 3 - task.id)",
		"UPDATE spec SET data = (SELECT s.data FROM spec s WHERE s.id = 3 - spec.id)",
		"UPDATE task SET data = (SELECT s.data FROM spec s WHERE s.id = task.id) WHERE id = 2",
		"UPDATE task SET data = x'00' WHERE id = 2",
		"UPDATE task SET data = x'' WHERE id = 2",
		"UPDATE task SET first = data WHERE id = 2",
		"UPDATE attempt SET data = (SELECT data FROM task WHERE task.id = attempt.id) WHERE id = 1",
		"UPDATE attempt SET data = (SELECT a.data FROM attempt a WHERE a.id = 3 - attempt.id)",
		"UPDATE spec SET data = CAST(substr(data, 1, 30) || x'ff' || substr(data, 32) AS BLOB) WHERE id = 2",
	};
	struct dtss_node_config cfg = { .size = sizeof cfg };
	struct dtss_node *node;
	sqlite3 *db;
	uint64_t sum, id;

	ck_assert_int_eq(kit_lead(&k), DTSS_OK);
	for (id = 1; id <= 2; id++) {
		kit_attempt(&k, id, 1, 10 * id);
		kit_attempt(&k, id, 2, 10 * id + 1);
		kit_task(&k, id, DTSS_TASK_READY, 0);
		kit_spec(&k, id, "q", "x", NULL);
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(kit_load(&k, &sum), 8);
	ck_assert_int_eq(sqlite3_open(k.path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, swaps[_i], NULL, NULL, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
	ck_assert_int_eq(kit_load(&k, &sum), DTSS_E_CORRUPT);
	ck_assert_int_eq(kit_load(&k, &sum), DTSS_E_CORRUPT); /* and it stays so */
	cfg.store = k.store;
	k.store = NULL; /* it is the node's, whatever becomes of that */
	ck_assert_int_eq(dtss_node_open(&node, &cfg, (struct dtss_time){ 1000, 1000 }), DTSS_E_CORRUPT);
}
END_TEST

START_TEST(format_4_is_read_and_raised_in_place)
{
	kit_attempt(&k, 1, 1, 7);
	kit_finished(&k, 1, DTSS_TASK_SUCCEEDED, "x");
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	change("UPDATE history SET data = unpacked(data), first = unpacked(first);"
	       "UPDATE spec SET data = unpacked(data); PRAGMA user_version=4");
	kit_reopen(&k);
	check_attempts(1, 1, 7);
	ck_assert_int_eq(ask("PRAGMA user_version"), 5);
}
END_TEST

START_TEST(removing_a_task_whose_fence_is_damaged_leaves_the_output_of_others)
{
	uint64_t id, end;

	for (id = 1; id <= 2; id++) {
		kit_attempt(&k, id, 1, id);
		kit_finished(&k, id, DTSS_TASK_SUCCEEDED, "x");
	}
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(kit_append(&k, 2, 0, "kept", 4, &end), DTSS_OK);
	change("UPDATE history SET first = CAST(substr(unpacked(first), 1, 25) || x'02' ||"
	       " substr(unpacked(first), 27) AS BLOB) WHERE id = 1");
	kit_task(&k, 1, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE | DTSS_RECORD_DELETE);
	ck_assert_int_eq(kit_commit(&k), DTSS_OK);
	ck_assert_int_eq(ask("SELECT count(*) FROM history"), 1);
	ck_assert_int_eq(ask("SELECT count(*) FROM log"), 1);
}
END_TEST

static int read_output(uint64_t fence, uint64_t offset)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOG_READ };
	struct dtss_store_done done;

	op.u.log = (struct dtss_log_chunk){ .fence = fence, .stream = DTSS_LOG_STDOUT, .offset = offset, .len = 100 };
	kit_do(&k, &op, &done);
	return done.result;
}

static int check_file(void)
{
	struct dtss_sqlite_summary summary;

	return dtss_sqlite_check(k.path, &summary, NULL, 0);
}

static void append_chunks(uint64_t fence)
{
	uint64_t end = 0;

	while (end < 12)
		ck_assert_int_eq(kit_append(&k, fence, end, "good", 4, &end), DTSS_OK);
}

static const char *const chunk_damages[] = {
	"UPDATE log SET data = 'gold' WHERE fence = 1 AND offset = 0",
	"UPDATE log SET data = 'goo' WHERE fence = 1 AND offset = 8",
	"UPDATE log SET data = '' WHERE fence = 1 AND offset = 8",
	"UPDATE log SET offset = 5 WHERE fence = 1 AND offset = 4",
	"UPDATE log SET offset = 7 WHERE fence = 1 AND offset = 8",
	"UPDATE log SET fence = 9 WHERE fence = 1 AND offset = 8",
	"UPDATE log SET fence = 9 WHERE fence = 1",
};

START_TEST(a_damaged_chunk_fails_only_its_own_reads)
{
	append_chunks(1);
	ck_assert_int_eq(check_file(), DTSS_OK);
	change(chunk_damages[_i]);
	ck_assert_int_eq(read_output(1, 2), DTSS_E_CORRUPT);
	ck_assert_int_eq(check_file(), DTSS_E_CORRUPT);
	append_chunks(2);
	ck_assert_int_eq(read_output(2, 0), DTSS_OK);
}
END_TEST

START_TEST(older_releases_can_add_and_remove_chunks)
{
	change("INSERT INTO log VALUES(1, 1, 0, 'good')");
	ck_assert_int_eq(read_output(1, 0), DTSS_OK);
	append_chunks(1);
	append_chunks(2);
	change("INSERT INTO log VALUES(1, 1, 12, 'more');"
	       "DELETE FROM log WHERE fence = 2; INSERT INTO log VALUES(2, 1, 0, 'other')");
	ck_assert_int_eq(read_output(1, 0), DTSS_OK);
	ck_assert_int_eq(read_output(2, 0), DTSS_OK);
	ck_assert_int_eq(check_file(), DTSS_OK);
	change("UPDATE log SET data = 'gold' WHERE offset = 4");
	ck_assert_int_eq(read_output(1, 0), DTSS_E_CORRUPT);
}
END_TEST

Suite *suite_unit_sqlite_format(void)
{
	Suite *s = suite_create("unit/sqlite_format");
	TCase *tc = tcase_create("tables");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_store_of_the_first_release_is_brought_up_to_date);
	tcase_add_test(tc, an_upgrade_keeps_the_original_of_an_earlier_upgrade);
	tcase_add_loop_test(tc, a_damaged_chunk_fails_only_its_own_reads, 0,
			    sizeof chunk_damages / sizeof *chunk_damages);
	tcase_add_test(tc, older_releases_can_add_and_remove_chunks);
	tcase_add_test(tc, the_marker_of_the_release_gate_raises_the_version);
	tcase_add_test(tc, a_newer_format_is_refused_wherever_it_stands);
	tcase_add_test(tc, a_first_attempt_is_found_wherever_its_batch_had_it);
	tcase_add_test(tc, a_first_attempt_goes_into_the_history_with_its_task);
	tcase_add_test(tc, tasks_that_finish_in_any_order_get_their_own_names);
	tcase_add_test(tc, a_task_without_its_first_attempt_keeps_the_stored_one);
	tcase_add_test(tc, a_first_attempt_can_be_dropped);
	tcase_add_loop_test(tc, a_record_that_is_not_that_of_its_row_is_found, 0, 9);
	tcase_add_test(tc, removing_a_task_whose_fence_is_damaged_leaves_the_output_of_others);
	tcase_add_test(tc, format_4_is_read_and_raised_in_place);
	suite_add_tcase(s, tc);
	return s;
}
