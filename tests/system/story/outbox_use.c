/* SPDX-License-Identifier: MIT */
/* Living with an outbox: copying the database, full queues, read-only tables and removal. */
#include <check.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "support/shared.h"

Suite *suite_story_outbox_use(void);

enum kind { WRITE_BACK, READ_ONLY, KINDS };

#define NAMES "dtss ls --columns name | xargs"
#define UNTIL(condition) "until " condition "; do sleep 0.01; done; "
#define UNTIL_TASK(name) UNTIL("dtss ls --name " name " | grep -q .")

static const char *in_directory(const char *name)
{
	static char path[sizeof shared.path + 32];

	(void)snprintf(path, sizeof path, "%s/%s", shared.dir, name);
	return path;
}

static sqlite3 *open_database(const char *name)
{
	sqlite3 *db;

	ck_assert_int_eq(sqlite3_open(in_directory(name), &db), SQLITE_OK);
	sqlite3_busy_timeout(db, 10000);
	return db;
}

static void run_sql(sqlite3 *db, const char *sql)
{
	ck_assert_msg(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK, "%s", sqlite3_errmsg(db));
}

static void run_in(const char *name, const char *sql)
{
	sqlite3 *db = open_database(name);

	run_sql(db, sql);
	sqlite3_close(db);
}

static int number_in(const char *name, const char *sql)
{
	sqlite3 *db = open_database(name);
	sqlite3_stmt *select;
	int number;

	ck_assert_int_eq(sqlite3_prepare_v2(db, sql, -1, &select, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_step(select), SQLITE_ROW);
	number = sqlite3_column_int(select, 0);
	sqlite3_finalize(select);
	sqlite3_close(db);
	return number;
}

/* Runs the SQL that dtss outbox prints. */
static void register_app(int kind)
{
	char sql[1024] = "";
	FILE *file;

	run_in("app.db", "PRAGMA journal_mode = WAL");
	shared_says(kind == READ_ONLY ? "dtss outbox --read-only app.db >sql" : "dtss outbox app.db >sql", "");
	file = fopen(in_directory("sql"), "r");
	ck_assert_ptr_nonnull(file);
	ck_assert_uint_gt(fread(sql, 1, sizeof sql - 1, file), 0);
	(void)fclose(file);
	run_in("app.db", sql);
}

/* Each character is the name of a task, and letters that differ only in case have the same queue. */
static void insert(const char *names)
{
	sqlite3 *db = open_database("app.db");
	char sql[256];

	run_sql(db, "BEGIN IMMEDIATE");
	for (; *names; names++) {
		(void)snprintf(
			sql, sizeof sql,
			"INSERT INTO dtss_outbox(task) VALUES ('{\"name\": \"%c\", \"queue\": \"%c\", \"argv\": [\"true\"]}')",
			*names, *names | ' ');
		run_sql(db, sql);
	}
	run_sql(db, "COMMIT");
	sqlite3_close(db);
}

/* Idempotency keys expire at once, so that they cannot hide a row that is submitted twice. */
static void restart_server(void)
{
	shared_kill_server();
	shared_says("printf 'key_ttl_ms = 1\\nqueue_tasks_max = 1\\n' >conf; dtssd --for $DTSS_PATH --config conf", "");
}

START_TEST(a_stopped_application_can_copy_and_restore_its_database)
{
	sqlite3 *app;

	restart_server();
	register_app(_i);
	app = open_database("app.db");
	run_sql(app, "CREATE TABLE orders(id); INSERT INTO orders VALUES (1)");
	insert("a");
	shared_says(UNTIL_TASK("a"), "");
	sqlite3_close(app);
	insert("b");
	shared_says(UNTIL_TASK("b"), "");
	while (_i == WRITE_BACK && number_in("app.db", "SELECT count(task_id) FROM dtss_outbox") < 2)
		shared_nap(1);
	shared_says(UNTIL("[ ! -e app.db-wal ]") "cp app.db copy.db", "");
	ck_assert_int_eq(number_in("copy.db", "SELECT count(*) FROM orders"), 1);

	run_in("app.db", "INSERT INTO orders VALUES (2)");
	insert("c");
	shared_says(UNTIL_TASK("c") "dtss cancel --all >said && dtss rm --all >said", "");
	while (_i == WRITE_BACK && number_in("app.db", "SELECT count(task_id) FROM dtss_outbox") < 3)
		shared_nap(1);
	shared_says(UNTIL("[ ! -e app.db-wal ]") "cp copy.db app.db", "");
	ck_assert_int_eq(number_in("app.db",
				   "SELECT count(*) FROM orders, pragma_integrity_check WHERE integrity_check = 'ok'"),
			 1);
	insert("de"); /* The first of these has the row ID that c had. */
	shared_says(UNTIL_TASK("e") NAMES, "d e\n");
}
END_TEST

START_TEST(a_full_queue_holds_up_only_its_own_rows)
{
	restart_server();
	register_app(_i);
	insert("aAbac");
	shared_says(UNTIL_TASK("c") NAMES, "a b c\n");
	shared_says("dtss outbox --list | grep -c 'app.db.*queue \"a\" are waiting'", "1\n");
	shared_says("dtss cancel 1 >said; " UNTIL_TASK("A") NAMES, "a b c A\n");
	shared_says("dtss cancel 4 >said; " UNTIL("dtss outbox --list | grep -q ok$") NAMES, "a b c A a\n");
	shared_says("grep -c 'queue \"a\" are waiting' $DTSS_PATH.log", "1\n");
}
END_TEST

START_TEST(rows_wait_while_the_backlog_is_full)
{
	shared_kill_server();
	shared_says(
		"echo 'tasks_bytes_max = 1' >conf; dtssd --for $DTSS_PATH --config conf; dtss submit --name a -- true",
		"1\n");
	register_app(_i);
	insert("b");
	shared_says(UNTIL("dtss outbox --list | grep -q 'are waiting.*tasks_bytes_max'") NAMES, "a\n");
	shared_says("dtss cancel 1 >said; " UNTIL_TASK("b") NAMES, "a b\n");
}
END_TEST

START_TEST(a_row_above_a_cap_is_refused)
{
	register_app(WRITE_BACK);
	shared_says("dtss queue set default --max-priority 1 >said 2>&1", "");
	run_in("app.db", "INSERT INTO dtss_outbox(task) VALUES ('{\"priority\": 2, \"argv\": [\"true\"]}')");
	insert("a");
	shared_says(UNTIL_TASK("a") "dtss ls --columns name,state | xargs", "true failed a ready\n");
	while (number_in("app.db", "SELECT count(error) FROM dtss_outbox") == 0)
		shared_nap(1);
	ck_assert_int_eq(number_in("app.db",
				   "SELECT count(*) FROM dtss_outbox WHERE error LIKE '%priority%at most 1 %cap%'"),
			 1);
}
END_TEST

START_TEST(rows_that_are_held_up_at_startup_are_logged)
{
	register_app(_i);
	shared_kill_server();
	insert("aA");
	run_in("app.db", "INSERT INTO dtss_outbox(task) VALUES ('[]')");
	restart_server();
	shared_says(UNTIL("grep -q 'row 3 .* rejected' $DTSS_PATH.log") "grep -c 'are waiting' $DTSS_PATH.log", "1\n");
}
END_TEST

/* The trigger stops the scheduler between storing b and recording its outcome, while the older row A is waiting. */
START_TEST(a_row_that_overtook_a_full_queue_is_submitted_once_after_a_crash)
{
	const char *records = _i == READ_ONLY ? "ledger" : "app.db";

	restart_server();
	register_app(_i);
	insert("aA");
	shared_says(UNTIL("dtss outbox --list | grep -q waiting") "ln -s $DTSS_PATH.outboxes.db ledger", "");
	run_in(records,
	       _i == READ_ONLY ?
		       "CREATE TRIGGER stuck BEFORE INSERT ON entries BEGIN SELECT raise(ABORT, 'x'); END" :
		       "CREATE TRIGGER stuck BEFORE UPDATE ON dtss_outbox BEGIN SELECT raise(ABORT, 'x'); END");
	insert("b");
	shared_says(UNTIL_TASK("b") "dtss cancel --all >said && dtss rm --all >said", "");
	shared_kill_server();
	run_in(records, "DROP TRIGGER stuck");
	restart_server();
	shared_says(UNTIL_TASK("A"), "");
	insert("c");
	shared_says(UNTIL_TASK("c") NAMES, "A c\n");
}
END_TEST

START_TEST(a_read_only_outbox_is_not_changed_and_its_application_prunes_it)
{
	register_app(READ_ONLY);
	shared_kill_server();
	insert("ab");
	run_in("app.db", "INSERT INTO dtss_outbox(task) VALUES ('{\"nam\": 1}')");
	insert("c");
	shared_says("cp app.db before; " UNTIL_TASK("c") "cmp app.db before", "");
	shared_says("ln -s $DTSS_PATH.outboxes.db ledger; " UNTIL("dtss outbox --read-only app.db | grep -q 'id = 4'"),
		    "");
	register_app(READ_ONLY);
	ck_assert_int_eq(number_in("app.db", "SELECT sum(id) FROM dtss_outbox"), 4);
	ck_assert_int_eq(
		number_in("ledger", "SELECT id FROM entries WHERE error LIKE '%nam%' AND task = '{\"nam\": 1}'"), 3);
}
END_TEST

START_TEST(an_old_backup_is_not_submitted_again_after_its_entries_are_deleted)
{
	restart_server();
	register_app(READ_ONLY);
	insert("ab");
	shared_says(UNTIL_TASK("b") UNTIL("[ ! -e app.db-wal ]") "cp app.db copy.db", "");
	shared_says("dtss cancel --all >said && dtss rm --all >said", "");
	run_in("app.db", "DELETE FROM dtss_outbox; UPDATE sqlite_sequence SET seq = 200000");
	insert("c");
	shared_says(
		UNTIL("dtss outbox --read-only app.db | grep -q 'id = 200001'") "dtss cancel --all >said && dtss rm --all >said; ln -s $DTSS_PATH.outboxes.db ledger",
		"");
	ck_assert_int_eq(number_in("ledger", "SELECT count(*) FROM entries"), 1);
	shared_says(UNTIL("[ ! -e app.db-wal ]") "cp copy.db app.db", "");
	insert("d");
	shared_says(UNTIL_TASK("d") NAMES, "d\n");
}
END_TEST

/* There are more old rows than one page of a sweep covers. Only the first and the last of their tasks are not removed. */
START_TEST(the_ledger_keeps_an_id_as_long_as_its_task_exists)
{
	static const char old_rows[] = "SELECT count(*) FROM entries WHERE id < 200000";

	register_app(_i);
	insert("a");
	run_in("app.db", "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1100) "
			 "INSERT INTO dtss_outbox(task, payload) SELECT '{\"queue\": \"many\"}', i FROM n");
	insert("b");
	shared_says(UNTIL_TASK("b") "ln -s $DTSS_PATH.outboxes.db ledger", "");
	while (number_in("ledger", old_rows) < 1102)
		shared_nap(1);
	run_in("app.db", "DELETE FROM dtss_outbox WHERE id < 1102; UPDATE sqlite_sequence SET seq = 200000");
	insert("c");
	shared_says(UNTIL_TASK("c"), "");
	insert("d");
	shared_says(UNTIL_TASK("d"), "");
	ck_assert_int_eq(number_in("ledger", old_rows), 1102);
	shared_says("dtss cancel --queue many >said && dtss rm --queue many >said", "");
	for (int restarts = 0; number_in("ledger", old_rows) > 2; restarts++) {
		ck_assert_int_lt(restarts, 3);
		shared_kill_server(); /* A new scheduler continues the sweep with its first row. */
		insert("e");
		shared_says("dtss ls >said", "");
	}
	ck_assert_int_eq(number_in("ledger", "SELECT sum(task_id) FROM entries WHERE id < 200000"), 1 + 1102);
}
END_TEST

/* ---- rejected rows ---- */

#define ROW(task) "INSERT INTO dtss_outbox(task) VALUES ('" task "');"

START_TEST(a_rejected_row_becomes_a_failed_task)
{
	register_app(_i);
	run_in("app.db",
	       ROW("{\"name\": \"pay\", \"key\": \"k\", \"argv\": [\"pay\", \"ann\"]}") "INSERT INTO dtss_outbox(task, ref) VALUES ('{\"name\": \"pay\", \"key\": \"k\", \"argv\": [\"pay\", \"bob\"], "
											"\"labels\": {\"order\": \"7\", \"group\": \"g\"}}', x'ab');" ROW(
												"{\"name\": \"child\", \"after_refs\": [\"ab\"], \"argv\": [\"true\"]}")
												ROW("{\"name\": \"orphan\", \"queue\": \"q\", \"after\": [99], \"argv\": [\"true\"]}")
													ROW("not JSON"));
	insert("z");
	shared_says(UNTIL_TASK("z") "dtss ls --state failed --columns name,queue | xargs",
		    "pay default child default orphan q dtss_outbox dtss:outbox\n");
	shared_says("dtss ls --label order=7 --columns id | xargs; dtss ls --group g | wc -l", "2\n0\n");
	shared_says("dtss show 2 | grep -c 'pay bob'; dtss why 2 | grep -c 'already belongs to task 1'", "1\n1\n");
	shared_says("dtss errors | grep -c 'already belongs to task\\|depends on was rejected\\|after: '", "3\n");
	shared_says(
		"dtss retry 2 2>&1 | grep -c 'rejected submission'; dtss retry --state failed >said 2>&1; dtss ls | wc -l",
		"1\n6\n");
}
END_TEST

/* The trigger stops the scheduler between storing the failed task and recording the outcome. The cap is then lifted. */
START_TEST(a_rejected_row_is_reported_once_after_a_crash)
{
	const char *records = _i == READ_ONLY ? "ledger" : "app.db";

	restart_server();
	register_app(_i);
	shared_says("dtss queue set default --max-priority 1 >said 2>&1; ln -s $DTSS_PATH.outboxes.db ledger", "");
	run_in(records,
	       _i == READ_ONLY ?
		       "CREATE TRIGGER stuck BEFORE INSERT ON entries BEGIN SELECT raise(ABORT, 'x'); END" :
		       "CREATE TRIGGER stuck BEFORE UPDATE ON dtss_outbox BEGIN SELECT raise(ABORT, 'x'); END");
	run_in("app.db", ROW("{\"name\": \"a\", \"priority\": 2, \"argv\": [\"true\"]}"));
	shared_says(UNTIL_TASK("a") "dtss queue set default --max-priority 2 >said 2>&1", "");
	shared_kill_server();
	run_in(records, "DROP TRIGGER stuck");
	restart_server();
	insert("b");
	shared_says(UNTIL_TASK("b") "dtss ls --columns name,state | xargs", "a failed b ready\n");
	ck_assert_int_eq(number_in(records, _i == READ_ONLY ? "SELECT count(error) FROM entries" :
							      "SELECT count(error) FROM dtss_outbox"),
			 1);
}
END_TEST

START_TEST(a_row_for_a_forbidden_queue_is_reported_outside_that_queue)
{
	register_app(READ_ONLY);
	shared_says("dtss token create root --role admin >said 2>&1 && "
		    "dtss token create dtss:outbox --role submitter --queue a --queue z >said 2>&1",
		    "");
	run_in("app.db", ROW("{\"name\": \"u\", \"queue\": \"a\", \"user\": \"root\", \"argv\": [\"true\"]}"));
	insert("bz");
	shared_says(UNTIL_TASK("z") "dtss ls --columns name,queue,state,owner | xargs",
		    "u a failed dtss:outbox b dtss:outbox failed dtss:outbox z z ready dtss:outbox\n");
}
END_TEST

START_TEST(a_deadline_counts_from_the_creation_of_its_row)
{
	register_app(READ_ONLY);
	shared_says("ln -s $DTSS_PATH.outboxes.db ledger", "");
	shared_kill_server();
	run_in("ledger", "DELETE FROM holds");
	run_in("app.db", "INSERT INTO dtss_outbox(task, payload, created) SELECT json_object('name', column1, "
			 "'start_deadline_ms', column2), 'x', julianday('now', '-1 hour') "
			 "FROM (VALUES ('late', 3000000), ('timely', 7200000))");
	shared_says(UNTIL_TASK("timely") "dtss wait 1 --timeout 10s >said 2>&1; dtss ls --columns name,state | xargs",
		    "late expired timely ready\n");
	shared_says("dtss show 2 --json | grep -c '\"start_deadline_ms\": *3[56][0-9]\\{5\\}\\b'", "1\n");
}
END_TEST

START_TEST(a_removed_outbox_keeps_its_rows_until_it_is_registered_again)
{
	register_app(_i);
	insert("a");
	shared_says(UNTIL_TASK("a") "dtss outbox --remove app.db && dtss outbox --list", "");
	insert("b");
	shared_says(UNTIL("grep -q 'no longer watching' $DTSS_PATH.log") NAMES, "a\n");
	shared_kill_server();
	shared_says(NAMES "; dtss outbox --remove app.db 2>&1 | grep -c 'not a registered outbox'", "a\n1\n");
	register_app(_i);
	shared_says(UNTIL_TASK("b") NAMES, "a b\n");
}
END_TEST

START_TEST(an_outbox_can_be_removed_after_its_directory_is_gone)
{
	shared_says("mkdir old && touch old/app.db && dtss outbox old/app.db >sql && rm -r old && "
		    "dtss outbox --list | grep -c /old/app.db && dtss outbox --remove old/app.db && dtss outbox --list",
		    "1\n");
	shared_says(
		"for o in '' '--list x' '--remove' '--remove --read-only x'; do dtss outbox $o 2>said; echo $?; done",
		"2\n2\n2\n2\n");
}
END_TEST

Suite *suite_story_outbox_use(void)
{
	Suite *suite = suite_create("story/outbox_use");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, shared_set_up, shared_tear_down);
	tcase_set_timeout(tcase, 40);
	tcase_add_loop_test(tcase, a_stopped_application_can_copy_and_restore_its_database, 0, KINDS);
	tcase_add_loop_test(tcase, a_full_queue_holds_up_only_its_own_rows, 0, KINDS);
	tcase_add_loop_test(tcase, rows_wait_while_the_backlog_is_full, 0, KINDS);
	tcase_add_loop_test(tcase, rows_that_are_held_up_at_startup_are_logged, 0, KINDS);
	tcase_add_loop_test(tcase, a_row_that_overtook_a_full_queue_is_submitted_once_after_a_crash, 0, KINDS);
	tcase_add_test(tcase, a_row_above_a_cap_is_refused);
	tcase_add_test(tcase, a_read_only_outbox_is_not_changed_and_its_application_prunes_it);
	tcase_add_test(tcase, an_old_backup_is_not_submitted_again_after_its_entries_are_deleted);
	tcase_add_loop_test(tcase, the_ledger_keeps_an_id_as_long_as_its_task_exists, 0, KINDS);
	tcase_add_loop_test(tcase, a_rejected_row_becomes_a_failed_task, 0, KINDS);
	tcase_add_loop_test(tcase, a_rejected_row_is_reported_once_after_a_crash, 0, KINDS);
	tcase_add_test(tcase, a_row_for_a_forbidden_queue_is_reported_outside_that_queue);
	tcase_add_test(tcase, a_deadline_counts_from_the_creation_of_its_row);
	tcase_add_loop_test(tcase, a_removed_outbox_keeps_its_rows_until_it_is_registered_again, 0, KINDS);
	tcase_add_test(tcase, an_outbox_can_be_removed_after_its_directory_is_gone);
	suite_add_tcase(suite, tcase);
	return suite;
}
