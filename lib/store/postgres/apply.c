/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "store/postgres/changes.h"

/*
 * Brings the tables up to date with the log. Many batches share one transaction, so a task that is submitted and finishes
 * within a moment is written once, to the history. Any process may do this at any time: apply() only accepts the batches
 * that follow the checkpoint.
 */

#define BULK_BYTES 262144 /* A smaller step does not repay the additional round trips of bulk.c. */
#define FAR_MS 10         /* From this round trip on, a step needs that size for each of its milliseconds. */
#define PROBES_MAX 5

static const char apply_sql[] =
	"SELECT @.apply($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18,"
	" $19, $20, $21, $22, $23, $24, $25, $26, $27)";

int pg_batches_read(struct pg_conn *conn, int events, const uint64_t *after, size_t bytes, struct pg_batches *ret)
{
	struct pg_params params = { 0 };
	PGresult *result;
	int error, rows;

	*ret = (struct pg_batches){ 0 };
	(void)pg_int(&params, (uint64_t)events);
	if (after != NULL)
		(void)pg_int(&params, *after < INT64_MAX ? *after : INT64_MAX);
	else
		pg_null(&params, PG_INT8);
	(void)pg_int(&params, bytes);
	error = pg_call(conn, "SELECT * FROM @.read_log($1, $2, $3)", &params, &result);
	if (error < 0)
		return error;
	ret->result = result;
	rows = PQntuples(ret->result);
	ret->newest = pg_get_int(ret->result, 0, 1);
	ret->applied = pg_get_int(ret->result, 0, 2);
	ret->fork_epoch = pg_get_int(ret->result, 0, 3);
	ret->sweeping = (int)pg_get_int(ret->result, 0, 4);
	ret->list = calloc((size_t)rows, sizeof(struct dtss_batch *));
	error = ret->list != NULL ? DTSS_OK : DTSS_E_NOMEM;
	for (int row = 1; row < rows && error == DTSS_OK; row++) {
		size_t len = (size_t)PQgetlength(ret->result, row, 0);
		struct dtss_batch *batch;

		error = dtss_batch_decode(PQgetvalue(ret->result, row, 0), len, dtss_mem_libc(), &batch);
		if (error == DTSS_OK)
			ret->list[ret->count++] = batch;
		ret->bytes += len;
	}
	if (error < 0)
		(void)pg_fail(conn, error, "cannot read the store's log: %s", dtss_strerror(error));
	return error;
}

void pg_batches_free(struct pg_batches *batches)
{
	while (batches->count > 0)
		dtss_batch_free(batches->list[--batches->count], dtss_mem_libc());
	free(batches->list);
	PQclear(batches->result);
	*batches = (struct pg_batches){ 0 };
}

static void add_events(struct pg_params *params, struct dtss_batch *const *batches, size_t count)
{
	struct pg_param *seqs = pg_array(params, PG_INT8), *events = pg_array(params, PG_BYTEA);

	for (size_t i = 0; i < count; i++) {
		pg_array_int(seqs, batches[i]->last_seq);
		(void)pg_array_events(events, batches[i]);
	}
}

static uint64_t end_of(const struct pg_batches *batches)
{
	return batches->count > 0 ? batches->list[batches->count - 1]->last_seq : batches->applied;
}

/* Builds the parameters of apply(). With a connection, it first copies as much as it can in a new transaction. */
static int prepare(struct pg_params *params, const struct pg_batches *batches, struct pg_conn *bulk)
{
	struct changes changes;
	int error;

	(void)pg_int(params, batches->applied);
	(void)pg_int(params, end_of(batches));
	(void)pg_int(params, batches->count > 0 ? batches->list[batches->count - 1]->hash : 0);
	error = pg_changes_merge(&changes, params, batches);
	if (error == DTSS_OK && bulk != NULL)
		error = pg_bulk_begin(bulk, &changes, batches);
	if (error == DTSS_OK)
		error = pg_changes_add(&changes, params);
	add_events(params, batches->list, bulk != NULL ? 0 : batches->count);
	free(changes.list);
	return error;
}

/* Returns the result of apply(), or NULL after any error. */
static PGresult *apply_in_bulk(struct pg_conn *conn, const struct pg_batches *batches)
{
	struct pg_params params = { 0 };
	PGresult *result = NULL;
	int error = prepare(&params, batches, conn);

	if (error == DTSS_OK)
		error = pg_exec(conn, apply_sql, &params, &result);
	pg_params_free(&params);
	if (error == DTSS_OK && pg_exec(conn, PQgetisnull(result, 0, 0) ? "ROLLBACK" : "COMMIT", NULL, NULL) == DTSS_OK)
		return result;
	PQclear(result);
	pg_disconnect(conn);
	return NULL;
}

static int apply_in_one_statement(struct pg_conn *conn, const struct pg_batches *batches, PGresult **ret_result)
{
	struct pg_params params = { 0 };
	int error = prepare(&params, batches, NULL);

	if (error == DTSS_OK)
		return pg_call(conn, apply_sql, &params, ret_result);
	pg_params_free(&params);
	return pg_fail(conn, error, "cannot apply the store's log: %s", dtss_strerror(error));
}

/* On a new connection to a busy server, all statements may have been slow. Empty ones show whether the server is far. */
static int repays_bulk(struct pg_conn *conn, size_t bytes)
{
	if (bytes < BULK_BYTES)
		return 0;
	for (; conn->trip_ms >= FAR_MS && conn->probes < PROBES_MAX; conn->probes++)
		if (pg_exec(conn, "SELECT", NULL, NULL) < 0)
			return 0;
	return conn->trip_ms < FAR_MS || bytes >= BULK_BYTES * conn->trip_ms;
}

/* The bulk transaction is tried only once. The single statement then waits for locks, retries and reports errors. */
static int apply(struct pg_conn *conn, const struct pg_batches *batches, struct pg_applied *applied)
{
	PGresult *result = repays_bulk(conn, batches->bytes) ? apply_in_bulk(conn, batches) : NULL;
	int error = result == NULL ? apply_in_one_statement(conn, batches, &result) : DTSS_OK;

	if (error < 0)
		return error;
	if (!PQgetisnull(result, 0, 0)) { /* Otherwise another process was faster. */
		applied->seq = end_of(batches);
		applied->sweeping = (int)pg_get_int(result, 0, 0);
	}
	PQclear(result);
	return DTSS_OK;
}

static int try_step(struct pg_conn *conn, int prunes, struct pg_applied *ret_applied)
{
	struct pg_batches batches;
	int error;

	conn->divisible = conn->step_bytes > 1;
	error = pg_batches_read(conn, 0, NULL, conn->step_bytes, &batches);
	*ret_applied = (struct pg_applied){ batches.applied, batches.newest, batches.bytes, batches.sweeping };
	if (error == DTSS_OK && batches.newest != batches.applied &&
	    (batches.count == 0 || batches.list[0]->first_seq != batches.applied + 1))
		error = pg_fail(conn, DTSS_E_CORRUPT,
				"the store is corrupt: its log lacks the changes that follow event %llu",
				(unsigned long long)batches.applied);
	if (error == DTSS_OK && (batches.count > 0 || batches.sweeping || prunes)) {
		conn->divisible = batches.count > 1;
		error = apply(conn, &batches, ret_applied);
	}
	pg_batches_free(&batches);
	return error;
}

/* A step that exceeds the server's statement_timeout shrinks to a quarter. Each full step that fits grows by an eighth. */
int pg_apply_step(struct pg_conn *conn, int prunes, struct pg_applied *ret_applied)
{
	size_t *step = &conn->step_bytes;
	int error;

	if (*step == 0 || *step > PG_APPLY_BYTES)
		*step = PG_APPLY_BYTES;
	while ((error = try_step(conn, prunes, ret_applied)) == DTSS_E_AGAIN && conn->divisible && pg_timed_out(conn))
		*step = (ret_applied->bytes > 0 && ret_applied->bytes < *step ? ret_applied->bytes : *step) / 4 + 1;
	conn->divisible = 0;
	if (error == DTSS_OK && ret_applied->bytes >= *step)
		*step += *step / 8 + 1;
	return error;
}

int pg_apply_all(struct pg_conn *conn)
{
	struct pg_applied applied;
	int error = pg_apply_step(conn, 0, &applied);
	uint64_t goal = applied.newest;

	while (error == DTSS_OK && applied.seq < goal && applied.seq < applied.newest)
		error = pg_apply_step(conn, 0, &applied);
	return error;
}
