/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/contract.h"
#include "store/sqlite/sqlite.h"

#define SQLITE_ROOM_MIN 64

/* ---- what a completion points to ---- */

void sqlite_forget(struct sqlite_store *s)
{
	keep_fini(&s->keep);
	keep_init(&s->keep, dtss_mem_libc());
	s->record_count = s->ended_count = s->sum_count = 0;
	sqlite_events_forget(s);
}

void *sqlite_bytes(struct sqlite_store *s, size_t len)
{
	return keep_take(&s->keep, len > 0 ? len : 1);
}

struct sqlite_mark sqlite_mark(const struct sqlite_store *s)
{
	struct sqlite_mark mark = { s->keep.chunks, s->keep.used, s->record_count };

	return mark;
}

void sqlite_rewind(struct sqlite_store *s, const struct sqlite_mark *mark)
{
	keep_rewind(&s->keep, mark->chunks, mark->used);
	s->record_count = mark->count;
}

int sqlite_grow(void **array, size_t *cap, size_t count, size_t size)
{
	size_t more = *cap > 0 ? 2 * *cap : SQLITE_ROOM_MIN;
	void *grown;

	if (count < *cap)
		return DTSS_OK;
	grown = realloc(*array, more * size);
	if (grown == NULL)
		return DTSS_E_NOMEM;
	*array = grown;
	*cap = more;
	return DTSS_OK;
}

/* ---- tasks ---- */

int sqlite_damage(struct sqlite_store *s, int error)
{
	if (error == DTSS_E_CORRUPT || error == DTSS_E_VERSION)
		s->failed = error;
	return error;
}

/* The record in the first column of the row; bytes are its copy, and id and kind what it must say. */
static int sqlite_record_take(struct sqlite_store *s, sqlite3_stmt *st, uint32_t kind, uint64_t id)
{
	const void *blob = sqlite3_column_blob(st, 0);
	size_t len = (size_t)sqlite3_column_bytes(st, 0);
	struct dtss_record *r;
	void *bytes;
	int error = sqlite_grow((void **)&s->records, &s->record_cap, s->record_count, sizeof *s->records);

	if (error < 0)
		return error;
	bytes = blob != NULL ? sqlite_bytes(s, len) : NULL;
	if (bytes == NULL)
		return len > 0 ? DTSS_E_NOMEM : sqlite_damage(s, DTSS_E_CORRUPT);
	memcpy(bytes, blob, len);
	r = &s->records[s->record_count];
	error = dtss_record_peek(bytes, len, r);
	if (error == DTSS_OK && (r->kind != kind || r->id != id))
		error = DTSS_E_CORRUPT;
	if (error < 0)
		return sqlite_damage(s, error);
	s->record_count++;
	return DTSS_OK;
}

/* Adds all records of a statement. rc is the result of binding its parameters. */
static int sqlite_records_take(struct sqlite_store *s, sqlite3_stmt *st, int rc, uint32_t kind, uint64_t id)
{
	int error = DTSS_OK;

	if (rc == SQLITE_OK)
		rc = sqlite3_step(st);
	while (rc == SQLITE_ROW && error == DTSS_OK) {
		error = sqlite_record_take(s, st, kind, id);
		if (error == DTSS_OK)
			rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? error : sqlite_fail(s, s->reader, rc);
}

static int sqlite_records_get(struct sqlite_store *s, int statement, uint32_t kind, uint64_t id)
{
	sqlite3_stmt *st = s->statements[statement];

	return sqlite_records_take(s, st, sqlite3_bind_int64(st, 1, (sqlite3_int64)id), kind, id);
}

int sqlite_task_get(struct sqlite_store *s, uint64_t id)
{
	size_t from = s->record_count;
	int error = sqlite_records_get(s, STATEMENT_TASK_GET, DTSS_RECORD_TASK, id);

	if (error == DTSS_OK && s->record_count == from)
		return DTSS_E_NOT_FOUND;
	if (error == DTSS_OK)
		error = sqlite_records_get(s, STATEMENT_SPEC_GET, DTSS_RECORD_SPEC, id);
	if (error == DTSS_OK)
		error = sqlite_records_get(s, STATEMENT_FIRST_GET, DTSS_RECORD_ATTEMPT, id);
	return error == DTSS_OK ? sqlite_records_get(s, STATEMENT_ATTEMPT_GET, DTSS_RECORD_ATTEMPT, id) : error;
}

int sqlite_get(struct sqlite_store *s, uint64_t id, struct dtss_store_done *done)
{
	int error = sqlite_task_get(s, id);

	done->u.rows.records = s->records;
	done->u.rows.count = s->record_count;
	return error;
}

int sqlite_scan(struct sqlite_store *s, const struct dtss_scan *scan, struct dtss_store_done *done)
{
	sqlite3_stmt *st = s->statements[scan->order == DTSS_ORDER_NEWEST ? STATEMENT_SCAN_DOWN : STATEMENT_SCAN_UP];
	int error, rc = sqlite3_bind_int64(st, 1, scan->limit);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob64(st, 2, scan->from, strlen(scan->from), SQLITE_STATIC);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob64(st, 3, scan->to, strlen(scan->to), SQLITE_STATIC);
	error = sqlite_records_take(s, st, rc, DTSS_RECORD_ARCHIVE, 0);
	done->u.rows.records = s->records;
	done->u.rows.count = s->record_count;
	return error;
}

/* ---- logs ---- */

#define SQLITE_LOG_GROWTH 4

struct sqlite_log_buffer {
	unsigned char *bytes;
	size_t len, cap;
	size_t wanted; /* the most that len may become */
};

/* Most reads ask for a megabyte and find a few bytes. Allocating the megabyte would map and clear memory for each of them. */
static int sqlite_log_add(struct sqlite_store *s, struct sqlite_log_buffer *b, const void *data, size_t len)
{
	const size_t needed = b->len + len;

	if (needed > b->cap) {
		const size_t cap = needed < b->wanted / SQLITE_LOG_GROWTH ? needed * SQLITE_LOG_GROWTH : b->wanted;
		unsigned char *bytes = sqlite_bytes(s, cap);

		if (bytes == NULL)
			return DTSS_E_NOMEM;
		if (b->len > 0)
			memcpy(bytes, b->bytes, b->len);
		b->bytes = bytes;
		b->cap = cap;
	}
	memcpy(b->bytes + b->len, data, len);
	b->len = needed;
	return DTSS_OK;
}

/* Copies the part of the current row that is wanted. The buffer starts at chunk->offset. */
static int sqlite_log_take(struct sqlite_store *s, const struct dtss_log_chunk *chunk, struct sqlite_log_buffer *b)
{
	sqlite3_stmt *st = s->statements[STATEMENT_LOG_FROM];
	const uint64_t want = chunk->offset + b->len;
	struct dtss_log_chunk row = *chunk;
	size_t size, skip;

	row.offset = (uint64_t)sqlite3_column_int64(st, 0);
	row.data = sqlite3_column_blob(st, 1);
	if (row.data == NULL && sqlite3_errcode(s->reader) == SQLITE_NOMEM)
		return DTSS_E_NOMEM;
	row.len = (size_t)sqlite3_column_bytes(st, 1);
	if (row.data == NULL || want < row.offset || want - row.offset >= row.len)
		return DTSS_OK;
	skip = (size_t)(want - row.offset);
	size = row.len - skip < b->wanted - b->len ? row.len - skip : b->wanted - b->len;
	if (sqlite_log_add(s, b, (const char *)row.data + skip, size) < 0)
		return DTSS_E_NOMEM;
	return sqlite_checksum_verify_next(s, &row);
}

int sqlite_log_read(struct sqlite_store *s, const struct dtss_log_chunk *chunk, struct dtss_store_done *done)
{
	struct sqlite_log_buffer b = { .wanted = chunk->len < contract_chunk_max(chunk) ? chunk->len :
											  contract_chunk_max(chunk) };
	sqlite3_stmt *st = s->statements[STATEMENT_LOG_FROM];
	struct dtss_log_chunk end = { .fence = chunk->fence, .stream = chunk->stream };
	int error = DTSS_OK, rc = sqlite3_bind_int64(st, 1, (sqlite3_int64)chunk->fence);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 2, chunk->stream);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 3, (sqlite3_int64)chunk->offset);
	if (rc == SQLITE_OK)
		rc = sqlite3_step(st);
	while (rc == SQLITE_ROW && b.len < b.wanted && error == DTSS_OK) {
		error = sqlite_log_take(s, chunk, &b);
		rc = sqlite3_step(st);
	}
	sqlite_checksum_end(s);
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return sqlite_fail(s, s->reader, rc);
	end.offset = chunk->offset + b.len;
	if (error == DTSS_OK && b.len < b.wanted)
		error = sqlite_checksum_verify(s, &end);
	if (error < 0)
		return error;
	done->u.log = *chunk;
	done->u.log.data = b.bytes;
	done->u.log.len = b.len;
	return DTSS_OK;
}
