/* SPDX-License-Identifier: MIT */
/* The PostgreSQL store while its server is absent, read-only or silent. */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_outage(void);

static struct store_kit a, b;
static struct postgres pg;
static char schema[32];

static void expect_problem(const char *text)
{
	struct dtss_store_info info = pgkit_info(&a);

	ck_assert_msg(strstr(info.problem, text) != NULL, "the problem is \"%s\"", info.problem);
}

START_TEST(an_absent_server_is_retried_and_a_crash_loses_no_commit)
{
	static const uint8_t zeros[DTSS_IDENTITY_LEN];
	const struct dtss_cluster *cluster;
	uint64_t sum;

	postgres_private(&pg, "");
	postgres_stop(&pg);
	pgkit_open(&a, &pg, NULL);
	ck_assert_int_eq(pgkit_member(&a, NULL, NULL, 0, &cluster), DTSS_E_AGAIN);
	ck_assert_int_eq(kit_load(&a, &sum), DTSS_E_AGAIN);
	expect_problem("cannot connect to PostgreSQL");
	ck_assert_mem_eq(pgkit_info(&a).identity, zeros, sizeof zeros);
	postgres_start(&pg, "synchronous_commit=off wal_writer_delay=10s");
	pgkit_await_lead(&a, "a", 60000, 0);
	ck_assert_str_eq(pgkit_info(&a).problem, "");
	ck_assert_uint_eq(pgkit_info(&a).durability, DTSS_DURABILITY_D2);
	ck_assert_int_eq(pgkit_submit(&a, 1), DTSS_OK);
	postgres_kill(&pg);
	ck_assert_int_eq(pgkit_submit(&a, 2), DTSS_E_UNKNOWN);
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_AGAIN);
	postgres_start(&pg, "fsync=off");
	pgkit_await_lead(&a, "a", 60000, 1);
	ck_assert_uint_eq(pgkit_load_meta(&a).next_task, 2);
	ck_assert_int_eq(pgkit_member(&a, NULL, NULL, 0, &cluster), DTSS_OK);
	ck_assert_uint_eq(cluster->fork_epoch, 0);
	ck_assert_uint_eq(pgkit_info(&a).durability, DTSS_DURABILITY_D1);
	kit_close(&a);
}
END_TEST

START_TEST(a_final_error_after_opening_fails_every_operation)
{
	struct postgres_proxy proxy;

	postgres_shared(&pg);
	strcpy(pg.database, "absent");
	postgres_proxy_open(&proxy, &pg, POSTGRES_REFUSE);
	pgkit_open(&a, &proxy.pg, NULL);
	ck_assert_int_eq(pgkit_lead(&a, "a", 60000, 0), DTSS_E_AGAIN);
	proxy.fault = POSTGRES_PASS;
	ck_assert_int_eq(pgkit_lead(&a, "a", 60000, 0), DTSS_E_IO);
	ck_assert_int_eq(pgkit_follow(&a, 0), DTSS_E_IO);
	expect_problem("database \"absent\" does not exist");
	kit_close(&a);
	postgres_proxy_close(&proxy);
}
END_TEST

static void set_read_only(PGconn *admin, const char *value)
{
	postgres_sql(admin, "ALTER SYSTEM SET default_transaction_read_only = %s", value);
	postgres_sql(admin, "SELECT pg_reload_conf()");
	postgres_until(admin, "SELECT current_setting('default_transaction_read_only') = '%s'", value);
}

START_TEST(a_database_that_is_or_becomes_read_only_is_retried)
{
	uint64_t deadline = pgkit_now_ms() + 30000, id = 0;
	PGconn *admin;
	int result;

	postgres_private(&pg, "");
	admin = postgres_admin(&pg);
	set_read_only(admin, "on");
	pgkit_open(&a, &pg, NULL);
	ck_assert_int_eq(pgkit_lead(&a, "a", 60000, 0), DTSS_E_AGAIN);
	expect_problem("read-only");
	set_read_only(admin, "off");
	pgkit_await_lead(&a, "a", 60000, 0);
	set_read_only(admin, "on");
	while ((result = pgkit_submit(&a, ++id)) == DTSS_OK) /* Each backend notices the setting in its own time. */
		ck_assert_uint_lt(pgkit_now_ms(), deadline);
	ck_assert_int_eq(result, DTSS_E_UNKNOWN);
	ck_assert_int_eq(pgkit_follow(&a, 0), DTSS_E_AGAIN);
	expect_problem("read-only");
	set_read_only(admin, "off");
	pgkit_await_lead(&a, "a", 60000, 0);
	ck_assert_int_eq(pgkit_submit(&a, id), DTSS_OK);
	kit_close(&a);
	PQfinish(admin);
}
END_TEST

START_TEST(a_black_hole_delays_neither_a_renewal_nor_close_for_long)
{
	struct postgres_proxy proxy;
	uint64_t began;

	postgres_shared(&pg);
	postgres_name(schema);
	postgres_proxy_open(&proxy, &pg, POSTGRES_PASS);
	ck_assert_int_eq(setenv("PGCONNECT_TIMEOUT", "2", 1), 0);
	pgkit_open(&a, &proxy.pg, schema);
	ck_assert_int_eq(pgkit_lead(&a, "a", 3000, 0), DTSS_OK);
	proxy.fault = POSTGRES_BLACK_HOLE;
	began = pgkit_now_ms();
	ck_assert_int_eq(pgkit_renew(&a, DTSS_STORE_RENEW), DTSS_E_AGAIN);
	ck_assert_uint_lt(pgkit_now_ms() - began, 9000); /* one second of silence, and two of connecting */
	expect_problem("timeout expired");
	proxy.fault = POSTGRES_PASS;
	began = pgkit_now_ms();
	ck_assert_int_eq(pgkit_lead(&a, "a", 60000, 0), DTSS_OK); /* It does not try its old connection first. */
	ck_assert_uint_lt(pgkit_now_ms() - began, 9000);
	proxy.fault = POSTGRES_BLACK_HOLE;
	kit_meta(&a, 2);
	ck_assert_int_eq(kit_submit_batch(&a), DTSS_OK);
	began = pgkit_now_ms();
	kit_close(&a);
	ck_assert_uint_lt(pgkit_now_ms() - began, 5000);
	postgres_proxy_close(&proxy);
}
END_TEST

START_TEST(a_takeover_terminates_a_backend_that_stalled_inside_a_commit)
{
	struct postgres_proxy proxy;
	PGconn *db;

	postgres_shared(&pg);
	postgres_name(schema);
	postgres_proxy_open(&proxy, &pg, POSTGRES_STALL);
	pgkit_open(&a, &proxy.pg, schema);
	pgkit_open(&b, &pg, schema);
	db = postgres_connect(&pg);
	ck_assert_int_eq(pgkit_lead(&a, "a", 1, 0), DTSS_OK);
	kit_meta(&a, 2);
	ck_assert_int_eq(kit_submit_batch(&a), DTSS_OK);
	postgres_until(db, "SELECT true FROM pg_stat_activity, %s.head h WHERE backend_xid = h.xmax", schema);
	ck_assert_int_eq(pgkit_lead(&b, "b", 60000, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&b, 7), DTSS_OK);
	ck_assert_uint_eq(pgkit_load_meta(&b).next_task, 8);
	postgres_proxy_close(&proxy);
	kit_close(&a);
	kit_close(&b);
	PQfinish(db);
}
END_TEST

Suite *suite_unit_postgres_outage(void)
{
	Suite *s = suite_create("unit/postgres_outage");
	TCase *tc = tcase_create("outages");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_test(tc, an_absent_server_is_retried_and_a_crash_loses_no_commit);
	tcase_add_test(tc, a_final_error_after_opening_fails_every_operation);
	tcase_add_test(tc, a_database_that_is_or_becomes_read_only_is_retried);
	tcase_add_test(tc, a_black_hole_delays_neither_a_renewal_nor_close_for_long);
	tcase_add_test(tc, a_takeover_terminates_a_backend_that_stalled_inside_a_commit);
	return s;
}
