/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite.h"

/*
 * The rows of spans that change are collected in a table of fixed size, and written once, at the end of the transaction:
 *
 *      a task has finished ──► its byte in a span, its words ──► sqlite_index_write() ──► span
 *
 * What meets another in its place there is written at once.
 */
#define SQLITE_SPANS 256 /* 400 KB, taken only as there are tasks */

/* Rows of spans are made so many at a time, before they are needed: so they stand together in the file, and looking through
 * all of them takes few reads from the disk. */
#define SQLITE_SPANS_AHEAD 32 /* 64 KB */

struct sqlite_span {
	int64_t first;           /* none of its tasks finished earlier, */
	int64_t last;            /* or later */
	uint8_t marks[SPAN_IDS]; /* 0: not in the history */
	uint8_t words[WORDS_BYTES];
};

struct sqlite_index {
	uint64_t numbers[SQLITE_SPANS]; /* of the spans, + 1; 0: none */
	uint8_t changed[SQLITE_SPANS];
	uint32_t changes[SQLITE_SPANS]; /* which are changed */
	uint32_t change_count;
	struct sqlite_span spans[SQLITE_SPANS];
};

struct sqlite_index *sqlite_index_new(void)
{
	return calloc(1, sizeof(struct sqlite_index));
}

void sqlite_index_forget(struct sqlite_store *s)
{
	struct sqlite_index *x = s->index;

	memset(x->numbers, 0, sizeof x->numbers);
	memset(x->changed, 0, sizeof x->changed);
	x->change_count = 0;
}

/* ---- spans ---- */

static int sqlite_span_empty(const struct sqlite_span *span)
{
	size_t i = 0;

	while (i < SPAN_IDS && span->marks[i] == 0)
		i++;
	return i == SPAN_IDS;
}

static int sqlite_span_write(struct sqlite_store *s, size_t at)
{
	const struct sqlite_span *span = &s->index->spans[at];
	sqlite3_stmt *put = s->statements[STATEMENT_SPAN_PUT];
	uint64_t number = s->index->numbers[at] - 1;
	int rc;

	s->index->changed[at] = 0;
	if (sqlite_span_empty(span))
		return sqlite_run_with(s, STATEMENT_SPAN_DROP, number);
	rc = sqlite3_bind_int64(put, 1, (sqlite3_int64)number);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(put, 2, span->first);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(put, 3, span->last);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob(put, 4, span->marks, sizeof span->marks, SQLITE_STATIC);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob(put, 5, span->words, sizeof span->words, SQLITE_STATIC);
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_SPAN_PUT) : rc;
}

static int sqlite_spans_make(struct sqlite_store *s, uint64_t number)
{
	sqlite3_stmt *make = s->statements[STATEMENT_SPANS_MAKE];
	uint64_t first = number - number % SQLITE_SPANS_AHEAD;
	int rc = sqlite3_bind_int64(make, 1, (sqlite3_int64)first);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(make, 2, (sqlite3_int64)(first + SQLITE_SPANS_AHEAD));
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int(make, 3, SPAN_IDS);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int(make, 4, WORDS_BYTES);
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_SPANS_MAKE) : rc;
}

static int sqlite_span_read(struct sqlite_store *s, uint64_t number, struct sqlite_span *ret)
{
	sqlite3_stmt *st = s->statements[STATEMENT_SPAN_GET];
	int rc = sqlite_ask(s, STATEMENT_SPAN_GET, number);

	memset(ret, 0, sizeof *ret);
	ret->first = INT64_MAX;
	ret->last = INT64_MIN;
	if (rc == SQLITE_ROW) {
		const void *marks = sqlite3_column_blob(st, 2), *words = sqlite3_column_blob(st, 3);

		ret->first = sqlite3_column_int64(st, 0);
		ret->last = sqlite3_column_int64(st, 1);
		if (marks != NULL && sqlite3_column_bytes(st, 2) == (int)sizeof ret->marks)
			memcpy(ret->marks, marks, sizeof ret->marks);
		if (words != NULL && sqlite3_column_bytes(st, 3) == (int)sizeof ret->words)
			memcpy(ret->words, words, sizeof ret->words);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (rc == SQLITE_DONE)
		return sqlite_spans_make(s, number);
	return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

/* The span with that id, which will be changed. */
static int sqlite_span_of(struct sqlite_store *s, uint64_t id, struct sqlite_span **ret_span)
{
	struct sqlite_index *x = s->index;
	uint64_t number = id / SPAN_IDS;
	size_t at = number % SQLITE_SPANS;
	int rc = SQLITE_OK;

	*ret_span = &x->spans[at];
	if (x->numbers[at] != number + 1) {
		if (x->changed[at])
			rc = sqlite_span_write(s, at);
		if (rc == SQLITE_OK)
			rc = sqlite_span_read(s, number, *ret_span);
		x->numbers[at] = rc == SQLITE_OK ? number + 1 : 0;
	}
	if (rc == SQLITE_OK && !x->changed[at] && x->change_count == SQLITE_SPANS)
		rc = sqlite_index_write(s); /* some of them stand there twice, since they were written before */
	if (rc == SQLITE_OK && !x->changed[at]) {
		x->changed[at] = 1;
		x->changes[x->change_count++] = (uint32_t)at;
	}
	return rc;
}

/* ---- tasks ---- */

/* The row that the history has of the task no longer counts. */
static int sqlite_index_uncount(struct sqlite_store *s, uint64_t id)
{
	sqlite3_stmt *st = s->statements[STATEMENT_HISTORY_OF];
	int rc = sqlite_rows_write(s, SQLITE_LIST_HISTORY);

	if (rc == SQLITE_OK)
		rc = sqlite_ask(s, STATEMENT_HISTORY_OF, id);
	if (rc == SQLITE_ROW) {
		const char *queue = (const char *)sqlite3_column_text(st, 0);

		rc = queue == NULL ?
			     SQLITE_NOMEM :
			     sqlite_tally(s, queue, (size_t)sqlite3_column_bytes(st, 0),
					  (uint32_t)sqlite3_column_int(st, 1), -1, -sqlite3_column_int64(st, 2));
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int sqlite_index_add(struct sqlite_store *s, uint64_t id, const struct record_end *end, uint8_t **ret_words)
{
	struct sqlite_span *span;
	int rc = sqlite_span_of(s, id, &span);

	if (rc == SQLITE_OK && span->marks[id % SPAN_IDS] != 0)
		rc = sqlite_index_uncount(s, id);
	if (rc != SQLITE_OK)
		return rc;
	span->marks[id % SPAN_IDS] = query_mark(end->state, end->cause);
	if (end->finished_ns < span->first)
		span->first = end->finished_ns;
	if (end->finished_ns > span->last)
		span->last = end->finished_ns;
	*ret_words = span->words;
	return SQLITE_OK;
}

int sqlite_index_drop(struct sqlite_store *s, uint64_t id)
{
	struct sqlite_span *span;
	int rc = sqlite_span_of(s, id, &span);

	if (rc != SQLITE_OK || span->marks[id % SPAN_IDS] == 0)
		return rc;
	span->marks[id % SPAN_IDS] = 0;
	return sqlite_index_uncount(s, id);
}

int sqlite_index_write(struct sqlite_store *s)
{
	struct sqlite_index *x = s->index;
	int rc = SQLITE_OK;
	uint32_t i;

	for (i = 0; i < x->change_count && rc == SQLITE_OK; i++)
		if (x->changed[x->changes[i]])
			rc = sqlite_span_write(s, x->changes[i]);
	x->change_count = 0;
	return rc;
}

/* ---- dependencies ---- */

/*
 * Release 0.2 writes the same file format, but does not put dependencies into the spans. So later releases repeat the epoch
 * as after_epoch. If the two differ, an older release was the last to lead, and the history so far counts as unindexed.
 */
int sqlite_epoch_put(struct sqlite_store *s, uint64_t previous)
{
	uint64_t indexed = 0;
	int rc = sqlite_number_get(s, "after_epoch", &indexed);

	if (rc == SQLITE_DONE || (rc == SQLITE_OK && indexed != previous))
		rc = sqlite_run(s, STATEMENT_AFTER_RESET);
	if (rc == SQLITE_OK)
		rc = sqlite_number_put(s, "after_epoch", s->group.epoch);
	if (rc == SQLITE_OK) /* See sqlite_settings_drop_outdated(). */
		rc = sqlite_number_put(s, "settings_epoch", s->group.epoch);
	return rc == SQLITE_OK ? sqlite_number_put(s, "epoch", s->group.epoch) : rc;
}

int sqlite_after_from(struct sqlite_store *s, uint64_t *ret_id)
{
	int rc;

	*ret_id = UINT64_MAX;
	rc = sqlite_number_get(s, "after_from", ret_id);
	return rc == SQLITE_OK || rc == SQLITE_DONE ? DTSS_OK : sqlite_fail(s, s->writer, rc);
}
