/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "store/postgres/client.h"
#include "store/postgres/outbox.h"
#include "store/postgres/schema_fields.h"

#define REVISION "substring(obj_description('@.dtss_format'::regclass, 'pg_class') FROM '^revision ([0-9]{1,9})$')::int"
#define OUTDATED "(coalesce(" REVISION ", 0) < " PG_REVISION_SQL ")"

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

/* Sends a list of lists of statements, between two texts, as one message. */
static int run_script(struct pg_conn *conn, const char *before, const char *const *const *parts, const char *after,
		      PGresult **ret_result)
{
	struct buffer sql = { 0 };
	int error;

	buffer_add(&sql, before, strlen(before));
	for (; *parts != NULL; parts++) {
		for (const char *const *statement = *parts; *statement != NULL; statement++) {
			buffer_add(&sql, *statement, strlen(*statement));
			buffer_add(&sql, ";\n", 2);
		}
	}
	buffer_add(&sql, after, strlen(after) + 1);
	error = sql.failed ? pg_fail(conn, DTSS_E_NOMEM, "out of memory") :
			     pg_exec(conn, (char *)sql.data, NULL, ret_result);
	buffer_free(&sql);
	return error;
}

/*
 * A migration is one message, and so one transaction that never waits for its client: a process that freezes holds no lock.
 * The table dtss_format is the lock. Of those that create it at the same time, all but one wait and then fail with a conflict.
 */
static int create(struct pg_conn *conn, int has_schema)
{
	const char *const begin[] = { has_schema ? "" : "CREATE SCHEMA @",
				      "CREATE TABLE @.dtss_format (version int NOT NULL)",
				      "INSERT INTO @.dtss_format VALUES (" PG_NUMBER(PG_FORMAT) ")", NULL };
	const char *const *const parts[] = { begin,
					     pg_schema_lineage,
					     pg_schema_tables,
					     pg_schema_write,
					     pg_schema_cluster,
					     pg_schema_apply,
					     pg_schema_read,
					     pg_schema_views,
					     pg_schema_import,
					     pg_outbox_shape,
					     pg_outbox_schema,
					     pg_outbox_rows,
					     pg_outbox_messages,
					     pg_schema_revision,
					     NULL };

	return run_script(conn, "SET LOCAL lock_timeout = '5s';", parts, "", NULL);
}

/*
 * Schedulers of every release work with every revision of a format, so a failed upgrade is only a warning. The upgrade blocks
 * the cluster while it waits for a lock, which pg_dump may hold for hours, and so it gives up quickly. The first statement checks
 * that the role is the owner, and locks dtss_format.
 */
int pg_schema_upgrade(struct pg_conn *conn)
{
	static const char before[] =
		"SET LOCAL lock_timeout = '250ms'; SET LOCAL statement_timeout = 0; SET LOCAL synchronous_commit = local;"
		"DO $upgrade$ BEGIN\n"
		"  IF NOT " OUTDATED " THEN RETURN; END IF;\n"
		"  ALTER TABLE @.dtss_format REPLICA IDENTITY FULL;\n"
		"  IF NOT " OUTDATED " THEN RETURN; END IF;\n"
		"  EXECUTE $script$";
	static const char after[] = "$script$;\n"
				    "EXCEPTION WHEN OTHERS THEN PERFORM set_config('dtss.problem', SQLERRM, true);\n"
				    "END $upgrade$; SELECT current_setting('dtss.problem', true) WHERE " OUTDATED;
	const char *const *const parts[] = {
		pg_schema_lineage, pg_schema_write, pg_schema_cluster,  pg_schema_apply,    pg_schema_read,
		pg_outbox_shape,   pg_outbox_rows,  pg_outbox_messages, pg_schema_revision, NULL
	};
	PGresult *result = NULL;
	int error = run_script(conn, before, parts, after, &result);

	if (error == DTSS_OK && PQntuples(result) > 0)
		(void)snprintf(conn->warning, sizeof conn->warning,
			       "cannot upgrade schema \"%s\" yet: %.80s; see UPGRADING in dtss_postgres(7)",
			       conn->target->schema, PQgetvalue(result, 0, 0));
	else if (error == DTSS_OK)
		conn->warning[0] = '\0';
	PQclear(result);
	return error;
}

static int check_format(struct pg_conn *conn)
{
	struct pg_params none = { 0 };
	PGresult *result;
	uint64_t version;
	int outdated, error = pg_exec(conn, "SELECT max(version), " OUTDATED " FROM @.dtss_format", &none, &result);

	if (error < 0)
		return error;
	version = pg_get_int(result, 0, 0);
	outdated = (int)pg_get_int(result, 0, 1);
	PQclear(result);
	if (version != PG_FORMAT)
		return pg_fail(conn, version > PG_FORMAT ? DTSS_E_VERSION : DTSS_E_CORRUPT,
			       "the store in schema \"%s\" has format %llu, but this version reads format %d; %s",
			       conn->target->schema, (unsigned long long)version, PG_FORMAT,
			       version > PG_FORMAT ? "upgrade libdtss" : "restore a backup");
	error = outdated && !conn->established ? pg_schema_upgrade(conn) : DTSS_OK;
	if (error == DTSS_OK)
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
