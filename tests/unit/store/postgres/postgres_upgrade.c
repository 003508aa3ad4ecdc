/* SPDX-License-Identifier: MIT */
/* The upgrade of a schema that release 0.3 created, and publications of the store's tables. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_upgrade(void);

#define REVISION "obj_description('dtss.dtss_format'::regclass)"
#define FUNCTIONS "FROM pg_proc WHERE pronamespace = 'dtss'::regnamespace"
#define SIGNATURE "oid::regprocedure || pg_get_function_result(oid)"
#define VERSIONS "SELECT md5(string_agg(xmin::text, '' ORDER BY oid)) " FUNCTIONS
#define DEFINITIONS                                                                                                    \
	"SELECT (SELECT md5(string_agg(pg_get_functiondef(oid), '' ORDER BY oid::regprocedure::text)) " FUNCTIONS ")"  \
	" || (SELECT md5(string_agg(relname || relreplident::text || relnatts, '' ORDER BY relname))"                  \
	" FROM pg_class WHERE relnamespace = 'dtss'::regnamespace)"

static struct store_kit k;
static struct postgres pg;
static PGconn *admin;
static char message[DTSS_STORE_PROBLEM_MAX];

static void create_database(int released)
{
	postgres_database(&pg);
	if (released)
		postgres_restore(&pg, "tests/compat/data/0.3.0/postgres.sql");
	admin = postgres_admin(&pg);
	postgres_sql(admin, "SET client_min_messages = error");
}

static void open_store(const char *conninfo)
{
	ck_assert_msg(pgkit_try_open(&k, conninfo, NULL, message) == DTSS_OK, "%s", message);
}

/* The dump's lease has a long term, which the first leader after a restore would wait for. */
static void check_that_it_works(void)
{
	struct dtss_store_done done;
	uint64_t id;

	postgres_sql(admin, "UPDATE dtss.lease SET term = '0', expires = '-infinity'");
	pgkit_await_lead(&k, "a", 1, 0);
	pgkit_await_lead(&k, "a", 60000, 0);
	id = pgkit_load_meta(&k).next_task + 1;
	k.hash = (uint64_t)strtoll(postgres_sql(admin, "SELECT hash FROM dtss.batch ORDER BY seq DESC"), NULL, 10);
	ck_assert_int_eq(pgkit_submit(&k, id), DTSS_OK);
	ck_assert_int_eq(pgkit_renew(&k, DTSS_STORE_RENEW), DTSS_OK);
	ck_assert_int_eq(kit_get(&k, id, &done), DTSS_OK);
}

static void finish(void)
{
	kit_close(&k);
	PQfinish(admin);
}

START_TEST(all_tables_can_be_published)
{
	create_database(_i);
	postgres_sql(admin, "CREATE PUBLICATION p FOR ALL TABLES");
	open_store(pg.conninfo);
	postgres_until(admin, "SELECT to_regclass('dtss.dtss_format') IS NOT NULL");
	ck_assert_str_eq(postgres_sql(admin,
				      "SELECT string_agg(relname, ' ') FROM pg_class c WHERE relkind = 'r'"
				      " AND relnamespace = 'dtss'::regnamespace AND relreplident <> 'f'"
				      " AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)"),
			 "");
	check_that_it_works();
	finish();
}
END_TEST

/* Release 0.3 needs format 1 and its own functions' signatures. */
START_TEST(an_upgraded_schema_equals_a_new_one_and_still_suits_the_old_release)
{
	char expected[80];

	create_database(0);
	open_store(pg.conninfo);
	check_that_it_works();
	snprintf(expected, sizeof expected, "%s", postgres_sql(admin, DEFINITIONS));
	finish();
	create_database(1);
	postgres_sql(admin,
		     "CREATE TEMP TABLE released AS SELECT " SIGNATURE " || coalesce(proacl::text, '') " FUNCTIONS);
	open_store(pg.conninfo);
	postgres_until(admin, "SELECT " REVISION " = 'revision 8'");
	ck_assert_str_eq(postgres_sql(admin, DEFINITIONS), expected);
	ck_assert_str_eq(postgres_sql(admin, "TABLE released EXCEPT SELECT " SIGNATURE
					     " || coalesce(proacl::text, '') " FUNCTIONS),
			 "");
	ck_assert_str_eq(postgres_sql(admin, "SELECT max(version) FROM dtss.dtss_format"), "1");
	finish();
}
END_TEST

START_TEST(a_current_or_newer_revision_is_left_alone_and_a_repetition_is_harmless)
{
	static const char *const comments[] = { "'revision 8'", "'revision 10'", "NULL" };
	char before[80];

	create_database(0);
	open_store(pg.conninfo);
	check_that_it_works();
	snprintf(before, sizeof before, "%s", postgres_sql(admin, VERSIONS));
	for (int i = 0; i < 3; i++) {
		kit_close(&k);
		postgres_sql(admin, "COMMENT ON TABLE dtss.dtss_format IS %s", comments[i]);
		open_store(pg.conninfo);
		check_that_it_works();
		postgres_until(admin, "SELECT " REVISION " IS NOT NULL");
		ck_assert_int_eq(strcmp(postgres_sql(admin, VERSIONS), before) == 0, i < 2);
	}
	finish();
}
END_TEST

START_TEST(a_locked_table_postpones_the_upgrade)
{
	PGconn *dump;

	create_database(1);
	dump = postgres_connect(&pg);
	postgres_sql(dump, "BEGIN; LOCK dtss.head IN ACCESS SHARE MODE");
	open_store(pg.conninfo);
	ck_assert_msg(strstr(message, "cannot upgrade schema \"dtss\" yet: canceling statement due to lock timeout"),
		      "%s", message);
	PQfinish(dump);
	postgres_until(admin, "SELECT " REVISION " = 'revision 8'");
	check_that_it_works();
	finish();
}
END_TEST

START_TEST(a_role_that_is_not_the_owner_works_with_the_old_schema)
{
	char role[32], conninfo[256];

	create_database(1);
	postgres_name(role);
	postgres_sql(admin,
		     "CREATE ROLE %s LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA dtss TO %s;"
		     "GRANT ALL ON ALL TABLES IN SCHEMA dtss TO %s; GRANT ALL ON ALL FUNCTIONS IN SCHEMA dtss TO %s",
		     role, role, role, role);
	snprintf(conninfo, sizeof conninfo, "%s user=%s password=secret", pg.conninfo, role);
	open_store(conninfo);
	ck_assert_msg(strstr(message, "cannot upgrade schema \"dtss\" yet: must be owner"), "%s", message);
	check_that_it_works();
	ck_assert_str_eq(postgres_sql(admin, "SELECT " REVISION), "");
	kit_close(&k);
	open_store(pg.conninfo);
	postgres_until(admin, "SELECT " REVISION " = 'revision 8'");
	kit_close(&k);
	open_store(conninfo);
	ck_assert_str_eq(message, "");
	check_that_it_works();
	finish();
}
END_TEST

Suite *suite_unit_postgres_upgrade(void)
{
	Suite *s = suite_create("unit/postgres_upgrade");
	TCase *tc = tcase_create("upgrade");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_loop_test(tc, all_tables_can_be_published, 0, 2);
	tcase_add_test(tc, an_upgraded_schema_equals_a_new_one_and_still_suits_the_old_release);
	tcase_add_test(tc, a_current_or_newer_revision_is_left_alone_and_a_repetition_is_harmless);
	tcase_add_test(tc, a_locked_table_postpones_the_upgrade);
	tcase_add_test(tc, a_role_that_is_not_the_owner_works_with_the_old_schema);
	return s;
}
