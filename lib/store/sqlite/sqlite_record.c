/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite.h"

/* Writes a batch's records. Safe to delete: a row goes only if the batch deletes it or moves it to the history. */

/* How the records of a shape are written and dropped; tasks and their specifications go through sqlite_rows.c. */
static const struct {
	int put;
	int drop;
} sqlite_shapes[] = {
	[DTSS_SHAPE_ONE] = { STATEMENT_META_PUT, STATEMENT_META_DROP },
	[DTSS_SHAPE_ATTEMPT] = { STATEMENT_ATTEMPT_PUT, STATEMENT_ATTEMPT_DROP },
	[DTSS_SHAPE_NAMED] = { STATEMENT_NAMED_PUT, STATEMENT_NAMED_DROP },
};

/* ---- records ---- */

static int sqlite_bind_key(sqlite3_stmt *st, const struct dtss_record *r, int *ret_count)
{
	uint32_t shape = record_shape(r->kind);
	int rc = SQLITE_OK;

	*ret_count = shape == DTSS_SHAPE_ONE ? 0 : shape == DTSS_SHAPE_TASK ? 1 : 2;
	if (shape == DTSS_SHAPE_NAMED) {
		rc = sqlite3_bind_int64(st, 1, r->kind);
		return rc == SQLITE_OK ? sqlite3_bind_blob(st, 2, r->key, (int)r->key_len, SQLITE_STATIC) : rc;
	}
	if (shape != DTSS_SHAPE_ONE)
		rc = sqlite3_bind_int64(st, 1, (sqlite3_int64)r->id);
	if (rc == SQLITE_OK && shape == DTSS_SHAPE_ATTEMPT)
		rc = sqlite3_bind_int64(st, 2, r->sub);
	return rc;
}

int sqlite_record_drop(struct sqlite_store *s, const struct dtss_record *r, int statement)
{
	int count, rc = sqlite_bind_key(s->statements[statement], r, &count);

	return rc == SQLITE_OK ? sqlite_run(s, statement) : rc;
}

static int sqlite_record_put(struct sqlite_store *s, const struct dtss_record *r, int statement)
{
	sqlite3_stmt *st = s->statements[statement];
	int count, rc = sqlite_bind_key(st, r, &count);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob64(st, count + 1, r->data, r->len, SQLITE_STATIC);
	return rc == SQLITE_OK ? sqlite_run(s, statement) : rc;
}

/* ---- tasks, with their first attempts ---- */

/*
 * One row holds both. The engine puts the ATTEMPT before its TASK, so that they can be written together; whoever puts
 * them elsewhere pays for an UPDATE.
 *
 *      SPEC  ATTEMPT 1  TASK          task(id, data, first)
 *                └───────┴──────────────────►┴─────┘
 */
static int sqlite_is_first(const struct dtss_record *r)
{
	return r->kind == DTSS_RECORD_ATTEMPT && r->sub == 1;
}

/*
 * The row of a live task goes when the task has finished. Those that were submitted one after the other mostly finish
 * together, so rows go in runs: one statement for many costs a third of one for each.
 */
static int sqlite_run_drop(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_TASKS_DROP];
	int rc = SQLITE_OK;

	if (s->run_length == 0)
		return rc;
	rc = sqlite_rows_write(s, SQLITE_LIST_TASK);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 1, (sqlite3_int64)s->run_first);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 2, (sqlite3_int64)(s->run_first + s->run_length - 1));
	s->run_length = 0;
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_TASKS_DROP) : rc;
}

static int sqlite_run_add(struct sqlite_store *s, uint64_t id)
{
	int rc = SQLITE_OK;

	if (id != s->run_first + s->run_length) {
		rc = sqlite_run_drop(s);
		s->run_first = id;
	}
	s->run_length++;
	return rc;
}

/* The tables say all that was written so far. */
static int sqlite_catch_up(struct sqlite_store *s)
{
	int rc = sqlite_rows_write_all(s);

	return rc == SQLITE_OK ? sqlite_run_drop(s) : rc;
}

/* Will a TASK of the same id be written before anything of another task? */
static int sqlite_task_follows(const struct dtss_batch *batch, size_t i)
{
	uint64_t id = batch->records[i].id;

	DTSS_ASSERT(id > 0);
	for (i++; i < batch->record_count && batch->records[i].id == id; i++)
		if (batch->records[i].kind == DTSS_RECORD_TASK)
			return (batch->records[i].flags & DTSS_RECORD_DELETE) == 0;
	return 0;
}

/* Into the row that there is, of the live task or of the finished one. */
static int sqlite_first_put(struct sqlite_store *s, const struct dtss_record *r)
{
	static const int statements[] = { STATEMENT_TASK_FIRST, STATEMENT_HISTORY_FIRST };
	int i, rc = sqlite_catch_up(s);

	for (i = 0; i < 2 && rc == SQLITE_OK; i++) {
		sqlite3_stmt *st = s->statements[statements[i]];

		rc = sqlite3_bind_int64(st, 1, (sqlite3_int64)r->id);
		if (rc == SQLITE_OK && (r->flags & DTSS_RECORD_DELETE))
			rc = sqlite3_bind_null(st, 2);
		else if (rc == SQLITE_OK)
			rc = sqlite3_bind_blob64(st, 2, r->data, r->len, SQLITE_STATIC);
		if (rc == SQLITE_OK)
			rc = sqlite_run(s, statements[i]);
		if (rc == SQLITE_OK && sqlite3_changes(s->writer) > 0)
			return rc;
	}
	s->early = 1;
	return rc;
}

/* First attempts that came before their TASKs, and finished TASKs that came before their SPECs. An attempt without any task
 * is nobody's, and is left out. */
static int sqlite_early_put(struct sqlite_store *s, const struct dtss_batch *batch)
{
	int rc = SQLITE_OK;
	size_t i;

	for (i = 0; s->early && i < batch->record_count && rc == SQLITE_OK; i++) {
		const struct dtss_record *r = &batch->records[i];

		if (sqlite_is_first(r))
			rc = sqlite_first_put(s, r);
		else if (r->kind == DTSS_RECORD_TASK && r->flags == DTSS_RECORD_DONE)
			rc = sqlite_history_put(s, r, NULL);
	}
	s->early = 0;
	return rc;
}

static int sqlite_task_write(struct sqlite_store *s, const struct dtss_record *r)
{
	const struct dtss_record *first = s->pending;
	struct sqlite_row row = { .record = r };
	int rc;

	s->pending = NULL;
	DTSS_ASSERT(r->kind == DTSS_RECORD_TASK);
	DTSS_ASSERT(first == NULL || first->id == r->id);
	if (r->flags & DTSS_RECORD_DELETE) {
		rc = sqlite_rows_write_all(s);
		if (rc == SQLITE_OK)
			rc = sqlite_index_drop(s, r->id);
		if (rc == SQLITE_OK && (r->flags & DTSS_RECORD_DONE))
			rc = sqlite_remove(s, r->id);
		if (rc == SQLITE_OK)
			rc = sqlite_record_drop(s, r, STATEMENT_HISTORY_DROP);
		return rc == SQLITE_OK ? sqlite_record_drop(s, r, STATEMENT_TASK_DROP) : rc;
	}
	if (r->flags & DTSS_RECORD_DONE) {
		rc = sqlite_history_put(s, r, first); /* it may need what the row of the live task holds */
		return rc == SQLITE_OK ? sqlite_run_add(s, r->id) : rc;
	}
	if (r->id - s->run_first < s->run_length) { /* it is live again */
		rc = sqlite_run_drop(s);
		if (rc != SQLITE_OK)
			return rc;
	}
	if (first != NULL) {
		row.first = first->data;
		row.first_len = first->len;
	}
	return sqlite_row_add(s, SQLITE_LIST_TASK, &row);
}

static int sqlite_spec_write(struct sqlite_store *s, const struct dtss_record *r)
{
	struct sqlite_row row = { .record = r };
	int rc;

	sqlite_history_learn(s, r);
	if ((r->flags & DTSS_RECORD_DELETE) == 0)
		return sqlite_row_add(s, SQLITE_LIST_SPEC, &row);
	rc = sqlite_rows_write(s, SQLITE_LIST_SPEC);
	return rc == SQLITE_OK ? sqlite_record_drop(s, r, STATEMENT_SPEC_DROP) : rc;
}

static int sqlite_is_marker(const struct dtss_record *r)
{
	return r->kind == DTSS_RECORD_VALUE && r->key_len == strlen(RECORD_VALUE_RELEASE_10) &&
	       memcmp(r->key, RECORD_VALUE_RELEASE_10, r->key_len) == 0;
}

/* The last release takes a new epoch before it reads any record, but it checks the file's version before that. */
static int sqlite_marker_put(struct sqlite_store *s, const struct dtss_record *r)
{
	char sql[sizeof "PRAGMA user_version=2147483647"];
	int rc;

	(void)sqlite3_snprintf(sizeof sql, sql, "PRAGMA user_version=%d", SQLITE_FILE_VERSION_MARKED);
	rc = sqlite3_exec(s->writer, sql, NULL, NULL, NULL);
	return rc == SQLITE_OK ? sqlite_record_put(s, r, STATEMENT_NAMED_PUT) : rc;
}

static int sqlite_record_write(struct sqlite_store *s, const struct dtss_record *r)
{
	int dropped = (r->flags & DTSS_RECORD_DELETE) != 0;
	uint32_t shape = record_shape(r->kind);

	DTSS_ASSERT(r->data != NULL || dropped);
	if (r->kind == DTSS_RECORD_TASK)
		return sqlite_task_write(s, r);
	if (sqlite_is_first(r))
		return sqlite_first_put(s, r);
	if (r->kind == DTSS_RECORD_SPEC)
		return sqlite_spec_write(s, r);
	if (!dropped && sqlite_is_marker(r))
		return sqlite_marker_put(s, r);
	DTSS_ASSERT(shape != 0 && shape != DTSS_SHAPE_TASK);
	return dropped ? sqlite_record_drop(s, r, sqlite_shapes[shape].drop) :
			 sqlite_record_put(s, r, sqlite_shapes[shape].put);
}

int sqlite_records_write(struct sqlite_store *s, const struct dtss_batch *batch)
{
	int rc = SQLITE_OK;
	size_t i;

	s->pending = NULL;
	s->run_first = s->run_length = 0;
	for (i = 0; i < batch->record_count && rc == SQLITE_OK; i++) {
		const struct dtss_record *r = &batch->records[i];

		if (sqlite_is_first(r) && !(r->flags & DTSS_RECORD_DELETE) && sqlite_task_follows(batch, i))
			s->pending = r;
		else
			rc = sqlite_record_write(s, r);
		s->group_bytes += r->len;
	}
	if (rc == SQLITE_OK)
		rc = sqlite_catch_up(s);
	if (rc == SQLITE_OK)
		rc = sqlite_early_put(s, batch);
	sqlite_history_end(s);
	return rc;
}
