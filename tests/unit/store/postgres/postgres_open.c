/* SPDX-License-Identifier: MIT */
/* Opening a PostgreSQL store: configuration errors, passwords, and the creation of the schema. */
#include <check.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/postgres/client.h"
#include "support/store/postgres_kit.h"

Suite *suite_unit_postgres_open(void);

#define STARTERS 10

static struct store_kit k;
static struct postgres pg;
static char schema[32], conninfo[256];

static void begin(void)
{
	postgres_shared(&pg);
	postgres_name(schema);
}

static void expect_error(const char *target, const char *name, int error, const char *text)
{
	char message[DTSS_STORE_PROBLEM_MAX];
	int result = pgkit_try_open(&k, target, name, message);

	ck_assert_msg(result == error && strstr(message, text) != NULL, "%s: %s", dtss_errname(result), message);
	ck_assert_ptr_null(strstr(message, "secret"));
	ck_assert_ptr_null(strchr(message, '\n'));
	kit_close(&k);
}

/* The role has the name of its schema, and no privilege but to own that. */
static void create_role(void)
{
	PGconn *admin = postgres_admin(&pg);

	postgres_sql(admin, "CREATE ROLE %s LOGIN PASSWORD 'secret'; CREATE SCHEMA AUTHORIZATION %s", schema, schema);
	PQfinish(admin);
}

START_TEST(invalid_arguments_are_rejected_without_quoting_the_password)
{
	static const char *const passwords[] = { "a@secret", "secret/secret", "secret%zz" };
	static const char *const names[] = { "", "Dtss", "1st", "pg_dtss", "a\"b", "a$b" };

	begin();
	for (size_t i = 0; i < sizeof passwords / sizeof passwords[0]; i++) {
		snprintf(conninfo, sizeof conninfo, "postgres://dtss:%s@127.0.0.1/dtss?hostaddr=127.0.0.1&port=%d",
			 passwords[i], pg.port);
		expect_error(conninfo, schema, DTSS_E_INVALID, "invalid PostgreSQL URL");
	}
	snprintf(conninfo, sizeof conninfo, "%s password=my secret", pg.conninfo);
	expect_error(conninfo, schema, DTSS_E_INVALID, "invalid PostgreSQL connection string");
	expect_error(NULL, NULL, DTSS_E_INVALID, "needs its size and a connection string");
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		expect_error(pg.conninfo, names[i], DTSS_E_INVALID, "invalid schema name");
	snprintf(conninfo, sizeof conninfo, "%s password=secret sslmode=maybe", pg.conninfo);
	expect_error(conninfo, schema, DTSS_E_INVALID, "invalid sslmode value");
}
END_TEST

START_TEST(an_unknown_parameter_is_named_unless_it_may_be_part_of_a_password)
{
	static const char *const named[] = {
		"postgres://dtss:secret@127.0.0.1/dtss?pgbouncer=true",
		"postgresql://127.0.0.1?ssl=true&port=1&pgbouncer=secret&schema=x&password=secret",
		"host=127.0.0.1  pgbouncer=true password=secret",
	};
	static const char *const unnamed[] = {
		"postgres://dtss:1/a?secret=b@127.0.0.1/dtss",
		"postgres://dtss:a@b?secret=c@127.0.0.1/dtss",
		"postgres://dtss:a?secret=b",
		"postgres://127.0.0.1/dtss?password=a&secret=b",
		"postgres://127.0.0.1/dtss?pass%77ord=a&secret=b",
		"postgres://127.0.0.1/dtss?password=a@b?secret=c",
		"postgres://127.0.0.1/dtss?sslpassword=a&port=1&secret=b",
		"host=127.0.0.1 password=a secret=b",
		"host=127.0.0.1 password = a secret=b",
		"host=127.0.0.1 password='a secret=b",
		"host=127.0.0.1 options='-c secret=b' pgbouncer=true",
	};

	for (size_t i = 0; i < sizeof named / sizeof named[0]; i++)
		expect_error(named[i], NULL, DTSS_E_INVALID, "libpq has no parameter \"pgbouncer\"");
	for (size_t i = 0; i < sizeof unnamed / sizeof unnamed[0]; i++)
		expect_error(unnamed[i], NULL, DTSS_E_INVALID, "; expected ");
}
END_TEST

/* Connects, and compares three of the options that have a default. */
static void expect_options(const char *text, const char *timeout, const char *idle, const char *attributes)
{
	const char *const expected[][2] = { { "connect_timeout", timeout },
					    { "keepalives_idle", idle },
					    { "target_session_attrs", attributes } };
	const struct dtss_postgres_config cfg = { .size = sizeof cfg, .conninfo = text, .schema = schema };
	char problem[DTSS_STORE_PROBLEM_MAX];
	struct pg_target target = { 0 };
	struct pg_conn conn = { .target = &target, .stop_fd = -1, .silence_ms = 60000 };
	PQconninfoOption *options;

	ck_assert_int_eq(pg_target_init(&target, &cfg, problem), DTSS_OK);
	ck_assert_int_eq(pg_connect(&conn), DTSS_OK);
	options = PQconninfo(conn.db);
	for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
		const PQconninfoOption *option = options;

		while (strcmp(option->keyword, expected[i][0]) != 0)
			option++;
		ck_assert_pstr_eq(option->val, expected[i][1]);
	}
	PQconninfoFree(options);
	pg_disconnect(&conn);
	free(target.conninfo);
}

START_TEST(a_service_file_overrides_the_defaults)
{
	char path[] = "/tmp/dtss-service-XXXXXX";
	int fd = mkstemp(path);

	begin();
	ck_assert_int_gt(dprintf(fd, "[plain]\n[own]\nconnect_timeout=41\nkeepalives_idle=42\n"
				     "target_session_attrs=primary\n"),
			 0);
	close(fd);
	ck_assert_int_eq(setenv("PGSERVICEFILE", path, 1), 0);
	snprintf(conninfo, sizeof conninfo, "%s service=plain", pg.conninfo);
	expect_options(conninfo, "3", "10", "read-write");
	ck_assert_int_eq(setenv("PGTARGETSESSIONATTRS", "any", 1), 0);
	expect_options(conninfo, "3", "10", "any");
	snprintf(conninfo, sizeof conninfo, "%s?service=own&keepalives_idle=43", pg.url);
	expect_options(conninfo, "41", "43", "primary");
	ck_assert_int_eq(setenv("PGSERVICE", "own", 1), 0);
	expect_options(pg.conninfo, "41", "42", "primary");
	unlink(path);
}
END_TEST

START_TEST(a_wrong_or_missing_password_is_one_clear_error)
{
	begin();
	create_role();
	ck_assert_int_eq(setenv("PGPASSFILE", "/nonexistent", 1), 0);
	snprintf(conninfo, sizeof conninfo, "postgresql://%s:not-the-secret@127.0.0.1:%d/dtss", schema, pg.port);
	expect_error(conninfo, schema, DTSS_E_INVALID, "rejected the password of user");
	snprintf(conninfo, sizeof conninfo, "%s user=%s", pg.conninfo, schema);
	expect_error(conninfo, schema, DTSS_E_INVALID, "requires a password");
}
END_TEST

START_TEST(the_owner_of_a_schema_logs_in_with_pgpassfile)
{
	char path[] = "/tmp/dtss-pgpass-XXXXXX", message[DTSS_STORE_PROBLEM_MAX];
	int fd = mkstemp(path);

	begin();
	create_role();
	ck_assert_int_gt(dprintf(fd, "127.0.0.1:%d:dtss:%s:secret\n", pg.port, schema), 0);
	close(fd);
	ck_assert_int_eq(setenv("PGPASSFILE", path, 1), 0);
	snprintf(conninfo, sizeof conninfo, "postgres://%s@127.0.0.1:%d/dtss", schema, pg.port);
	expect_error(conninfo, "forbidden", DTSS_E_INVALID, "the role must own schema \"forbidden\"");
	ck_assert_msg(pgkit_try_open(&k, conninfo, schema, message) == DTSS_OK, "%s", message);
	ck_assert_int_eq(pgkit_lead(&k, "a", 60000, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&k, 1), DTSS_OK);
	ck_assert_uint_eq(pgkit_load_meta(&k).next_task, 2);
	kit_close(&k);
	unlink(path);
}
END_TEST

START_TEST(a_missing_or_unsuitable_database_is_one_clear_error)
{
	struct postgres_proxy proxy;
	PGconn *db;

	begin();
	snprintf(conninfo, sizeof conninfo, "%s password=secret dbname=%s", pg.conninfo, schema);
	expect_error(conninfo, NULL, DTSS_E_NOT_FOUND, "does not exist; create it with createdb");
	db = postgres_connect(&pg);
	postgres_sql(db, "CREATE DATABASE %s ENCODING LATIN1 TEMPLATE template0", schema);
	expect_error(conninfo, NULL, DTSS_E_UNSUPPORTED, "has the encoding LATIN1");
	postgres_proxy_open(&proxy, &pg, POSTGRES_VERSION_12);
	expect_error(proxy.pg.conninfo, schema, DTSS_E_UNSUPPORTED, "version 13 or later is required");
	postgres_proxy_close(&proxy);
	ck_assert_str_eq(postgres_sql(db, "SELECT to_regnamespace('%s') IS NULL", schema), "t");
	PQfinish(db);
}
END_TEST

START_TEST(a_newer_format_or_a_foreign_schema_is_rejected_untouched)
{
	static const char objects[] = "SELECT string_agg(relname || xmin, ',') FROM pg_class WHERE relnamespace = ";
	char before[4096];
	PGconn *db;

	begin();
	db = postgres_connect(&pg);
	postgres_sql(db, "CREATE SCHEMA %s; CREATE TABLE %s.invoices ()", schema, schema);
	expect_error(pg.conninfo, schema, DTSS_E_NOT_OURS, "choose another schema");
	postgres_sql(db, "CREATE TABLE %s.dtss_format AS SELECT 99 AS version", schema);
	snprintf(before, sizeof before, "%s", postgres_sql(db, "%s '%s'::regnamespace", objects, schema));
	expect_error(pg.conninfo, schema, DTSS_E_VERSION, "has format 99");
	ck_assert_str_eq(postgres_sql(db, "%s '%s'::regnamespace", objects, schema), before);
	ck_assert_str_eq(postgres_sql(db, "SELECT version FROM %s.dtss_format", schema), "99");
	PQfinish(db);
}
END_TEST

static void *open_store(void *kit)
{
	pgkit_open(kit, &pg, schema);
	return NULL;
}

/* The frozen one's session stays open, and nothing more is read from it or sent to it. */
START_TEST(ten_start_on_an_empty_database_and_one_freezes_while_migrating)
{
	static struct store_kit kits[STARTERS];
	char message[DTSS_STORE_PROBLEM_MAX];
	const struct dtss_cluster *cluster;
	struct postgres_proxy proxy;
	pthread_t threads[STARTERS];
	PGconn *db;

	begin();
	postgres_proxy_open(&proxy, &pg, POSTGRES_FREEZE);
	db = postgres_connect(&pg);
	postgres_sql(db, "BEGIN; CREATE SCHEMA %s", schema); /* All ten queue up behind this. */
	for (int i = 1; i < STARTERS; i++)
		ck_assert_int_eq(pthread_create(&threads[i], NULL, open_store, &kits[i]), 0);
	ck_assert_int_eq(pgkit_try_open(&kits[0], proxy.pg.conninfo, schema, message), DTSS_OK);
	postgres_sql(db, "ROLLBACK");
	for (int i = 1; i < STARTERS; i++) {
		ck_assert_int_eq(pthread_join(threads[i], NULL), 0);
		ck_assert_int_eq(pgkit_member(&kits[i], NULL, NULL, 0, &cluster), DTSS_OK);
		ck_assert_mem_eq(pgkit_info(&kits[i]).identity, pgkit_info(&kits[1]).identity, DTSS_IDENTITY_LEN);
	}
	ck_assert_int_eq(pgkit_lead(&kits[1], "a", 60000, 0), DTSS_OK);
	ck_assert_int_eq(pgkit_submit(&kits[1], 1), DTSS_OK);
	ck_assert_int_eq(proxy.fault, POSTGRES_PASS); /* It did freeze. */
	ck_assert_str_eq(postgres_sql(db, "SELECT count(*) FROM %s.head, %s.dtss_format", schema, schema), "1");
	postgres_proxy_close(&proxy);
	for (int i = 0; i < STARTERS; i++)
		kit_close(&kits[i]);
	PQfinish(db);
}
END_TEST

START_TEST(a_store_that_was_dropped_is_not_created_again)
{
	PGconn *db;

	begin();
	pgkit_open(&k, &pg, schema);
	ck_assert_int_eq(pgkit_lead(&k, "a", 60000, 0), DTSS_OK);
	ck_assert_uint_eq(pgkit_load_meta(&k).seq, 0);
	db = postgres_connect(&pg);
	/* The store's thread may be locking the tables in another order, so this gives way until it has all the locks. */
	postgres_sql(db,
		     "SET lock_timeout = 50; DO $$ BEGIN LOOP BEGIN DROP SCHEMA %s CASCADE; EXIT;"
		     " EXCEPTION WHEN lock_not_available OR deadlock_detected THEN END; END LOOP; END $$",
		     schema);
	ck_assert_int_eq(pgkit_submit(&k, 1), DTSS_E_IO);
	ck_assert_int_eq(pgkit_renew(&k, DTSS_STORE_RENEW), DTSS_E_IO);
	ck_assert_ptr_nonnull(strstr(pgkit_info(&k).problem, "has been removed"));
	ck_assert_str_eq(postgres_sql(db, "SELECT to_regnamespace('%s') IS NULL", schema), "t");
	kit_close(&k);
	PQfinish(db);
}
END_TEST

Suite *suite_unit_postgres_open(void)
{
	Suite *s = suite_create("unit/postgres_open");
	TCase *tc = tcase_create("opening");

	suite_add_tcase(s, tc);
	if (!postgres_available())
		return s;
	tcase_add_test(tc, invalid_arguments_are_rejected_without_quoting_the_password);
	tcase_add_test(tc, an_unknown_parameter_is_named_unless_it_may_be_part_of_a_password);
	tcase_add_test(tc, a_service_file_overrides_the_defaults);
	tcase_add_test(tc, a_wrong_or_missing_password_is_one_clear_error);
	tcase_add_test(tc, the_owner_of_a_schema_logs_in_with_pgpassfile);
	tcase_add_test(tc, a_missing_or_unsuitable_database_is_one_clear_error);
	tcase_add_test(tc, a_newer_format_or_a_foreign_schema_is_rejected_untouched);
	tcase_add_test(tc, ten_start_on_an_empty_database_and_one_freezes_while_migrating);
	tcase_add_test(tc, a_store_that_was_dropped_is_not_created_again);
	return s;
}
