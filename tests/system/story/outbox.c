/* SPDX-License-Identifier: MIT */
/* Tasks that an application submits in transactions of its own. */
#include <check.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "support/shared.h"

Suite *suite_story_outbox(void);

#define ROWS 60

static char app[sizeof shared.path + 16];

/* The table is made as its reader makes it. */
static void set_up(void)
{
	sqlite3 *db;

	shared_set_up();
	snprintf(app, sizeof app, "%s/app.db", shared.dir);
	ck_assert_int_eq(sqlite3_open(app, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, "PRAGMA journal_mode=WAL; CREATE TABLE orders(id INTEGER)", NULL, NULL, NULL),
			 SQLITE_OK);
	sqlite3_close(db);
	shared_says("dtss outbox app.db >sql && grep -c 'CREATE TABLE IF NOT EXISTS dtss_outbox' sql", "1\n");
}

static sqlite3 *open_app(void)
{
	char sql[512] = "";
	sqlite3 *db;
	FILE *file;

	ck_assert_int_eq(sqlite3_open(app, &db), SQLITE_OK);
	sqlite3_busy_timeout(db, 10000);
	snprintf(sql, sizeof sql, "%s/sql", shared.dir);
	file = fopen(sql, "r");
	ck_assert_ptr_nonnull(file);
	sql[fread(sql, 1, sizeof sql - 1, file)] = '\0';
	fclose(file);
	ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	return db;
}

/* An order and its task, or neither. */
static void order(sqlite3 *db, int id, const char *end)
{
	char sql[512];

	snprintf(sql, sizeof sql,
		 "BEGIN IMMEDIATE; INSERT INTO orders VALUES (%d);"
		 "INSERT INTO dtss_outbox(task) VALUES ('{\"name\": \"order-%d\", \"argv\": [\"true\"]}'); %s",
		 id, id, end);
	ck_assert_msg(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK, "%s", sqlite3_errmsg(db));
}

static int count(sqlite3 *db, const char *sql)
{
	sqlite3_stmt *statement;
	int n;

	ck_assert_int_eq(sqlite3_prepare_v2(db, sql, -1, &statement, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_step(statement), SQLITE_ROW);
	n = sqlite3_column_int(statement, 0);
	sqlite3_finalize(statement);
	return n;
}

static void wait_until_taken(sqlite3 *db)
{
	int tries = 6000;

	while (count(db, "SELECT count(*) FROM dtss_outbox WHERE task_id IS NULL AND error IS NULL") > 0 &&
	       tries-- > 0) {
		if (shared_server() <= 0) /* it was killed, and nobody else needs the store now */
			dtss_node_close(shared_join());
		shared_nap(10);
	}
	ck_assert_int_gt(tries, 0);
}

START_TEST(a_task_comes_with_its_transaction_or_not_at_all)
{
	sqlite3 *db = open_app();
	pid_t pid, server;
	int i, status;

	for (i = 0; i < ROWS; i++) {
		order(db, i, i % 3 == 2 ? "ROLLBACK" : "COMMIT");
		server = i % 20 == 10 ? shared_server() : 0;
		if (server > 0)
			kill(server, SIGKILL);
	}
	pid = fork(); /* one dies before its commit */
	if (pid == 0) {
		order(open_app(), ROWS, "SELECT 1");
		raise(SIGKILL);
	}
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	wait_until_taken(db);
	ck_assert_int_eq(count(db, "SELECT count(*) FROM orders"), ROWS / 3 * 2);
	shared_says(
		"dtss ls --json --limit 1000 | grep -o '\"name\": *\"order-[0-9]*\"' | sort | uniq -c | awk '$1 == 1' | wc -l",
		"40\n");
	shared_says("dtss ls --name order-2 | wc -l; dtss ls --name order-60 | wc -l", "0\n0\n");
	sqlite3_close(db);
}
END_TEST

START_TEST(what_is_no_task_says_why_and_stops_nobody)
{
	sqlite3 *db = open_app();

	ck_assert_int_eq(
		sqlite3_exec(db, "INSERT INTO dtss_outbox(task) VALUES ('{\"nam\": 1}'), ('{\"argv\":[\"true\"]}')",
			     NULL, NULL, NULL),
		SQLITE_OK);
	wait_until_taken(db);
	ck_assert_int_eq(count(db, "SELECT count(*) FROM dtss_outbox WHERE error LIKE '%did you mean \"name\"%'"), 1);
	shared_says("dtss ls --state failed --columns name,queue | xargs; dtss ls | wc -l", "dtss_outbox default\n2\n");
	sqlite3_close(db);
}
END_TEST

static void run_sql(sqlite3 *db, const char *sql)
{
	ck_assert_msg(sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK, "%s", sqlite3_errmsg(db));
}

/* The trigger keeps the scheduler at the point where the task is stored and its row does not say so yet. */
START_TEST(a_row_is_taken_once_though_its_task_and_key_are_forgotten)
{
	sqlite3 *db = open_app();

	shared_kill_server();
	run_sql(db, "CREATE TRIGGER stuck BEFORE UPDATE ON dtss_outbox BEGIN SELECT raise(ABORT, 'stuck'); END");
	order(db, 1, "COMMIT");
	shared_says("echo key_ttl_ms = 1 >conf; dtssd --for $DTSS_PATH --config conf; "
		    "dtss cancel 1 >said && dtss rm 1 >said && dtss ls | wc -l",
		    "0\n");
	shared_kill_server();
	order(db, 2, "DROP TRIGGER stuck; COMMIT");
	wait_until_taken(db);
	shared_says("dtss ls --columns name", "order-2\n");
	ck_assert_int_eq(count(db, "SELECT count(*) FROM dtss_outbox WHERE task_id = id"), 2);
	sqlite3_close(db);
}
END_TEST

START_TEST(the_first_who_asks_sees_what_was_committed_while_nobody_served)
{
	sqlite3 *db = open_app();

	shared_kill_server();
	order(db, 1, "COMMIT");
	sqlite3_close(db);
	shared_says("dtss ls --columns name", "order-1\n");
}
END_TEST

START_TEST(a_refused_row_among_thousands_is_refused_alone)
{
	sqlite3 *db = open_app();

	run_sql(db,
		"WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2500) "
		"INSERT INTO dtss_outbox(task, payload) SELECT iif(i = 700, '{\"after\": [99999]}', '{}'), i FROM n");
	wait_until_taken(db);
	ck_assert_int_eq(count(db, "SELECT sum(id) FROM dtss_outbox WHERE error LIKE 'after%'"), 700);
	ck_assert_int_eq(count(db, "SELECT count(*) FROM dtss_outbox WHERE task_id = id"), 2499);
	shared_says("dtss ls --state failed --columns id | xargs", "700\n");
	sqlite3_close(db);
}
END_TEST

START_TEST(a_file_that_is_made_anew_is_still_an_outbox)
{
	sqlite3 *db;

	for (int i = 1; i <= 2; i++) {
		shared_says("rm app.db*", "");
		db = open_app();
		run_sql(db, "CREATE TABLE orders(id INTEGER)");
		order(db, i, "COMMIT");
		wait_until_taken(db);
		sqlite3_close(db);
	}
	shared_says("dtss ls --columns name | sort", "order-1\norder-2\n");
	shared_says("for f in app.db . $DTSS_PATH; do dtss outbox $f; done 2>&1 | grep -c 'application.s SQLite file'; "
		    "wc -l <$DTSS_PATH.outboxes",
		    "2\n1\n");
}
END_TEST

Suite *suite_story_outbox(void)
{
	Suite *suite = suite_create("story/outbox");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, shared_tear_down);
	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, a_task_comes_with_its_transaction_or_not_at_all);
	tcase_add_test(tcase, what_is_no_task_says_why_and_stops_nobody);
	tcase_add_test(tcase, a_row_is_taken_once_though_its_task_and_key_are_forgotten);
	tcase_add_test(tcase, the_first_who_asks_sees_what_was_committed_while_nobody_served);
	tcase_add_test(tcase, a_refused_row_among_thousands_is_refused_alone);
	tcase_add_test(tcase, a_file_that_is_made_anew_is_still_an_outbox);
	suite_add_tcase(suite, tcase);
	return suite;
}
