/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/contract.h"
#include "store/sqlite/sqlite.h"

#define SQLITE_LOG_STREAM_MAX (DTSS_LOG_STREAM_MAX + DTSS_LOG_NOTICE_MAX + DTSS_LOG_TAIL_MAX)
#define SQLITE_STEPS_ROW_MAX 32768
#define SQLITE_WAL_BYTES_MAX 16384000 /* Then its pages are copied into the file. */
/* A sync takes twice as long if the file has grown, so after this many commits the WAL is reused even if it is short. */
#define SQLITE_WAL_COMMITS_MAX 200

/* ---- the open transaction: all that was written since the last poll ---- */

/* Nothing of it was written, or nobody knows. */
static void sqlite_group_end(struct sqlite_store *s, int error)
{
	struct sqlite_op *o;

	for (o = s->first; o != NULL; o = o->next) {
		if (o->grouped && error < 0)
			o->result = error;
		o->grouped = 0;
	}
	s->group_open = 0;
	s->group_bytes = 0;
}

int sqlite_group_fail(struct sqlite_store *s, int rc)
{
	int error = sqlite_fail(s, s->writer, rc);

	DTSS_ASSERT(s->group_open);
	/* after some errors SQLite has rolled back by itself */
	if (!sqlite3_get_autocommit(s->writer)) {
		rc = sqlite_run(s, STATEMENT_ROLLBACK);
		if (rc != SQLITE_OK)
			error = sqlite_fail(s, s->writer, rc);
	}
	s->swept = 0;
	sqlite_wal_forget(s->writer);
	sqlite_rows_forget(s);
	sqlite_index_forget(s);
	sqlite_tally_forget(s);
	sqlite_group_end(s, error);
	return error;
}

/* Another connection has put an older copy into the file, as the .restore command of sqlite3 does. */
static int sqlite_group_replaced(struct sqlite_store *s)
{
	(void)sqlite_group_fail(s, SQLITE_CORRUPT); /* It rolls back. */
	s->failed = DTSS_E_REPLACED;
	return s->failed;
}

int sqlite_group_begin(struct sqlite_store *s)
{
	uint64_t seq = 0;
	int rc, error;

	if (s->group_open)
		return DTSS_OK;
	error = sqlite_ready(s);
	if (error < 0)
		return error;
	rc = sqlite_run(s, STATEMENT_BEGIN);
	if (rc != SQLITE_OK)
		return sqlite_fail(s, s->writer, rc);
	s->group = s->head;
	s->group_open = 1;
	s->limit.has_room = 0;
	/* With a limit, output that lingers would make the node remove further tasks. */
	s->sweep_left = s->limit.bytes_max != 0 ? INT32_MAX : SQLITE_SWEEP_BYTES;
	rc = sqlite_number_get(s, "epoch", &s->group.epoch);
	if (rc == SQLITE_OK)
		rc = sqlite_number_get(s, "seq", &seq);
	if (rc == SQLITE_OK && seq < s->head.seq)
		return sqlite_group_replaced(s);
	return rc == SQLITE_OK ? DTSS_OK : sqlite_group_fail(s, rc == SQLITE_DONE ? SQLITE_CORRUPT : rc);
}

static int sqlite_wal_is_full(const struct sqlite_store *s)
{
	return (uint64_t)s->wal_pages * s->limit.page_bytes >= SQLITE_WAL_BYTES_MAX ||
	       s->wal_commits >= SQLITE_WAL_COMMITS_MAX;
}

/*
 * Not SQLite's own automatic one, which ignores what goes wrong: a failed fsync of the file must not be followed by using
 * the WAL again. When there is no space the WAL simply grows on, until a commit finds none either.
 */
static void sqlite_checkpoint(struct sqlite_store *s)
{
	int rc, mode = sqlite_limit_checkpoint(s);

	if (sqlite_shrink_needs_checkpoint(s))
		mode = SQLITE_CHECKPOINT_TRUNCATE;
	if (s->failed || (mode < 0 && !sqlite_wal_is_full(s)))
		return;
	s->wal_commits = 0;
	rc = sqlite3_wal_checkpoint_v2(s->writer, NULL, mode < 0 ? SQLITE_CHECKPOINT_PASSIVE : mode, NULL, NULL);
	if (rc != SQLITE_OK && (rc & 0xff) != SQLITE_BUSY && (rc & 0xff) != SQLITE_LOCKED)
		(void)sqlite_fail(s, s->writer, rc); /* what was committed stays so */
	(void)sqlite_moved_check(s);                 /* It notes the file's new contents. */
}

int sqlite_group_commit(struct sqlite_store *s)
{
	int rc, error;

	if (!s->group_open)
		return DTSS_OK;
	rc = sqlite_sweep(s);
	if (rc == SQLITE_OK)
		rc = sqlite_index_write(s);
	if (rc == SQLITE_OK)
		rc = sqlite_tally_write(s);
	if (rc == SQLITE_OK)
		rc = sqlite_shrink_step(s);
	if (rc == SQLITE_OK)
		rc = sqlite_run(s, STATEMENT_COMMIT);
	if (rc != SQLITE_OK)
		return sqlite_group_fail(s, rc);
	s->head = s->group;
	s->wal_commits += !s->vfs.lazy;
	error = sqlite_moved_check(s); /* Nothing is acknowledged into a file that has lost its name. */
	sqlite_group_end(s, error);
	if (!s->failed)
		sqlite_checkpoint(s);
	return error;
}

/* ---- operations ---- */

static int sqlite_lead(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o)
{
	uint64_t event_bytes = op->u.lead.event_bytes;

	s->event_bytes = event_bytes > DTSS_EVENT_BYTES_MIN ? event_bytes : DTSS_EVENT_BYTES_MIN;
	if (event_bytes == 0)
		s->event_bytes = DTSS_SQLITE_EVENT_BYTES_DEFAULT;
	s->event_bytes = contract_event_bytes(s->event_bytes, s->limit.bytes_max);
	s->group.epoch++;
	s->group.leads = 1;
	o->u.epoch = s->group.epoch;
	return sqlite_epoch_put(s, s->group.epoch - 1);
}

static int sqlite_commit(struct sqlite_store *s, const struct dtss_batch *batch, struct sqlite_op *o)
{
	enum contract_batch place =
		contract_batch_place(batch, s->group.seq, s->group.hash_known ? s->group.hash : batch->prev_hash);
	int rc;

	if (!s->group.leads || batch->epoch != s->group.epoch || place == CONTRACT_FOREIGN) {
		o->result = DTSS_E_EPOCH;
		return SQLITE_OK;
	}
	if (place == CONTRACT_RESENT)
		return SQLITE_OK;
	rc = sqlite_records_write(s, batch);
	if (rc == SQLITE_OK)
		rc = sqlite_events_write(s, batch);
	s->group.seq = batch->last_seq;
	s->group.hash = batch->hash;
	s->group.hash_known = 1;
	return rc == SQLITE_OK ? sqlite_number_put(s, "seq", batch->last_seq) : rc;
}

static int sqlite_log_bind(sqlite3_stmt *st, const struct dtss_log_chunk *chunk)
{
	int rc = sqlite3_bind_int64(st, 1, (sqlite3_int64)chunk->fence);

	return rc == SQLITE_OK ? sqlite3_bind_int64(st, 2, chunk->stream) : rc;
}

static int sqlite_log_end(struct sqlite_store *s, const struct dtss_log_chunk *chunk, uint64_t *ret_end)
{
	sqlite3_stmt *st = s->statements[STATEMENT_LOG_END];
	int rc = sqlite_log_bind(st, chunk);

	*ret_end = 0;
	if (rc != SQLITE_OK)
		return rc;
	rc = sqlite3_step(st);
	if (rc == SQLITE_ROW)
		*ret_end = (uint64_t)sqlite3_column_int64(st, 0);
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int sqlite_log_put_row(struct sqlite_store *s, const struct dtss_log_chunk *row)
{
	sqlite3_stmt *st = s->statements[STATEMENT_LOG_PUT];
	int rc = sqlite_log_bind(st, row);

	if (rc == SQLITE_OK)
		rc = sqlite_checksum_put(s, row);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 3, (sqlite3_int64)row->offset);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob64(st, 4, row->data, row->len, SQLITE_STATIC);
	s->group_bytes += row->len;
	if (row->fence > s->logged && row->fence <= INT64_MAX) /* no input */
		s->logged = row->fence;
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_LOG_PUT) : rc;
}

/* A search in the table loads each row that it passes, so one large row of steps would slow down every later append. */
static int sqlite_log_put(struct sqlite_store *s, const struct dtss_log_chunk *chunk, uint64_t end)
{
	const size_t row_max = chunk->stream == DTSS_LOG_STEPS ? SQLITE_STEPS_ROW_MAX : SIZE_MAX;
	struct dtss_log_chunk row = *chunk;
	int rc = SQLITE_OK;

	DTSS_ASSERT(end - chunk->offset < chunk->len);
	for (size_t at = (size_t)(end - chunk->offset); rc == SQLITE_OK && at < chunk->len; at += row.len) {
		row.offset = chunk->offset + at;
		row.data = (const char *)chunk->data + at;
		row.len = chunk->len - at < row_max ? chunk->len - at : row_max;
		rc = sqlite_log_put_row(s, &row);
	}
	return rc;
}

static int sqlite_log_append(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o)
{
	const struct dtss_log_chunk *chunk = &op->u.log;
	uint64_t end;
	int rc = sqlite_log_end(s, chunk, &end);

	o->u.log.data = NULL;
	o->u.log.offset = end;
	if (rc != SQLITE_OK)
		return rc;
	if (contract_append_fenced(op, s->group.leads, s->group.epoch)) {
		o->result = DTSS_E_EPOCH;
		return SQLITE_OK;
	}
	if (chunk->offset > end) {
		o->result = DTSS_E_OFFSET;
		return SQLITE_OK;
	}
	if (chunk->len <= end - chunk->offset)
		return SQLITE_OK; /* all of it is stored already */
	if (chunk->offset + chunk->len > SQLITE_LOG_STREAM_MAX) {
		o->result = DTSS_E_TOO_BIG;
		return SQLITE_OK;
	}
	o->u.log.offset = chunk->offset + chunk->len;
	return sqlite_log_put(s, chunk, end);
}

int sqlite_group_add(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o)
{
	if (op->type == DTSS_STORE_LEAD)
		return sqlite_lead(s, op, o);
	if (op->type == DTSS_STORE_COMMIT)
		return sqlite_commit(s, op->u.commit, o);
	return op->type == DTSS_STORE_IMPORT ? sqlite_import(s, op, o) : sqlite_log_append(s, op, o);
}

void sqlite_write(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o)
{
	int rc;

	for (const struct sqlite_op *at = s->first; op->type == DTSS_STORE_COMMIT && at != NULL; at = at->next) {
		if (at->type == DTSS_STORE_LOG_APPEND && at->u.log.stream == DTSS_LOG_RESULT && at->result < 0) {
			o->result = at->result; /* The batch may hold the success; see STORE_CHAINS_RESULTS. */
			return;
		}
	}
	o->result = sqlite_group_begin(s);
	if (o->result < 0)
		return;
	rc = sqlite_group_add(s, op, o);
	if (rc == SQLITE_OK)
		rc = sqlite_limit_reserve(s, op);
	o->grouped = 1;
	if (rc != SQLITE_OK)
		(void)sqlite_group_fail(s, rc); /* o has it */
	else if (s->group_bytes > DTSS_STORE_GROUP_BYTES_MAX)
		sqlite_group_commit(s);
}
