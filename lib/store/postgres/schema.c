/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/postgres/client.h"
#include "store/postgres/outbox.h"
#include "store/postgres/schema.h"

struct survey {
	int read_only;
	int has_schema;
	int has_format;
	int has_tables;
};

static int survey(struct pg_conn *conn, struct survey *ret_survey)
{
	struct pg_params params = { 0 };
	PGresult *result;
	int error;

	pg_text(&params, conn->target->schema);
	error = pg_exec(conn,
			"SELECT current_setting('transaction_read_only')::boolean, count(n.oid) > 0,"
			" bool_or(c.relname = 'dtss_format'), count(c.oid) > 0 FROM pg_catalog.pg_namespace n"
			" LEFT JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid WHERE n.nspname = $1",
			&params, &result);
	pg_params_free(&params);
	if (error < 0)
		return error;
	*ret_survey = (struct survey){ (int)pg_get_int(result, 0, 0), (int)pg_get_int(result, 0, 1),
				       (int)pg_get_int(result, 0, 2), (int)pg_get_int(result, 0, 3) };
	PQclear(result);
	return DTSS_OK;
}

/*
 * A migration is one message, and so one transaction that never waits for its client: a process that freezes holds no lock.
 * The table dtss_format is the lock. Of those that create it at the same time, all but one wait and then fail with a conflict.
 * A migration from an older format must begin with LOCK TABLE dtss_format, and fail unless the version is still the old one.
 */
static int create(struct pg_conn *conn, int has_schema)
{
	const char *const begin[] = { "SET LOCAL lock_timeout = '5s';", has_schema ? "" : "CREATE SCHEMA @;",
				      "CREATE TABLE @.dtss_format (version int NOT NULL);"
				      "INSERT INTO @.dtss_format VALUES (" PG_NUMBER(PG_FORMAT) ");",
				      NULL };
	const char *const *const parts[] = { begin,           pg_schema_tables, pg_schema_write, pg_schema_cluster,
					     pg_schema_apply, pg_schema_read,   pg_schema_views, pg_schema_import,
					     pg_outbox_schema };
	struct pg_buf sql = { 0 };
	int error;

	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		for (const char *const *statement = parts[i]; *statement != NULL; statement++) {
			pg_buf_add(&sql, *statement, strlen(*statement));
			pg_buf_add(&sql, ";\n", 2);
		}
	}
	pg_buf_add(&sql, "", 1);
	error = sql.failed ? pg_fail(conn, DTSS_E_NOMEM, "out of memory") : pg_exec(conn, (char *)sql.data, NULL, NULL);
	pg_buf_free(&sql);
	return error;
}

static int check_format(struct pg_conn *conn)
{
	struct pg_params none = { 0 };
	PGresult *result;
	uint64_t version;
	int error = pg_exec(conn, "SELECT max(version) FROM @.dtss_format", &none, &result);

	if (error < 0)
		return error;
	version = pg_get_int(result, 0, 0);
	PQclear(result);
	if (version != PG_FORMAT)
		return pg_fail(conn, version > PG_FORMAT ? DTSS_E_VERSION : DTSS_E_CORRUPT,
			       "the store in schema \"%s\" has format %llu, but this version reads format %d; %s",
			       conn->target->schema, (unsigned long long)version, PG_FORMAT,
			       version > PG_FORMAT ? "upgrade libdtss" : "restore a backup");
	error = pg_exec(conn, "SELECT identity, fork_epoch, @.durability() FROM @.head", &none, &result);
	if (error < 0)
		return error;
	if (PQntuples(result) == 1 && PQgetlength(result, 0, 0) == DTSS_IDENTITY_LEN) {
		memcpy(conn->identity, PQgetvalue(result, 0, 0), DTSS_IDENTITY_LEN);
		conn->fork_epoch = pg_get_int(result, 0, 1);
		conn->durability = (uint32_t)pg_get_int(result, 0, 2);
	} else {
		error = pg_fail(conn, DTSS_E_CORRUPT, "the table %s.head is damaged", conn->target->schema);
	}
	PQclear(result);
	return error;
}

static int check_once(struct pg_conn *conn)
{
	const char *schema = conn->target->schema;
	struct survey found;
	int error = survey(conn, &found);

	if (error < 0)
		return error;
	if (found.read_only)
		return pg_fail(conn, DTSS_E_AGAIN, "PostgreSQL database \"%s\" is read-only", PQdb(conn->db));
	if (found.has_format)
		return check_format(conn);
	if (conn->established)
		return pg_fail(conn, DTSS_E_REPLACED, "the store in schema \"%s\" has been removed", schema);
	if (found.has_tables)
		return pg_fail(conn, DTSS_E_NOT_OURS,
			       "schema \"%s\" has tables that are not those of a libdtss store; choose another schema",
			       schema);
	error = create(conn, found.has_schema);
	return error < 0 ? error : check_format(conn);
}

int pg_schema_check(struct pg_conn *conn)
{
	char reason[DTSS_STORE_PROBLEM_MAX];
	int error = check_once(conn);

	/* A conflict leaves the connection open. The loser of a race to create the schema may lose the table's, too. */
	for (int i = 0; i < 2 && error == DTSS_E_AGAIN && conn->db != NULL && conn->sqlstate[0] != '\0'; i++)
		error = check_once(conn);
	if (error != DTSS_E_AGAIN || conn->established || strcmp(conn->sqlstate, "42501") != 0)
		return error;
	memcpy(reason, conn->problem, sizeof reason);
	return pg_fail(conn, DTSS_E_INVALID, "%s; the role must own schema \"%s\" or be allowed to create it", reason,
		       conn->target->schema);
}
