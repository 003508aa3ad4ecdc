/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite_find.h"

/*
 * A span has a word, or seems to. Most of its tasks have it not, and that is seen soonest by reading their rows one after the
 * other, as they stand in the file. What passes here is looked at once more, with all its records.
 */
#define SIFT_MIN 16 /* fewer are looked at one by one */
#define SIFT_ROWS 4 /* that are read so for the price of one */

/* Only its first attempt stands in the row. */
static int sift_worker(sqlite3_stmt *st, const char *wanted)
{
	struct wire_in in = wire_part(sqlite3_column_blob(st, 3), (size_t)sqlite3_column_bytes(st, 3));
	struct record_end end;

	if (!record_end(sqlite3_column_blob(st, 4), (size_t)sqlite3_column_bytes(st, 4), &end) || end.attempts > 1)
		return 1;
	(void)wire_take(&in, RECORD_WORKER_AT);
	return words_text_is(words_get_text(&in), wanted);
}

static int sift_spec(const struct sqlite_find *f, sqlite3_stmt *st)
{
	const char *record = sqlite3_column_blob(st, 1);
	uint64_t words[WORDS_MAX];
	size_t len = (size_t)sqlite3_column_bytes(st, 1), count;
	struct words_spec spec;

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

static int sift_rows(struct sqlite_find *f, int statement, uint64_t first, uint8_t may[SPAN_IDS])
{
	const struct dtss_task_query *q = f->query;
	sqlite3_stmt *st = f->s->statements[statement];
	int rc = sqlite3_bind_int64(st, 2, (sqlite3_int64)(first + SPAN_IDS - 1));

	f->cost += SPAN_IDS / SIFT_ROWS;
	if (rc == SQLITE_OK)
		rc = sqlite_ask(f->s, statement, first);
	for (; rc == SQLITE_ROW; rc = sqlite3_step(st)) {
		uint8_t *one = &may[(uint64_t)sqlite3_column_int64(st, 0) - first];

		if (*one && statement == STATEMENT_SPECS_OF)
			*one = (uint8_t)sift_spec(f, st);
		else if (*one)
			*one = sqlite_text_is(st, 1, q->queue) && sqlite_name_passes(st, 2, q) &&
			       (q->worker == NULL || sift_worker(st, q->worker));
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_DONE ? DTSS_OK : sqlite_fail(f->s, f->s->reader, rc);
}

int sqlite_find_sift(struct sqlite_find *f, uint64_t first, const uint8_t *marks, uint8_t ret_may[SPAN_IDS])
{
	const struct dtss_task_query *q = f->query;
	int error = DTSS_OK;
	size_t i, count = 0;

	for (i = 0; i < SPAN_IDS; i++) {
		ret_may[i] = f->marks[marks[i]];
		count += ret_may[i];
	}
	if (count < SIFT_MIN)
		return DTSS_OK;
	if (q->queue != NULL || q->name != NULL || q->search != NULL || q->worker != NULL)
		error = sift_rows(f, q->worker != NULL ? STATEMENT_ROWS_OF : STATEMENT_NAMES_OF, first, ret_may);
	if (error == DTSS_OK && (q->label_name != NULL || q->group != NULL || q->key != NULL || q->depends_on.v != 0 ||
				 (q->search != NULL && memchr(ret_may, 1, SPAN_IDS) != NULL)))
		error = sift_rows(f, STATEMENT_SPECS_OF, first, ret_may);
	return error;
}
