/* SPDX-License-Identifier: MIT */
#include "dtss/store/copy.h"

#ifdef WITH_POSTGRES

#include <libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The tables of dtss.submit() are outside the store interface, so a source gets a connection of its own for them. */

#define SCHEMA_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_"
#define SCHEMA_LEN_MAX 63
#define CONNECT_TIMEOUT_S "10"
#define QUERY_TIMEOUT "60s"
#define LOCK_TIMEOUT "3s"
#define REFUSED_STATE "DT001" /* the SQLSTATE that makes a scheduler give up; see lib/store/postgres/schema.h */
#define UNDEFINED_TABLE "42P01"
#define LOCK_NOT_AVAILABLE "55P03"

/* The name omits the conninfo, which may contain a password. */
static int set_name(struct copy_store *s, const char *role)
{
	size_t len = strlen(s->schema);

	if (len == 0 || len > SCHEMA_LEN_MAX || strspn(s->schema, SCHEMA_CHARACTERS) != len) {
		say("invalid --store-schema \"%.80s\": expected 1 to %d lowercase letters, digits or underscores",
		    s->schema, SCHEMA_LEN_MAX);
		return -1;
	}
	(void)snprintf(s->name, sizeof s->name, "PostgreSQL %s (schema %s)", role, s->schema);
	return 0;
}

static int open_store(struct copy_store *s)
{
	struct dtss_postgres_config config = { .size = sizeof config, .conninfo = s->address, .schema = s->schema };
	char message[COPY_MESSAGE_MAX];

	if (dtss_postgres_open(&s->store, &config, message, sizeof message) == 0)
		return 0;
	say("%s", message);
	return -1;
}

/* Returns the number of rows, or -1 after printing an error. */
static long long count_rows(const struct copy_store *s, const char *table)
{
	const char *code, *message;
	long long count = -1;
	PGresult *result;
	char sql[320];

	(void)snprintf(sql, sizeof sql,
		       "SET LOCAL statement_timeout = '" QUERY_TIMEOUT "'; SELECT count(*) FROM \"%s\".%s", s->schema,
		       table);
	result = PQexec(s->state, sql);
	code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
	message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	if (PQresultStatus(result) == PGRES_TUPLES_OK)
		count = strtoll(PQgetvalue(result, 0, 0), NULL, 10);
	else if (code && strcmp(code, UNDEFINED_TABLE) == 0)
		say("%s: the database has no store in this schema; check the database name and --store-schema",
		    s->name);
	else
		say("%s: cannot read the store: %s", s->name, message ? message : "the connection was lost");
	PQclear(result);
	return count;
}

static int check_submissions(struct copy_store *source)
{
	long long count = count_rows(source, "outbox WHERE processed_at IS NULL");

	if (count > 0)
		say("%s: the outbox of dtss.submit() still has waiting rows (%lld); stop the applications, and run a "
		    "scheduler until no row is waiting",
		    source->name, count);
	return count == 0 ? 0 : -1;
}

/* The lock waits for open transactions that have submitted. If a row is waiting, the copy fails and the outbox stays open. */
static int stop_submissions(struct copy_store *source, uint64_t epoch)
{
	const char *schema = source->schema, *code, *message;
	PGresult *result;
	char sql[640];
	int stopped;

	(void)snprintf(sql, sizeof sql,
		       "SET LOCAL lock_timeout = '" LOCK_TIMEOUT "'; SET LOCAL synchronous_commit = on; "
		       "LOCK \"%s\".outbox IN SHARE MODE; SELECT setval('\"%s\".outbox_min_epoch', %llu) "
		       "WHERE NOT EXISTS (SELECT FROM \"%s\".outbox WHERE processed_at IS NULL)",
		       schema, schema, (unsigned long long)epoch + 1, schema);
	result = PQexec(source->state, sql);
	code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
	message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	stopped = PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1;
	if (code && strcmp(code, LOCK_NOT_AVAILABLE) == 0)
		say("%s: a transaction that has called dtss.submit() is still open; stop the applications first",
		    source->name);
	else if (PQresultStatus(result) != PGRES_TUPLES_OK)
		say("%s: cannot block calls of the SQL function dtss.submit() for the copy: %s", source->name,
		    message ? message : "the connection was lost");
	else if (!stopped && check_submissions(source) == 0)
		say("%s: dtss.submit() was called during the copy; stop the applications first", source->name);
	PQclear(result);
	return stopped ? 0 : -1;
}

static void print_omissions(struct copy_store *source)
{
	long long rows = count_rows(source, "outbox"), permissions = count_rows(source, "submit_queues");

	if (rows > 0 || permissions > 0)
		say("warning: tasks submitted with the SQL function dtss.submit() were copied, but the view "
		    "\"submissions\" (rows: %lld) and the permissions from allow_submit() (rows: %lld) were "
		    "not; applications must now submit to the new store",
		    rows, permissions);
}

static int change_schema(const struct copy_store *s, const char *sql)
{
	PGresult *result = PQexec(s->state, sql);
	const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	const int has_failed = PQresultStatus(result) != PGRES_COMMAND_OK;

	if (has_failed)
		say("%s: cannot change the store: %s", s->name, message ? message : "the connection was lost");
	PQclear(result);
	return has_failed ? -1 : 0;
}

/* Every new leader raises the epoch, so the trigger stops schedulers of any release. */
static int mark_moved(struct copy_store *source)
{
	const char *schema = source->schema;
	char sql[1024];

	(void)snprintf(sql, sizeof sql,
		       "SET LOCAL statement_timeout = '" QUERY_TIMEOUT "'; SET LOCAL synchronous_commit = on; "
		       "CREATE FUNCTION \"%s\".refuse_moved() RETURNS trigger LANGUAGE plpgsql AS $fn$ BEGIN "
		       "RAISE 'the store was moved with dtss store copy; use the copy, or run dtss store reopen "
		       "--store-schema %s with its address' USING ERRCODE = '" REFUSED_STATE "'; END $fn$; "
		       "CREATE TRIGGER moved BEFORE UPDATE OF epoch ON \"%s\".head "
		       "FOR EACH ROW EXECUTE FUNCTION \"%s\".refuse_moved()",
		       schema, schema, schema, schema);
	return change_schema(source, sql);
}

static int check_not_moved(const struct copy_store *source)
{
	char moved[160];
	long long count;

	(void)snprintf(moved, sizeof moved, "head WHERE to_regproc('\"%s\".refuse_moved') IS NOT NULL", source->schema);
	count = count_rows(source, moved);
	if (count > 0)
		return copy_refuse_moved(source);
	return count == 0 ? 0 : -1;
}

static int check_source(const struct copy_store *source)
{
	char restored[128];
	long long count = count_rows(source, "head WHERE importing");

	if (count > 0)
		say("%s: the store is an unfinished copy", source->name);
	if (count != 0 || check_not_moved(source) != 0)
		return -1;
	/* The first leader after such a change skips the task IDs that may have been lost. A copy would reuse them. */
	(void)snprintf(restored, sizeof restored, "head WHERE lineage <> \"%s\".lineage()", source->schema);
	count = count_rows(source, restored);
	if (count > 0)
		say("%s: the database was restored from a backup or promoted from a standby; start and stop "
		    "a scheduler on it once, and then copy it",
		    source->name);
	return count == 0 ? 0 : -1;
}

/* Returns 1 if it has connected. */
static int connect_source(struct copy_store *source)
{
	const char *const keys[] = { "connect_timeout", "dbname", NULL };
	const char *const values[] = { CONNECT_TIMEOUT_S, source->address, NULL };

	source->state = PQconnectdbParams(keys, values, 1);
	return PQstatus(source->state) == CONNECTION_OK;
}

/* Opening a store would create it, so the source is looked for first. The store words any connection error. */
static int open_source(struct copy_store *source)
{
	if (set_name(source, "source") != 0 || (connect_source(source) && check_source(source) != 0))
		return -1;
	return open_store(source);
}

/* Safe to delete: only the trigger of mark_moved() depends on the function. */
static int reopen(struct copy_store *s)
{
	char sql[320];

	if (set_name(s, "store") != 0)
		return -1;
	if (!connect_source(s)) { /* The message of libpq may quote a password. */
		say("%s: cannot connect; check the address, the password and that the server is running", s->name);
		return -1;
	}
	if (count_rows(s, "head") < 0)
		return -1;
	(void)snprintf(sql, sizeof sql,
		       "SET LOCAL statement_timeout = '" QUERY_TIMEOUT "'; SET LOCAL client_min_messages = warning; "
		       "DROP FUNCTION IF EXISTS \"%s\".refuse_moved() CASCADE",
		       s->schema);
	return change_schema(s, sql);
}

static int open_target(struct copy_store *target)
{
	return set_name(target, "target") != 0 ? -1 : open_store(target);
}

static void clean_up(struct copy_store *s)
{
	PQfinish(s->state);
}

const struct copy_backend copy_postgres = {
	.open_source = open_source,
	.open_target = open_target,
	.check_submissions = check_submissions,
	.stop_submissions = stop_submissions,
	.mark_moved = mark_moved,
	.reopen = reopen,
	.print_omissions = print_omissions,
	.clean_up = clean_up,
	.not_empty_hint = "a scheduler or a copy has used it; choose another --store-schema or drop the schema"
};

#else

const struct copy_backend copy_postgres = { .package = "libpq-dev" };

#endif
