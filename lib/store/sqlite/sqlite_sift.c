/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/hints.h"
#include "codec/record.h"
#include "store/sqlite/sqlite_find.h"

/*
 * A span has a word, or seems to. Most of its tasks have it not, and that is seen soonest by reading their rows one after the
 * other, as they stand in the file. What passes here is looked at once more, with all its records.
 */
#define SIFT_MIN 16        /* fewer are looked at one by one */
#define SIFT_ROW_COST 3    /* A submission can wait for three pages, so one should take only a few milliseconds. */
#define SIFT_ROW_BYTES 256 /* So many bytes of a specification cost one more. */
/* Of one statement. Three of them must not use up a page's cost, or its cursor would not advance. */
#define SIFT_COST_MAX (DTSS_SCAN_MAX / 4)

/* Returns the record in a column, which is unpacked into room if necessary. */
static struct wire_in sift_record(sqlite3_stmt *st, int column, uint8_t room[SQLITE_PACKED_ROOM])
{
	const uint8_t *row = sqlite3_column_blob(st, column);
	const size_t row_len = (size_t)sqlite3_column_bytes(st, column);
	const size_t len = row != NULL ? sqlite_unpack_record(row, row_len, room) : 0;

	return len > 0 ? wire_part(room, len) : wire_part(row, row != NULL ? row_len : 0);
}

/* Returns the enum hints_verdict of a row of ROWS_OF. Only the first attempt stands in it. */
static int sift_task(const struct dtss_task_query *q, sqlite3_stmt *st)
{
	uint8_t room[SQLITE_PACKED_ROOM];
	struct wire_in in = sift_record(st, 4, room);
	enum hints_verdict verdict = hints_task_verdict(q, in.p, in.left);
	struct record_end end;
	const int asks_worker = q->worker != NULL && record_end(in.p, in.left, &end) && end.attempts <= 1;

	if (!asks_worker && verdict != HINTS_NEEDS_WARNING)
		return verdict;
	in = sift_record(st, 3, room);
	if (verdict == HINTS_NEEDS_WARNING && hints_attempt_warns(in.p, in.left))
		verdict = HINTS_PASSES;
	(void)wire_take(&in, RECORD_WORKER_AT);
	return !asks_worker || words_text_is(words_get_text(&in), q->worker) ? verdict : HINTS_FAILS;
}

static int sift_needs_spec(const struct dtss_task_query *q)
{
	if (query_wants_attached(q))
		return 1;
	return q->label_name != NULL || q->group != NULL || q->key != NULL || q->depends_on.v != 0 || q->search != NULL;
}

static int sift_spec(const struct sqlite_find *f, sqlite3_stmt *st)
{
	uint8_t room[SQLITE_PACKED_ROOM];
	uint64_t words[WORDS_MAX];
	struct words_spec spec;
	size_t count;

	/* Packing leaves the strings of a specification as they are. */
	if (!hints_spec_passes(f->query, sqlite3_column_blob(st, 1), (size_t)sqlite3_column_bytes(st, 1)))
		return 0;
	if (!sift_needs_spec(f->query))
		return 1;
	const struct wire_in in = sift_record(st, 1, room);
	const uint8_t *record = in.p;
	const size_t len = in.left;

	if (len < RECORD_SPEC_AT)
		return 1;
	if (!words_match(f->query, record + RECORD_SPEC_AT, len - RECORD_SPEC_AT))
		return 0;
	if (f->query->label_name == NULL && f->query->group == NULL)
		return 1;
	if (!words_open(&spec, record + RECORD_SPEC_AT, len - RECORD_SPEC_AT))
		return 0;
	count = words_labels(&spec, words);
	while (count > 0 && words[count - 1] != f->words[f->word_count - 1]) /* labels come last */
		count--;
	return count > 0;
}

/* Returns the enum hints_verdict of a task after this row, given the one before it. */
static int sift_row(const struct sqlite_find *f, int statement, sqlite3_stmt *st, int verdict)
{
	if (statement == STATEMENT_SPECS_OF)
		return sift_spec(f, st) ? verdict : HINTS_FAILS;
	if (statement == STATEMENT_ATTEMPTS_OF) {
		const void *attempt = sqlite3_column_blob(st, 1);

		return hints_attempt_warns(attempt, (size_t)sqlite3_column_bytes(st, 1)) ? HINTS_PASSES : verdict;
	}
	if (!sqlite_text_is(st, 1, f->query->queue) || !sqlite_name_passes(st, 2, f->query))
		return HINTS_FAILS;
	return statement == STATEMENT_ROWS_OF ? sift_task(f->query, st) : HINTS_PASSES;
}

/* Returns 1 if it has read all rows, 0 if there were too many, or an error. */
static int sift_rows(struct sqlite_find *f, int statement, uint64_t first, size_t count, uint8_t *may)
{
	sqlite3_stmt *st = f->s->statements[statement];
	int rc = sqlite3_bind_int64(st, 2, (sqlite3_int64)(first + count - 1));
	size_t rows = 0, cost = SQLITE_COST_QUERY;

	if (rc == SQLITE_OK)
		rc = sqlite_ask(f->s, statement, first);
	for (; rc == SQLITE_ROW && rows++ < SIFT_COST_MAX; rc = sqlite3_step(st)) {
		uint8_t *one = &may[(uint64_t)sqlite3_column_int64(st, 0) - first];

		if (*one != HINTS_FAILS)
			*one = (uint8_t)sift_row(f, statement, st, *one);
		cost += SIFT_ROW_COST;
		if (statement == STATEMENT_SPECS_OF)
			cost += (size_t)sqlite3_column_bytes(st, 1) / SIFT_ROW_BYTES;
	}
	f->cost += (uint32_t)(cost < SIFT_COST_MAX ? cost : SIFT_COST_MAX);
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_DONE || rc == SQLITE_ROW ? rc == SQLITE_DONE : sqlite_fail(f->s, f->s->reader, rc);
}

int sqlite_sift_range(struct sqlite_find *f, uint64_t first, size_t count, uint8_t *may)
{
	const struct dtss_task_query *q = f->query;
	const int needs_task = q->worker != NULL || q->flags & HINTS_LINK_FLAGS;
	int rc = DTSS_OK;

	if (needs_task || q->queue != NULL || q->name != NULL || q->search != NULL)
		rc = sift_rows(f, needs_task ? STATEMENT_ROWS_OF : STATEMENT_NAMES_OF, first, count, may);
	if (rc >= 0 && memchr(may, HINTS_NEEDS_WARNING, count) != NULL) {
		rc = sift_rows(f, STATEMENT_ATTEMPTS_OF, first, count, may);
		for (size_t i = 0; i < count; i++)
			if (may[i] == HINTS_NEEDS_WARNING)
				may[i] = rc == 0 ? HINTS_PASSES : HINTS_FAILS;
	}
	if (rc >= 0 && (sift_needs_spec(q) || query_has(q, QUERY_BY_HINT)) && memchr(may, HINTS_PASSES, count) != NULL)
		rc = sift_rows(f, STATEMENT_SPECS_OF, first, count, may);
	return rc < 0 ? rc : DTSS_OK;
}

int sqlite_find_sift(struct sqlite_find *f, uint64_t first, const uint8_t *marks, uint8_t ret_may[SPAN_IDS])
{
	size_t i, count = 0;

	for (i = 0; i < SPAN_IDS; i++) {
		ret_may[i] = f->marks[marks[i]];
		count += ret_may[i];
	}
	return count < SIFT_MIN ? DTSS_OK : sqlite_sift_range(f, first, SPAN_IDS, ret_may);
}
