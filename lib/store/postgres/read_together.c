/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/contract.h"
#include "store/postgres/postgres.h"

/* Queued reads of output share one statement. So do those of the newest record in a range, by which a run is found. */

#define TOGETHER_MAX 1024
#define TOGETHER_BYTES_MAX 8388608 /* that the reads may ask for; the last one can exceed it */
#define RUN_RECORD_BYTES 32768     /* a generous guess */

static const char output_sql[] =
	"SELECT @.read_output(f, s, o, l) FROM unnest($1, $2, $3, $4) WITH ORDINALITY u (f, s, o, l, n) ORDER BY n";
static const char newest_sql[] =
	"SELECT (SELECT record FROM @.named WHERE kind = 10 AND name >= f AND name < t ORDER BY name DESC LIMIT 1)"
	" FROM unnest((SELECT $1), (SELECT $2)) WITH ORDINALITY u (f, t, n) ORDER BY n";

int pg_reads_together(const struct lane_op *o)
{
	return o->op.type == DTSS_STORE_LOG_READ ||
	       (o->op.type == DTSS_STORE_SCAN && o->op.u.scan.limit == 1 && o->op.u.scan.order == DTSS_ORDER_NEWEST);
}

/* Adds an element to each array of the statement, and returns the bytes to expect at most. */
static size_t add_arguments(struct pg_param *arrays, const struct dtss_store_op *op)
{
	const struct dtss_log_chunk *chunk = &op->u.log;
	size_t len;

	if (op->type == DTSS_STORE_SCAN) {
		pg_array_bytes(&arrays[0], op->u.scan.from, strlen(op->u.scan.from));
		pg_array_bytes(&arrays[1], op->u.scan.to, strlen(op->u.scan.to));
		return RUN_RECORD_BYTES;
	}
	len = chunk->len < contract_chunk_max(chunk) ? chunk->len : contract_chunk_max(chunk);
	pg_array_int(&arrays[0], chunk->fence);
	pg_array_int(&arrays[1], chunk->stream);
	pg_array_int(&arrays[2], chunk->offset < INT32_MAX / 2 ? chunk->offset : INT32_MAX / 2);
	pg_array_int(&arrays[3], len);
	return len;
}

static int may_join(const struct lane_op *first, struct lane_op *o, uint64_t writes_seen)
{
	return o->op.type == first->op.type && pg_reads_together(o) && !pg_op_of(o)->is_read &&
	       o->writes_before <= writes_seen;
}

/*
 * Only this lane takes operations from its queue, so those that it has chosen stay there during the call. It chooses them
 * before it applies the log, because a later read may have to see a later commit, also one of another scheduler.
 */
int pg_read_together(struct pg_lane *lane, struct lane_op *first)
{
	const int scans = first->op.type == DTSS_STORE_SCAN;
	const int array_count = scans ? 2 : 4;
	struct lane_op *ops[TOGETHER_MAX] = { first };
	struct pg_params params = { 0 };
	size_t count = 1, bytes;
	PGresult *result = NULL;
	int error;

	while (params.count < array_count)
		(void)pg_array(&params, scans ? PG_BYTEA : PG_INT8);
	bytes = add_arguments(params.list, &first->op);
	(void)pthread_mutex_lock(&lane->store->base.lock);
	for (struct lane_op *o = lane->base.queue.first;
	     o != NULL && count < TOGETHER_MAX && bytes < TOGETHER_BYTES_MAX; o = o->next) {
		if (!may_join(first, o, lane->store->base.writes_finished))
			continue;
		ops[count++] = o;
		bytes += add_arguments(params.list, &o->op);
	}
	(void)pthread_mutex_unlock(&lane->store->base.lock);
	error = pg_catch_up_for(lane, first->op.type);
	if (error == DTSS_OK)
		error = pg_call(&lane->conn, scans ? newest_sql : output_sql, &params, &result);
	pg_params_free(&params);
	for (int row = 0; error == DTSS_OK && (size_t)row < count; row++) {
		buffer_add(&ops[row]->bytes, PQgetvalue(result, row, 0), (size_t)PQgetlength(result, row, 0));
		pg_complete_read(ops[row], 0);
		pg_op_of(ops[row])->is_read = 1;
		if (ops[row]->done.result == DTSS_E_CORRUPT || ops[row]->done.result == DTSS_E_VERSION)
			error = pg_damaged(&lane->conn, ops[row]->done.result);
	}
	PQclear(result);
	return error;
}
