/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/sqlite/sqlite.h"

#define SQLITE_KEPT_SLACK 256 /* so small a part of what is kept may be too much: rows are dropped by the hundred */

/*
 * Two tables of batches by their last event. The oldest rows go when there are too many bytes:
 *
 *      total: 70    120    200    260            gone = 70, kept = 260 - 70
 *            (gone) │ row │ row │ row │
 */
struct sqlite_table {
	int put;
	int oldest;
	int newest;
	int drop;
};

static const struct sqlite_table sqlite_event_table = { STATEMENT_EVENT_PUT, STATEMENT_EVENT_OLDEST,
							STATEMENT_EVENT_NEWEST, STATEMENT_EVENT_DROP };
static const struct sqlite_table sqlite_batch_table = { STATEMENT_BATCH_PUT, STATEMENT_BATCH_OLDEST,
							STATEMENT_BATCH_NEWEST, STATEMENT_BATCH_DROP };

/* ---- how much there is ---- */

static int sqlite_kept_load(struct sqlite_store *s, const struct sqlite_table *table, struct sqlite_kept *kept)
{
	sqlite3_stmt *newest = s->statements[table->newest], *oldest = s->statements[table->oldest];
	int rc = sqlite3_step(newest);

	memset(kept, 0, sizeof *kept);
	if (rc == SQLITE_ROW)
		kept->total = (uint64_t)sqlite3_column_int64(newest, 0);
	(void)sqlite3_reset(newest); /* says the same again */
	if (rc == SQLITE_ROW)
		rc = sqlite3_step(oldest);
	if (rc == SQLITE_ROW)
		kept->gone = (uint64_t)(sqlite3_column_int64(oldest, 1) - sqlite3_column_int64(oldest, 2));
	(void)sqlite3_reset(oldest); /* says the same again */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int sqlite_events_load(struct sqlite_store *s)
{
	int rc = sqlite_kept_load(s, &sqlite_event_table, &s->head.events);

	return rc == SQLITE_OK ? sqlite_kept_load(s, &sqlite_batch_table, &s->head.batches) : rc;
}

/* ---- writing ---- */

static int sqlite_kept_prune(struct sqlite_store *s, const struct sqlite_table *table, struct sqlite_kept *kept,
			     uint64_t bytes_max)
{
	sqlite3_stmt *st = s->statements[table->oldest];
	uint64_t seq = 0;
	int rc;

	if (kept->total - kept->gone <= bytes_max + bytes_max / SQLITE_KEPT_SLACK)
		return SQLITE_OK;
	rc = sqlite3_step(st);
	while (rc == SQLITE_ROW && kept->total - kept->gone > bytes_max) {
		seq = (uint64_t)sqlite3_column_int64(st, 0);
		kept->gone = (uint64_t)sqlite3_column_int64(st, 1);
		rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	/* Safe to delete: the tables hold the changes, and a reader that needs these rows gets DTSS_E_COMPACTED. */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? sqlite_run_with(s, table->drop, seq) : rc;
}

#define SQLITE_ENCODED_KEPT 1048576 /* A small batch gives back a larger room. */

/* The first half of the room is for the encoding, and the second for the same packed. */
static int sqlite_encode(struct sqlite_store *s, const struct dtss_batch *batch, const void **ret_row, size_t *ret_len)
{
	size_t len = dtss_batch_encode(batch, s->encoded, s->encoded_cap / 2), packed;

	if (len > s->encoded_cap / 2 || (s->encoded_cap > SQLITE_ENCODED_KEPT && len < s->encoded_cap / 64)) {
		unsigned char *room = realloc(s->encoded, 3 * len);

		if (room == NULL)
			return SQLITE_NOMEM;
		s->encoded = room;
		s->encoded_cap = 3 * len;
		(void)dtss_batch_encode(batch, room, len);
	}
	packed = batch->record_count == 0 ? sqlite_pack_events(s->encoded, len, s->encoded + len) : 0;
	*ret_row = packed > 0 ? s->encoded + len : s->encoded;
	*ret_len = packed > 0 ? packed : len;
	return SQLITE_OK;
}

static int sqlite_kept_put(struct sqlite_store *s, const struct sqlite_table *table, struct sqlite_kept *kept,
			   const struct dtss_batch *batch, uint64_t bytes_max)
{
	sqlite3_stmt *st = s->statements[table->put];
	const void *row;
	size_t len;
	int rc = sqlite_encode(s, batch, &row, &len);

	if (rc != SQLITE_OK)
		return rc;
	kept->total += len;
	s->group_bytes += len;
	rc = sqlite3_bind_int64(st, 1, (sqlite3_int64)batch->last_seq);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 2, (sqlite3_int64)kept->total);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob64(st, 3, row, len, SQLITE_STATIC);
	if (rc == SQLITE_OK)
		rc = sqlite_run(s, table->put);
	return rc == SQLITE_OK ? sqlite_kept_prune(s, table, kept, bytes_max) : rc;
}

int sqlite_events_write(struct sqlite_store *s, const struct dtss_batch *batch)
{
	struct dtss_batch events = { 0 };
	uint64_t before = s->group.batches.total;
	int rc;

	memcpy(&events, batch, batch->size < sizeof events ? batch->size : sizeof events);
	events.size = sizeof events;
	events.record_count = 0;
	rc = sqlite_kept_put(s, &sqlite_event_table, &s->group.events, &events, s->event_bytes);
	if (rc != SQLITE_OK || !s->followed)
		return rc;
	rc = sqlite_kept_put(s, &sqlite_batch_table, &s->group.batches, batch, DTSS_SQLITE_BATCH_BYTES_MAX);
	/* twice as much as is kept, and nobody has asked: who followed is gone */
	s->unasked += s->group.batches.total - before;
	s->followed = s->unasked <= 2 * (uint64_t)DTSS_SQLITE_BATCH_BYTES_MAX;
	return rc == SQLITE_OK && !s->followed ? sqlite_run_with(s, sqlite_batch_table.drop, batch->last_seq) : rc;
}

/* ---- reading ---- */

void sqlite_events_forget(struct sqlite_store *s)
{
	while (s->batch_count > 0)
		dtss_batch_free(s->batches[--s->batch_count], dtss_mem_libc());
}

/* Adds the batch of the row that the statement stands on, and counts its bytes. */
static int sqlite_batch_take(struct sqlite_store *s, sqlite3_stmt *st, size_t *total)
{
	const void *blob = sqlite3_column_blob(st, 0);
	size_t row_len = (size_t)sqlite3_column_bytes(st, 0), len = sqlite_unpacked_len(blob, row_len);
	void *bytes = sqlite_bytes(s, len);
	int error;

	if (bytes == NULL || sqlite_grow((void **)&s->batches, &s->batch_cap, s->batch_count, sizeof(void *)) < 0)
		return DTSS_E_NOMEM;
	*total += len;
	error = sqlite_unpack_events(blob, row_len, bytes);
	if (error == DTSS_OK)
		error = dtss_batch_decode(bytes, len, dtss_mem_libc(), &s->batches[s->batch_count]);
	s->batch_count += error == DTSS_OK;
	return sqlite_damage(s, error);
}

/* The batches after seq, until they have so many bytes. */
static int sqlite_batches_get(struct sqlite_store *s, int statement, uint64_t seq, size_t bytes_max)
{
	sqlite3_stmt *st = s->statements[statement];
	int rc, error = DTSS_OK;
	size_t bytes = 0;

	if (seq == s->head.seq)
		return DTSS_E_AGAIN;
	if (seq > s->head.seq)
		return DTSS_E_COMPACTED; /* it follows another store's history */
	rc = sqlite_ask(s, statement, seq);
	while (rc == SQLITE_ROW && error == DTSS_OK && bytes < bytes_max) {
		error = sqlite_batch_take(s, st, &bytes);
		if (error == DTSS_OK)
			rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return sqlite_fail(s, s->reader, rc);
	if (error == DTSS_OK && (s->batch_count == 0 || s->batches[0]->first_seq > seq + 1))
		return DTSS_E_COMPACTED;
	return error;
}

int sqlite_events_read(struct sqlite_store *s, uint64_t seq, struct dtss_store_done *done)
{
	int error = sqlite_batches_get(s, STATEMENT_EVENT_FROM, seq, DTSS_EVENT_PAGE_BYTES_MAX);

	done->u.events.batches = (const struct dtss_batch *const *)s->batches;
	done->u.events.count = s->batch_count;
	return error;
}

int sqlite_follow(struct sqlite_store *s, uint64_t seq, struct dtss_store_done *done)
{
	int error = sqlite_batches_get(s, STATEMENT_BATCH_FROM, seq, 1);

	s->followed = 1; /* and is, this first time, told to load what there is */
	s->unasked = 0;
	if (error == DTSS_OK)
		done->u.batch = s->batches[0];
	return error;
}
