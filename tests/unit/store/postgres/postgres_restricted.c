/* SPDX-License-Identifier: MIT */
/* The PostgreSQL store on a server that cancels statements or refuses functions, and the age limit of its log. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_restricted(void);

#define WAITING "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
#define BATCHES 40

static struct store_kit a, b;
static struct postgres pg;
static char schema[32];

/* Returns when a commit waits for the replica that is not the one that was cancelled before. */
static void await_next_wait(PGconn *admin, char xid[32])
{
	postgres_until(admin, "SELECT true " WAITING " AND backend_xid::text <> '%s'", xid);
	snprintf(xid, 32, "%s", postgres_sql(admin, "SELECT backend_xid " WAITING));
}

static void set_standby_names(PGconn *admin, const char *names)
{
	postgres_sql(admin, "ALTER SYSTEM SET synchronous_standby_names = '%s'", names);
	postgres_sql(admin, "SELECT pg_reload_conf()");
}

START_TEST(a_cancelled_wait_for_the_synchronous_replica_is_no_acknowledgement)
{
	struct dtss_store_done done;
	char xid[32] = "";
	PGconn *admin;

	postgres_private(&pg, "client_min_messages=error");
	pgkit_open(&a, &pg, NULL);
	pgkit_await_lead(&a, "a", 60000, 0);
	kit_close(&a);
	admin = postgres_admin(&pg);
	set_standby_names(admin, "absent");
	PQfinish(admin);
	postgres_stop(&pg);
	postgres_start(&pg, "client_min_messages=error");
	admin = postgres_admin(&pg);
	pgkit_open(&a, &pg, NULL);
	a.epoch = 1;
	for (int cancels = 4; cancels > 0; cancels -= 3) {
		a.seq = 0;
		kit_meta(&a, 2);
		ck_assert_int_eq(kit_submit_batch(&a), DTSS_OK);
		for (int i = 0; i < cancels; i++) {
			await_next_wait(admin, xid);
			ck_assert_int_eq(a.store->ops->poll(a.store, &done), 0);
			postgres_sql(admin, "SELECT pg_cancel_backend(pid) " WAITING);
		}
		if (cancels == 1) {
			await_next_wait(admin, xid);
			set_standby_names(admin, "");
		}
		kit_wait(&a, &done);
		ck_assert_int_eq(done.result, cancels == 1 ? DTSS_OK : DTSS_E_UNKNOWN);
	}
	kit_close(&a);
	PQfinish(admin);
}
END_TEST

static void on_each_applied_batch(PGconn *db, const char *statements)
{
	postgres_sql(
		db,
		"CREATE OR REPLACE FUNCTION %s.hook() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN %s RETURN NEW; END $$",
		schema, statements);
}

/* Leaves batches in the log that nobody has applied, and opens the store again with a timeout of 1500 ms. */
static PGconn *leave_backlog(uint64_t batches, const char *hook)
{
	char conninfo[256], message[DTSS_STORE_PROBLEM_MAX];
	PGconn *db;

	postgres_shared(&pg);
	postgres_name(schema);
	pgkit_open(&a, &pg, schema);
	pgkit_await_lead(&a, "a", 60000, 0);
	db = postgres_connect(&pg);
	on_each_applied_batch(db, "RAISE 'not yet';");
	postgres_sql(db, "CREATE TRIGGER hook BEFORE INSERT ON %s.event FOR EACH ROW EXECUTE FUNCTION %s.hook()",
		     schema, schema);
	for (uint64_t id = 1; id <= batches; id++)
		ck_assert_int_eq(pgkit_submit(&a, id), DTSS_OK);
	kit_close(&a);
	on_each_applied_batch(db, hook);
	snprintf(conninfo, sizeof conninfo, "%s options=-cstatement_timeout=1500", pg.conninfo);
	ck_assert_msg(pgkit_try_open(&b, conninfo, schema, message) == DTSS_OK, "%s", message);
	return db;
}

START_TEST(a_step_that_exceeds_the_statement_timeout_shrinks)
{
	PGconn *db = leave_backlog(BATCHES, "PERFORM pg_sleep(0.05);");

	ck_assert_uint_eq(pgkit_load_meta(&b).next_task, BATCHES + 1);
	ck_assert_str_eq(postgres_sql(db, "SELECT count(*) = %d AND count(DISTINCT xmin::text) > 1 FROM %s.task",
				      BATCHES, schema),
			 "t");
	kit_close(&b);
	PQfinish(db);
}
END_TEST

START_TEST(one_batch_that_exceeds_the_statement_timeout_is_applied)
{
	PGconn *db = leave_backlog(1, "PERFORM pg_sleep(1.6);");

	ck_assert_uint_eq(pgkit_load_meta(&b).next_task, 2);
	kit_close(&b);
	PQfinish(db);
}
END_TEST

START_TEST(without_the_wal_functions_a_restart_counts_as_a_failover)
{
	PGconn *admin;

	postgres_private(&pg, "");
	admin = postgres_admin(&pg);
	postgres_sql(admin,
		     "REVOKE ALL ON FUNCTION pg_control_system, pg_current_wal_lsn, pg_walfile_name FROM PUBLIC");
	PQfinish(admin);
	pgkit_open(&a, &pg, NULL);
	pgkit_await_lead(&a, "a", 200, 0);
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	ck_assert_uint_eq(pgkit_load_meta(&a).next_task, 2);
	postgres_stop(&pg);
	postgres_start(&pg, "");
	ck_assert_int_eq(pgkit_submit(&a, 2), DTSS_E_EPOCH);
	pgkit_await_lead(&a, "a", 200, 0);
	ck_assert_uint_gt(pgkit_load_meta(&a).next_task, 100000000);
	kit_close(&a);
}
END_TEST

/* The old batches are more than one slice. */
START_TEST(an_idle_leader_deletes_batches_that_are_ten_minutes_old)
{
	PGconn *db;

	postgres_shared(&pg);
	postgres_name(schema);
	pgkit_open(&a, &pg, schema);
	pgkit_await_lead(&a, "a", 60000, 0);
	for (uint64_t id = 1; id <= 5; id++)
		ck_assert_int_eq(pgkit_submit(&a, id), DTSS_OK);
	db = postgres_connect(&pg);
	postgres_until(db, "SELECT seq = 5 FROM %s.checkpoint", schema);
	postgres_sql(db,
		     "UPDATE %s.batch SET total = seq * 3000000,"
		     " written = now() - CASE WHEN seq = 4 THEN interval '9 min' ELSE interval '11 min' END",
		     schema);
	postgres_until(db, "SELECT array_agg(seq ORDER BY seq) = '{4,5}' FROM %s.batch", schema);
	ck_assert_int_eq(pgkit_follow(&a, 2), DTSS_E_COMPACTED);
	ck_assert_int_eq(pgkit_follow(&a, 3), DTSS_OK);
	postgres_sql(db, "UPDATE %s.batch SET written = now() + interval '1 day'", schema); /* The clock went back. */
	postgres_until(db, "SELECT array_agg(seq) = '{5}' FROM %s.batch", schema);
	ck_assert_int_eq(pgkit_submit(&a, 6), DTSS_OK);
	kit_close(&a);
	PQfinish(db);
}
END_TEST

Suite *suite_unit_postgres_restricted(void)
{
	Suite *s = suite_create("unit/postgres_restricted");
	TCase *tc = tcase_create("restricted servers");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_test(tc, a_cancelled_wait_for_the_synchronous_replica_is_no_acknowledgement);
	tcase_add_test(tc, a_step_that_exceeds_the_statement_timeout_shrinks);
	tcase_add_test(tc, one_batch_that_exceeds_the_statement_timeout_is_applied);
	tcase_add_test(tc, without_the_wal_functions_a_restart_counts_as_a_failover);
	tcase_add_test(tc, an_idle_leader_deletes_batches_that_are_ten_minutes_old);
	return s;
}
