/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/postgres/postgres.h"

/* Output and the batch that follows it share one statement, and so one round trip and one fsync. */

#define STREAM_MAX (DTSS_LOG_STREAM_MAX + DTSS_LOG_NOTICE_MAX + DTSS_LOG_TAIL_MAX)
#define CALL_COMMIT "@.commit_batch($1, $2, $3, $4, $5, $6, $7, $8, $9)"
#define CALL_APPEND "@.append_output($10, $11, $12, $13, $14, $15)"

static void add_commit(struct pg_store *s, struct pg_params *params, struct lane_op *o)
{
	static const struct dtss_batch none;
	const int commits = o->op.type == DTSS_STORE_COMMIT;
	const struct dtss_batch *batch = commits ? o->op.u.commit : &none;

	(void)pg_int(params, batch->epoch);
	(void)pg_int(params, batch->first_seq);
	(void)pg_int(params, batch->last_seq);
	(void)pg_int(params, batch->prev_hash);
	(void)pg_int(params, batch->hash);
	(void)pthread_mutex_lock(&s->base.lock);
	(void)pg_int(params, s->fork_epoch);
	(void)pthread_mutex_unlock(&s->base.lock);
	params->resent = pg_int(params, 0);
	pg_bytes(params, commits ? o->input.data : NULL, commits ? o->input.len : 0);
	pg_bytes(params, pg_op_of(o)->receipt, pg_op_of(o)->receipt_len);
}

static void add_chunks(struct pg_params *params, const struct lane_op *o)
{
	struct pg_param *epoch = pg_array(params, PG_INT8), *fence = pg_array(params, PG_INT8);
	struct pg_param *stream = pg_array(params, PG_INT8), *start = pg_array(params, PG_INT8);
	struct pg_param *data = pg_array(params, PG_BYTEA);

	for (; o != NULL && o->op.type == DTSS_STORE_LOG_APPEND; o = o->next) {
		const struct dtss_log_chunk *chunk = &o->op.u.log;

		pg_array_int(epoch, o->op.epoch);
		pg_array_int(fence, chunk->fence);
		pg_array_int(stream, chunk->stream & INT32_MAX);
		pg_array_int(start, chunk->offset <= STREAM_MAX ? chunk->offset : STREAM_MAX + 1);
		pg_array_bytes(data, o->input.data, o->input.len);
	}
	(void)pg_int(params, STREAM_MAX);
}

/* stored: the length of the stream before this chunk. After a repetition it may include later chunks of the group. */
static void complete_chunk(struct lane_op *o, uint64_t stored, int repeated)
{
	const struct dtss_log_chunk *chunk = &o->op.u.log;

	o->done.u.log.offset = stored == UINT64_MAX ? 0 : stored;
	if (stored == UINT64_MAX)
		o->done.result = DTSS_E_EPOCH;
	else if (chunk->offset > stored)
		o->done.result = DTSS_E_OFFSET;
	else if (chunk->offset + chunk->len > STREAM_MAX)
		o->done.result = DTSS_E_TOO_BIG;
	else if (chunk->offset + chunk->len > stored ||
		 (repeated && chunk->len > 0)) /* An empty chunk asks for the length. */
		o->done.u.log.offset = chunk->offset + chunk->len;
}

/* outcome NULL: no response came, so the batch may be in the log. */
static void complete_commit(struct pg_store *s, struct lane_op *o, const char *outcome)
{
	if (outcome != NULL && strcmp(outcome, "stored") != 0)
		o->done.result = strcmp(outcome, "fenced") == 0 ? DTSS_E_EPOCH : DTSS_E_UNKNOWN;
	(void)pthread_mutex_lock(&s->base.lock);
	if (o->done.result == DTSS_E_EPOCH || outcome == NULL)
		pg_set_leading(s, 0);
	if (o->done.result != DTSS_E_EPOCH)
		pg_note_change(s, o->input.len);
	if (pg_op_of(o)->removes)
		s->last_removal = s->changes;
	(void)pthread_mutex_unlock(&s->base.lock);
}

int pg_write(struct pg_lane *lane, struct lane_op *first)
{
	int appends = first->op.type == DTSS_STORE_LOG_APPEND, error;
	struct pg_params params = { 0 };
	struct lane_op *last = first;
	PGresult *result = NULL;
	const char *lengths;

	while (last->next != NULL)
		last = last->next;
	add_commit(lane->store, &params, last);
	if (appends)
		add_chunks(&params, first);
	error = pg_call(&lane->conn, appends ? "SELECT " CALL_APPEND ", " CALL_COMMIT : "SELECT " CALL_COMMIT, &params,
			&result);
	if (last->op.type == DTSS_STORE_COMMIT)
		complete_commit(lane->store, last, error == DTSS_OK ? PQgetvalue(result, 0, appends) : NULL);
	if (error < 0)
		return error;
	lengths = PQgetvalue(result, 0, 0);
	for (struct lane_op *o = first; o != NULL && o->op.type == DTSS_STORE_LOG_APPEND; o = o->next, lengths += 8)
		complete_chunk(o, pg_load(lengths, 8), lane->conn.repeated);
	PQclear(result);
	return DTSS_OK;
}
