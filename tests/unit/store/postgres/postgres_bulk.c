/* SPDX-License-Identifier: MIT */
/* Large steps from the log to the tables, which use COPY. */
#include <check.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_bulk(void);

#define LAST_ID 29

static struct store_kit a, b;
static struct postgres_proxy proxy;
static struct postgres pg;
static char schema[32];
static PGconn *db;

/* The added column records how each row was written. */
static void open_store(struct store_kit *k, const struct postgres *through, char name[32])
{
	static const char *const tables[] = { "task", "history", "event" };
	struct dtss_store_done done;

	postgres_name(name);
	pgkit_open(k, through, name);
	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
		postgres_sql(db, "ALTER TABLE %s.%s ADD copied boolean DEFAULT starts_with(current_query(), 'COPY')",
			     name, tables[i]);
	ck_assert_int_eq(pgkit_lead(k, "leader", 60000, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(k, 1), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(k, 2), DTSS_OK);
	ck_assert_int_eq(kit_get(k, 1, &done), DTSS_OK);
}

static void begin(void)
{
	struct postgres pooled;

	postgres_shared(&pg);
	postgres_pgbouncer(&pg, &pooled);
	postgres_proxy_open(&proxy, &pooled, POSTGRES_PASS);
	db = postgres_connect(&pg);
	open_store(&a, &proxy.pg, schema);
	postgres_sql(db, "SET search_path = %s", schema);
}

static void end(void)
{
	postgres_proxy_close(&proxy);
	kit_close(&a);
	PQfinish(db);
}

static void add_new_tasks(struct store_kit *k)
{
	static const char *const argv[] = { "true" };
	static const struct dtss_after after[] = { { .task = { 1 } }, { .task = { 2 } } };
	const struct dtss_task_spec dependent = {
		.size = sizeof dependent, .argv = argv, .argc = 1, .after = after, .after_count = 2, .input = 7
	};
	uint64_t len;

	for (uint64_t id = 10; id < 18; id++) {
		struct dtss_record_body task = { .kind = DTSS_RECORD_TASK, .flags = DTSS_RECORD_DONE };

		task.u.task = (struct dtss_task_record){ .id = id,
							 .state = id % 3 ? DTSS_TASK_SUCCEEDED : DTSS_TASK_FAILED,
							 .done = 1,
							 .finished_ns = (int64_t)id << 40 };
		kit_add(k, &task);
		kit_spec(k, id, id % 2 ? "q" : "default", "a\\b\xff", id % 4 ? "team=red" : NULL);
		kit_attempt(k, id, 1, 30 - id);
		if (id % 2)
			ck_assert_int_eq(kit_append(k, 30 - id, 0, "12345678", id - 10, &len), DTSS_OK);
	}
	kit_task(k, 18, DTSS_TASK_SKIPPED, DTSS_RECORD_DONE);
	kit_add_spec(k, 18, &dependent);
	kit_task(k, 19, DTSS_TASK_BLOCKED, 0);
	kit_add_spec(k, 19, &dependent);
	for (uint64_t id = 20; id <= LAST_ID; id++) {
		kit_task(k, id, DTSS_TASK_READY, 0);
		kit_spec_payload(k, id, 30000);
	}
}

static void commit_large_batch(struct store_kit *k)
{
	kit_task(k, 1, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE);
	kit_finished(k, 2, DTSS_TASK_FAILED, "has a row already");
	kit_attempt(k, 3, 2, 4);
	kit_attempt(k, 3, 1, 3);
	kit_finished(k, 3, DTSS_TASK_FAILED, "two attempts");
	kit_task(k, 4, DTSS_TASK_READY, DTSS_RECORD_DELETE);
	kit_finished(k, 4, DTSS_TASK_CANCELLED, "dropped and written again");
	add_new_tasks(k);
	kit_task(k, 17, DTSS_TASK_SUCCEEDED, DTSS_RECORD_DONE | DTSS_RECORD_DELETE);
	ck_assert_int_eq(kit_commit(k), DTSS_OK);
}

static void expect_applied_once(struct store_kit *k)
{
	struct dtss_store_done done;

	ck_assert_int_eq(kit_get(k, LAST_ID, &done), DTSS_OK);
	ck_assert_str_eq(postgres_sql(db, "SELECT sum(count) FROM tally"), "12");
}

static void before_first_copy(const char *statement)
{
	postgres_sql(
		db,
		"CREATE SEQUENCE calls; CREATE FUNCTION hook() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0"
		" AS $$ BEGIN IF nextval('calls') = 1 THEN %s; END IF; RETURN NULL; END $$;"
		"CREATE TRIGGER hook BEFORE INSERT ON history WHEN (starts_with(current_query(), 'COPY'))"
		" EXECUTE FUNCTION hook()",
		statement);
}

START_TEST(copied_rows_equal_those_of_a_store_whose_copy_fails)
{
	static const char *const tables[] = { "task",  "history", "event",  "attempt",
					      "label", "tally",   "output", "checkpoint" };
	char other[32];

	open_store(&b, &pg, other);
	postgres_sql(db, "ALTER TABLE %s.history ADD CHECK (NOT copied)", other);
	commit_large_batch(&a);
	commit_large_batch(&b);
	expect_applied_once(&a);
	expect_applied_once(&b);
	ck_assert_str_eq(postgres_sql(db, "SELECT bool_and(copied = (id >= 10)) FROM history"), "t");
	ck_assert_str_eq(postgres_sql(db, "SELECT bool_and(copied) FROM task"), "t");
	ck_assert_str_eq(postgres_sql(db, "SELECT bool_and(copied = (seq = 3)) FROM event"), "t");
	for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
		ck_assert_str_eq(postgres_sql(db,
					      "SELECT left(r::text, 900) FROM (SELECT to_jsonb(t) - 'copied' r FROM"
					      " (TABLE %s UNION ALL TABLE %s.%s) t) u GROUP BY r HAVING count(*) <> 2",
					      tables[i], other, tables[i]),
				 "");
	kit_close(&b);
}
END_TEST

START_TEST(the_copy_is_rolled_back_if_the_log_has_another_batch)
{
	before_first_copy("UPDATE batch SET hash = hash + 1");
	commit_large_batch(&a);
	expect_applied_once(&a);
	ck_assert_str_eq(postgres_sql(db, "SELECT last_value FROM calls"), "2");
}
END_TEST

START_TEST(a_reader_terminates_a_backend_that_stalled_inside_a_copy)
{
	postgres_sql(db, "CREATE TABLE gate ()");
	before_first_copy("LOCK TABLE gate");
	postgres_sql(db, "BEGIN; LOCK TABLE gate");
	commit_large_batch(&a);
	postgres_until(db, "SELECT is_called FROM calls");
	proxy.fault = POSTGRES_BLACK_HOLE;
	postgres_sql(db, "COMMIT");
	pgkit_open(&b, &pg, schema);
	expect_applied_once(&b);
	kit_close(&b);
}
END_TEST

Suite *suite_unit_postgres_bulk(void)
{
	Suite *s = suite_create("unit/postgres_bulk");
	TCase *tc = tcase_create("large steps");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_checked_fixture(tc, begin, end);
	tcase_add_test(tc, copied_rows_equal_those_of_a_store_whose_copy_fails);
	tcase_add_test(tc, the_copy_is_rolled_back_if_the_log_has_another_batch);
	tcase_add_test(tc, a_reader_terminates_a_backend_that_stalled_inside_a_copy);
	return s;
}
