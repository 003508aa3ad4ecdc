/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/sql_table.h"

#ifdef WITH_POSTGRES

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <libpq-fe.h>

#define QUERY_TIMEOUT_S 30
#define POLL_MS 50 /* A query is abandoned this soon after the epoch has changed. */
#define NUMBER_CAP 24

#define STATEMENT_CAP 1024

enum {
	COLUMN_ID,
	COLUMN_TASK,
	COLUMN_PAYLOAD,
	COLUMN_NEXT_XID,
	COLUMN_NEXT_ID,
	COLUMN_QUEUE,
	COLUMN_ERROR,
	COLUMN_AGE,
	COLUMN_REF
};

void sql_table_disconnect(struct sql_table *table)
{
	PQclear(table->rows);
	PQfinish(table->conn);
	table->rows = NULL;
	table->conn = NULL;
}

/* The next call connects again, which may find another server. */
static int fail(struct sql_table *table, const char *message)
{
	problem_set(&table->problem, DTSS_E_AGAIN, "%.*s", (int)strcspn(message, "\n"), message);
	PQfinish(table->conn);
	table->conn = NULL;
	return DTSS_E_AGAIN;
}

static void ignore_notice(void *ctx, const char *message)
{
	(void)ctx;
	(void)message;
}

/* The connection string overrides the keywords before dbname. */
static int table_connect(struct sql_table *table)
{
	static const char *const keywords[] = { "connect_timeout", "target_session_attrs", "fallback_application_name",
						"dbname",          "client_encoding",      NULL };
	const char *const values[] = { "5", "read-write", "dtss outbox", table->conninfo, "UTF8", NULL };

	table->conn = PQconnectdbParams(keywords, values, 1);
	if (PQstatus(table->conn) != CONNECTION_OK || PQsetnonblocking(table->conn, 1) != 0)
		return fail(table, PQerrorMessage(table->conn));
	PQsetNoticeProcessor(table->conn, ignore_notice, NULL);
	return 0;
}

static int await_result(struct sql_table *table, uint64_t until_ns)
{
	for (;;) {
		struct pollfd fd = { .fd = PQsocket(table->conn), .events = POLLIN };
		int unsent = PQflush(table->conn);

		if (unsent < 0 || !PQconsumeInput(table->conn))
			return fail(table, PQerrorMessage(table->conn));
		if (!unsent && !PQisBusy(table->conn))
			return 0;
		if (!table->leader.leads(table->leader.ctx, table->epoch))
			return fail(table, "this scheduler no longer leads");
		if (dtss_now().mono_ns >= until_ns)
			return fail(table, "the database did not respond in time");
		fd.events = unsent ? POLLIN | POLLOUT : POLLIN;
		(void)poll(&fd, 1, POLL_MS);
	}
}

/* Each @ in the statement stands for the schema. */
static int send_call(struct sql_table *table, const char *call, const char *const *values, int count)
{
	char *schema = PQescapeIdentifier(table->conn, table->schema, strlen(table->schema)), sql[STATEMENT_CAP];
	size_t len = 0;

	if (!schema)
		return fail(table, PQerrorMessage(table->conn));
	for (const char *at = call; *at && len < sizeof sql;) {
		const int part = (int)strcspn(at, "@"), has_schema = at[part] == '@';

		len += (size_t)snprintf(sql + len, sizeof sql - len, "%.*s%s", part, at, has_schema ? schema : "");
		at += part + has_schema;
	}
	PQfreemem(schema);
	if (len >= sizeof sql)
		return fail(table, "the schema's name is too long");
	if (!PQsendQueryParams(table->conn, sql, count, NULL, values, NULL, NULL, 1))
		return fail(table, PQerrorMessage(table->conn));
	return 0;
}

/* Runs a query whose first parameter is the epoch. One unnamed statement needs no session state. NULL: it failed. */
static PGresult *table_call(struct sql_table *table, const char *call, const char **values, int count)
{
	uint64_t until_ns = dtss_now().mono_ns + QUERY_TIMEOUT_S * UINT64_C(1000000000);
	PGresult *result = NULL, *next;
	char epoch[NUMBER_CAP];
	int rc = table->conn ? 0 : table_connect(table);

	(void)snprintf(epoch, sizeof epoch, "%" PRIu64, table->epoch);
	values[0] = epoch;
	if (rc == 0)
		rc = send_call(table, call, values, count);
	values[0] = NULL;
	while (rc == 0 && (rc = await_result(table, until_ns)) == 0 && (next = PQgetResult(table->conn))) {
		PQclear(result);
		result = next;
		if (PQresultStatus(result) != PGRES_TUPLES_OK)
			rc = fail(table, PQresultErrorMessage(result));
	}
	if (rc == 0)
		return result;
	PQclear(result);
	return NULL;
}

static uint64_t number_at(const PGresult *result, int row, int column)
{
	const unsigned char *bytes = (const unsigned char *)PQgetvalue(result, row, column);
	uint64_t number = 0;

	for (int i = 0; i < PQgetlength(result, row, column); i++)
		number = number << 8 | bytes[i];
	return number;
}

int sql_table_read(struct sql_table *table, struct sql_position from, const char *full_queues, const char *blocked_rows,
		   struct sql_page *ret_page)
{
	/*
	 * The limit keeps the join from scanning the table. The blocked rows are a setting and not an argument, so that the statement
	 * works with every revision of the schema. The CASE makes the call wait for the setting.
	 */
	static const char sql[] =
		"SELECT page.*, found.* FROM set_config('dtss.blocked_rows', $5, true) AS setting CROSS JOIN "
		"@.outbox_read(CASE WHEN setting IS NOT NULL THEN $1::bigint END, $2, $3, $4) AS page LEFT JOIN LATERAL ("
		"SELECT queue, error, greatest(0, extract(epoch FROM clock_timestamp() - submitted_at) * 1000)::bigint, "
		"replace(ref::text, '-', '') FROM @.outbox WHERE id = row_id LIMIT 1) AS found ON true ORDER BY row_id";
	char xid[NUMBER_CAP], id[NUMBER_CAP];
	const char *values[] = { NULL, xid, id, full_queues, blocked_rows };
	PGresult *rows;

	(void)snprintf(xid, sizeof xid, "%" PRIu64, from.xid);
	(void)snprintf(id, sizeof id, "%" PRIu64, from.id);
	PQclear(table->rows);
	table->rows = rows = table_call(table, sql, values, 5);
	if (!rows)
		return DTSS_E_AGAIN;
	ret_page->next.xid = number_at(rows, 0, COLUMN_NEXT_XID);
	ret_page->next.id = number_at(rows, 0, COLUMN_NEXT_ID);
	ret_page->count = 0;
	for (int i = 1; i < PQntuples(rows) && i <= SQL_PAGE_ROWS; i++)
		ret_page->rows[ret_page->count++] = (struct sql_row){
			.id = number_at(rows, i, COLUMN_ID),
			.task = PQgetvalue(rows, i, COLUMN_TASK),
			.task_len = (size_t)PQgetlength(rows, i, COLUMN_TASK),
			.payload = PQgetisnull(rows, i, COLUMN_PAYLOAD) ? NULL : PQgetvalue(rows, i, COLUMN_PAYLOAD),
			.payload_len = (size_t)PQgetlength(rows, i, COLUMN_PAYLOAD),
			.queue = PQgetvalue(rows, i, COLUMN_QUEUE),
			.ref = PQgetvalue(rows, i, COLUMN_REF),
			.verdict = PQgetisnull(rows, i, COLUMN_ERROR) ? NULL : PQgetvalue(rows, i, COLUMN_ERROR),
			.age_ms = number_at(rows, i, COLUMN_AGE),
		};
	return 0;
}

static int table_update(struct sql_table *table, const char *sql, const char *json)
{
	const char *values[] = { NULL, json };
	PGresult *result = table_call(table, sql, values, 2);
	int rc = result ? 0 : DTSS_E_AGAIN;

	PQclear(result);
	return rc;
}

/*
 * This is not a function of the schema, so that it works before the schema has been upgraded. The lock on the head orders it before
 * the next leader's first read.
 */
int sql_table_condemn(struct sql_table *table, const char *json)
{
	static const char sql[] =
		"WITH condemned AS (UPDATE @.outbox SET error = $2::jsonb ->> id::text "
		"WHERE id = ANY (ARRAY(SELECT jsonb_object_keys($2::jsonb)::bigint)) AND processed_at IS NULL "
		"AND EXISTS (SELECT FROM @.head WHERE epoch = $1::bigint FOR SHARE)) SELECT @.outbox_fence($1::bigint)";

	return table_update(table, sql, json);
}

int sql_table_reject(struct sql_table *table, const char *json)
{
	return table_update(table, "SELECT * FROM @.outbox_reject($1, $2)", json);
}

int sql_table_mark_sent(struct sql_table *table, const char *json)
{
	return table_update(table, "SELECT * FROM @.outbox_mark_sent($1, $2)", json);
}

int sql_table_has_submit(struct sql_table *table, uint64_t row, const char *queue, const char *key)
{
	static const char sql[] = "SELECT FROM @.outbox WHERE $1::bigint > 0 AND processed_at IS NULL AND id < $2 "
				  "AND queue = $3 AND task ->> 'key' = $4 LIMIT 1";
	char id[NUMBER_CAP];
	const char *values[] = { NULL, id, queue, key };
	PGresult *result;
	int rc;

	(void)snprintf(id, sizeof id, "%" PRIu64, row);
	result = table_call(table, sql, values, 4);
	rc = result ? PQntuples(result) : DTSS_E_AGAIN;
	PQclear(result);
	return rc;
}

int sql_table_find(struct sql_table *table, struct sql_lookup *row)
{
	const char *values[] = { NULL, row->ref };
	PGresult *result = table_call(
		table, "SELECT * FROM @.submission_states WHERE $1::bigint > 0 AND ref = $2::uuid", values, 2);
	int found;

	if (!result)
		return DTSS_E_AGAIN;
	found = PQntuples(result) > 0;
	row->is_pending = found && PQgetisnull(result, 0, PQfnumber(result, "processed_at"));
	row->task_id = found ? number_at(result, 0, PQfnumber(result, "task_id")) : 0;
	(void)snprintf(row->error, sizeof row->error, "%s",
		       found && !row->is_pending ? PQgetvalue(result, 0, PQfnumber(result, "error")) : "");
	PQclear(result);
	return 0;
}

int sql_table_prune(struct sql_table *table)
{
	const char *values[] = { NULL };
	PGresult *result = table_call(table, "SELECT * FROM @.outbox_prune($1)", values, 1);
	int deleted = result ? (int)number_at(result, 0, 0) : DTSS_E_AGAIN;

	PQclear(result);
	return deleted;
}

#endif
