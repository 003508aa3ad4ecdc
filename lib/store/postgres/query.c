/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "store/postgres/client.h"
#include "store/postgres/schema.h"
#include "store/threaded/lanes.h"

#define CALL_ATTEMPTS 4

/* ---- errors ---- */

int pg_fail(struct pg_conn *conn, int error, const char *format, ...)
{
	char text[2 * DTSS_STORE_PROBLEM_MAX];
	size_t len = 0;
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	/* One line: libpq's hints are on lines that start with a tab. */
	for (const char *p = text; *p != '\0' && len < sizeof conn->problem - 1; p++) {
		while (p[0] == '\n' && p[1] == '\t')
			p += 1 + strcspn(p + 1, "\n");
		if (p[0] == '\0' || (p[0] == '\n' && p[1] == '\0'))
			break;
		if (*p != ' ' || len == 0 || conn->problem[len - 1] != ' ')
			conn->problem[len++] = (char)(*p == '\n' ? ' ' : *p);
	}
	conn->problem[len] = '\0';
	if (error != DTSS_E_AGAIN && error != DTSS_E_NOMEM && error != DTSS_E_NOSPC)
		conn->fatal = error;
	return error;
}

static int connection_lost(struct pg_conn *conn)
{
	int error = pg_fail(conn, DTSS_E_AGAIN, "lost the connection to PostgreSQL: %s", PQerrorMessage(conn->db));

	pg_disconnect(conn);
	return error;
}

static int state_is(const struct pg_conn *conn, const char *prefix)
{
	return strncmp(conn->sqlstate, prefix, strlen(prefix)) == 0;
}

int pg_timed_out(const struct pg_conn *conn)
{
	return state_is(conn, "57014");
}

/* A lock timeout, a deadlock, or a row, schema or table that somebody else has just created. */
static int is_conflict(const struct pg_conn *conn)
{
	return state_is(conn, "55P03") || state_is(conn, "40") || state_is(conn, "23505") || state_is(conn, "42P06") ||
	       state_is(conn, "42P07") || state_is(conn, "42710");
}

static int error_of_sqlstate(const struct pg_conn *conn)
{
	if (state_is(conn, "53100")) /* disk_full */
		return DTSS_E_NOSPC;
	if (state_is(conn, "XX001") || state_is(conn, "XX002")) /* data_corrupted, index_corrupted */
		return DTSS_E_CORRUPT;
	if (state_is(conn, PG_STATE_IMPORTING))
		return DTSS_E_STATE;
	return DTSS_E_AGAIN;
}

/* Conflicts leave the connection open. After any other error, a new connection checks the server and the schema again. */
static int statement_failed(struct pg_conn *conn, const PGresult *result)
{
	const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
	const char *text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	int error;

	if (state == NULL || text == NULL)
		return connection_lost(conn);
	(void)snprintf(conn->sqlstate, sizeof conn->sqlstate, "%s", state);
	error = error_of_sqlstate(conn);
	conn->suspect |= state_is(conn, "25006");
	(void)pg_fail(conn, error, "PostgreSQL: %s", text);
	if (!is_conflict(conn) || PQtransactionStatus(conn->db) != PQTRANS_IDLE)
		pg_disconnect(conn);
	return error;
}

/* ---- one statement ---- */

/* unsent is the result of PQflush(). */
static int await_socket(struct pg_conn *conn, int unsent, int64_t silence_ms)
{
	int ready;
	struct pollfd fds[2] = { { PQsocket(conn->db), (short)(unsent > 0 ? POLLIN | POLLOUT : POLLIN), 0 },
				 { conn->stop_fd, POLLIN, 0 } };

	if (unsent < 0 || fds[0].fd < 0)
		return connection_lost(conn);
	do
		ready = poll(fds, 2, (int)silence_ms);
	while (ready < 0 && errno == EINTR);
	if (ready > 0 && fds[1].revents == 0)
		return PQconsumeInput(conn->db) ? DTSS_OK : connection_lost(conn);
	pg_disconnect(conn);
	if (fds[1].revents != 0)
		return pg_fail(conn, DTSS_E_CLOSED, "the store is closed");
	conn->suspect = 1;
	return pg_fail(conn, DTSS_E_AGAIN, "PostgreSQL did not respond within %lld ms", (long long)silence_ms);
}

int pg_await(struct pg_conn *conn, int64_t silence_ms)
{
	return await_socket(conn, PQflush(conn->db), silence_ms);
}

/* Keeps the last result, or the first error. */
static int receive(struct pg_conn *conn, int64_t silence_ms, PGresult **ret_result)
{
	ExecStatusType status = PGRES_COMMAND_OK;
	PGresult *last = NULL, *next;
	int error = DTSS_OK;

	while (status != PGRES_COPY_OUT && status != PGRES_COPY_IN) {
		while (error == DTSS_OK && PQisBusy(conn->db))
			error = pg_await(conn, silence_ms);
		if (error < 0 || (next = PQgetResult(conn->db)) == NULL)
			break;
		if (status == PGRES_FATAL_ERROR) {
			PQclear(next);
			continue;
		}
		PQclear(last);
		last = next;
		status = PQresultStatus(last);
	}
	if (error == DTSS_OK && (last == NULL || status == PGRES_FATAL_ERROR))
		error = statement_failed(conn, last);
	if (error == DTSS_OK && conn->unreplicated) /* A repetition waits for the replica again. */
		error = pg_fail(conn, DTSS_E_AGAIN, "PostgreSQL cancelled the wait for its synchronous replica");
	if (error == DTSS_OK)
		conn->problem[0] = '\0';
	if (error == DTSS_OK && ret_result != NULL)
		*ret_result = last;
	else
		PQclear(last);
	return error;
}

int pg_receive(struct pg_conn *conn, PGresult **ret_result)
{
	return receive(conn, conn->silence_ms, ret_result);
}

int pg_copy_send(struct pg_conn *conn, struct buffer *data, int last)
{
	int error = DTSS_OK, unsent;

	if (data->failed || data->len > INT32_MAX)
		return pg_fail(conn, DTSS_E_NOMEM, "out of memory");
	if (PQputCopyData(conn->db, (const char *)data->data, (int)data->len) != 1 ||
	    (last && PQputCopyEnd(conn->db, NULL) != 1))
		return connection_lost(conn);
	data->len = 0;
	while (error == DTSS_OK && (unsent = PQflush(conn->db)) != 0)
		error = await_socket(conn, unsent, conn->silence_ms);
	return error == DTSS_OK && last ? pg_receive(conn, NULL) : error;
}

static void expand(struct buffer *text, const char *sql, const char *schema)
{
	for (const char *at; (at = strchr(sql, '@')) != NULL; sql = at + 1) {
		buffer_add(text, sql, (size_t)(at - sql));
		buffer_add(text, "\"", 1);
		buffer_add(text, schema, strlen(schema));
		buffer_add(text, "\"", 1);
	}
	buffer_add(text, sql, strlen(sql) + 1);
}

int pg_exec(struct pg_conn *conn, const char *sql, struct pg_params *params, PGresult **ret_result)
{
	const char *values[PG_PARAMS_MAX];
	int lengths[PG_PARAMS_MAX], formats[PG_PARAMS_MAX], sent;
	Oid types[PG_PARAMS_MAX];
	struct buffer text = { 0 };
	const uint64_t began_ms = lanes_now_ms();
	size_t bytes = 0;
	uint64_t took_ms;
	int error;

	conn->sqlstate[0] = '\0';
	conn->unreplicated = 0;
	expand(&text, sql, conn->target->schema);
	for (int i = 0; params != NULL && i < params->count; i++) {
		struct pg_param *param = &params->list[i];

		pg_param_seal(param);
		text.failed |= param->buf.failed || param->len > INT32_MAX;
		types[i] = param->type;
		values[i] = param->data;
		lengths[i] = (int)param->len;
		formats[i] = 1;
		bytes += param->len;
	}
	if (text.failed) {
		buffer_free(&text);
		return pg_fail(conn, DTSS_E_NOMEM, "out of memory");
	}
	sql = (const char *)text.data;
	sent = params != NULL ? PQsendQueryParams(conn->db, sql, params->count, types, values, lengths, formats, 1) :
				PQsendQuery(conn->db, sql);
	buffer_free(&text);
	error = sent ? receive(conn, conn->silence_ms + (int64_t)(bytes / 1000), ret_result) : connection_lost(conn);
	took_ms = lanes_now_ms() - began_ms + 1;
	if (error == DTSS_OK && (conn->trip_ms == 0 || took_ms < conn->trip_ms))
		conn->trip_ms = took_ms;
	return error;
}

/* ---- with retries ---- */

/* A statement cannot change its own timeout. If the client stalls in this transaction, evict() ends it. */
static int exec_without_timeout(struct pg_conn *conn, const char *sql, struct pg_params *params, PGresult **ret_result)
{
	PGresult *result = NULL;
	int error = pg_exec(conn, "BEGIN; SET LOCAL statement_timeout = 0", NULL, NULL);

	if (error == DTSS_OK)
		error = pg_exec(conn, sql, params, &result);
	if (error == DTSS_OK)
		error = pg_exec(conn, "COMMIT", NULL, NULL);
	if (error == DTSS_OK) {
		*ret_result = result;
		return DTSS_OK;
	}
	PQclear(result);
	pg_disconnect(conn);
	return error;
}

int pg_call(struct pg_conn *conn, const char *sql, struct pg_params *params, PGresult **ret_result)
{
	struct pg_params none;
	struct pg_params *arguments = params != NULL ? params : &none;
	int error = DTSS_E_AGAIN, failures = 0, timed_out = 0;

	none.count = 0;
	while (error == DTSS_E_AGAIN && failures < CALL_ATTEMPTS && !(timed_out && conn->divisible)) {
		if (failures > 0 && state_is(conn, "55P03") && pg_connect(conn) == DTSS_OK)
			(void)pg_exec(conn, "SELECT @.evict()", NULL, NULL); /* The next attempt reports any error. */
		error = pg_connect(conn);
		if (error < 0)
			break;
		if (failures > 0 && params != NULL && params->resent != NULL && !params->resent->buf.failed)
			params->resent->buf.data[7] = 1;
		if (timed_out)
			error = exec_without_timeout(conn, sql, arguments, ret_result);
		else
			error = pg_exec(conn, sql, arguments, ret_result);
		timed_out |= pg_timed_out(conn);
		failures += error == DTSS_E_AGAIN;
	}
	pg_params_free(params);
	conn->repeated = failures > 0;
	/* These errors promise that nothing was written, but an earlier attempt may have been. */
	return (error == DTSS_E_NOSPC || error == DTSS_E_NOMEM) && failures > 0 ? DTSS_E_AGAIN : error;
}
