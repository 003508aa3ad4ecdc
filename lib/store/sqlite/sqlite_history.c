/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite.h"

/*
 * The row of a finished task. What its columns say stands in records, some of which were written long before:
 *
 *      TASK ──► state, finished        SPEC ──► queue, name
 *      size: the bytes of TASK, SPEC and all ATTEMPTs, and of the output by the fence of each ATTEMPT
 *
 * Most tasks finish soon after they were submitted, and were tried once, without output. So what the newest specifications
 * say is remembered, and the other tables are looked at only for those of which they may know something.
 */
struct sqlite_finished {
	const struct dtss_record *task;
	const void *first; /* the record of its first attempt; NULL: it was never tried */
	size_t first_len;
	struct record_end end;
	uint8_t *words; /* what it is found by goes there */
	uint64_t size;
};

/* ---- attempts and their output ---- */

static uint64_t sqlite_attempt_read(struct sqlite_finished *f, const void *attempt, size_t len)
{
	struct wire_in in = wire_part(attempt, len);
	struct words_text worker;
	uint64_t fence;

	(void)wire_take(&in, RECORD_FENCE_AT);
	fence = wire_get64(&in);
	(void)wire_take(&in, RECORD_WORKER_AT - RECORD_FENCE_AT - 8);
	worker = words_get_text(&in);
	if (!in.failed)
		words_put(f->words, word_of(WORD_WORKER, worker.text, worker.len));
	return fence;
}

static int sqlite_add_attempt(struct sqlite_store *s, struct sqlite_finished *f, const void *data, size_t len)
{
	uint64_t fence = sqlite_attempt_read(f, data, len);
	int rc;

	f->size += len;
	if (fence > s->logged)
		return SQLITE_OK;
	rc = sqlite_ask(s, STATEMENT_OUTPUT_OF, fence);
	if (rc == SQLITE_ROW)
		f->size += (uint64_t)sqlite3_column_int64(s->statements[STATEMENT_OUTPUT_OF], 0);
	(void)sqlite3_reset(s->statements[STATEMENT_OUTPUT_OF]); /* says the same again */
	return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

/* All but the first. */
static int sqlite_add_attempts(struct sqlite_store *s, struct sqlite_finished *f)
{
	sqlite3_stmt *st = s->statements[STATEMENT_OTHERS_OF];
	int rc = sqlite_ask(s, STATEMENT_OTHERS_OF, f->task->id);

	while (rc == SQLITE_ROW) {
		rc = sqlite_add_attempt(s, f, sqlite3_column_blob(st, 0), (size_t)sqlite3_column_bytes(st, 0));
		if (rc == SQLITE_OK)
			rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* ---- specifications ---- */

/* 0: the record is damaged, which whoever reads it will find. */
static int sqlite_spec_open(struct words_spec *words, const void *data, size_t len)
{
	return len >= RECORD_SPEC_AT && words_open(words, (const uint8_t *)data + RECORD_SPEC_AT, len - RECORD_SPEC_AT);
}

static struct sqlite_spec sqlite_spec_of(const struct words_spec *words, size_t len)
{
	struct sqlite_spec spec;

	spec.name = words->name.text != NULL ? words->name.text : "";
	spec.queue = words->queue.text != NULL ? words->queue.text : "";
	spec.name_len = (uint32_t)words->name.len;
	spec.queue_len = (uint32_t)words->queue.len;
	spec.size = len;
	return spec;
}

void sqlite_history_learn(struct sqlite_store *s, const struct dtss_record *record)
{
	struct sqlite_known *known = &s->known[record->id % SQLITE_KNOWN_MAX];
	uint64_t ancestors[WORDS_ANCESTORS_MAX];
	struct words_spec words;
	const uint8_t *ids;
	size_t i, ancestor_count;

	known->id = 0;
	if (!sqlite_spec_open(&words, record->data, record->len))
		return;
	ancestor_count = words_ancestors(&words, ancestors);
	if (2 + 2 * (uint64_t)words.labels + words.dependencies + ancestor_count > SQLITE_KNOWN_WORDS ||
	    words.name.len + words.queue.len > sizeof known->text)
		return;
	known->id = record->id;
	known->spec = sqlite_spec_of(&words, record->len);
	known->words[0] = words_name(&words);
	known->words[1] = words_queue(&words);
	known->word_count = 2;
	if (words.labels > 0)
		known->word_count += (uint32_t)words_labels(&words, known->words + 2);
	for (i = words_dependencies(&words, &ids); i > 0; i--)
		known->words[known->word_count++] = word_of_dependency(wire_load64(ids + 8 * (i - 1)));
	for (i = 0; i < ancestor_count; i++)
		known->words[known->word_count++] = ancestors[i];
	memcpy(known->text, known->spec.name, known->spec.name_len);
	memcpy(known->text + known->spec.name_len, known->spec.queue, known->spec.queue_len);
	known->spec.name = known->text;
	known->spec.queue = known->text + known->spec.name_len;
}

void sqlite_history_end(struct sqlite_store *s)
{
	(void)sqlite3_reset(s->statements[STATEMENT_SPECS_FROM]); /* Its error has been returned before. */
	s->spec_at = 0;
}

/*
 * Moves STATEMENT_SPECS_FROM to a task's specification, and returns SQLITE_ROW, or SQLITE_DONE if there is none. The tasks of a
 * backlog finish in order, and a step to the next row costs far less than a search.
 */
static int sqlite_spec_find(struct sqlite_store *s, uint64_t id)
{
	sqlite3_stmt *st = s->statements[STATEMENT_SPECS_FROM];
	int rc;

	if (s->spec_at != 0 && id == s->spec_at + 1) {
		rc = sqlite3_step(st);
	} else {
		sqlite_history_end(s);
		rc = sqlite_ask(s, STATEMENT_SPECS_FROM, id);
	}
	if (rc == SQLITE_ROW && (uint64_t)sqlite3_column_int64(st, 1) != id)
		rc = SQLITE_DONE;
	s->spec_at = rc == SQLITE_ROW ? id : 0;
	return rc;
}

/* ---- the row ---- */

static int sqlite_finished_put(struct sqlite_store *s, const struct sqlite_finished *f, const struct sqlite_spec *spec)
{
	struct record_links links = record_links(f->task->data, f->task->len);
	struct sqlite_row row = {
		.record = f->task,
		.first = f->first,
		.first_len = f->first_len,
		.spec = *spec,
		.finished_ns = f->end.finished_ns,
		.size = f->size + spec->size,
		.successor = links.successor,
		.culprit = links.culprit,
		.state = f->end.state,
	};
	int rc = sqlite_row_add(s, SQLITE_LIST_HISTORY, &row);

	return rc == SQLITE_OK ? sqlite_tally(s, spec->queue, spec->queue_len, row.state, 1, (int64_t)row.size) : rc;
}

/* With what its specification says. */
static int sqlite_finished_ask(struct sqlite_store *s, const struct sqlite_finished *f)
{
	sqlite3_stmt *st = s->statements[STATEMENT_SPECS_FROM];
	struct sqlite_spec spec = { .name = "", .queue = "" };
	struct words_spec words;
	int rc = sqlite_rows_write(s, SQLITE_LIST_SPEC);

	if (rc == SQLITE_OK)
		rc = sqlite_spec_find(s, f->task->id);
	if (rc == SQLITE_ROW) {
		const void *data = sqlite3_column_blob(st, 0);
		size_t len = (size_t)sqlite3_column_bytes(st, 0);

		if (sqlite_spec_open(&words, data, len)) {
			spec = sqlite_spec_of(&words, len);
			words_put_spec(f->words, (const uint8_t *)data + RECORD_SPEC_AT, len - RECORD_SPEC_AT);
		}
	}
	s->early |= rc == SQLITE_DONE;
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? sqlite_finished_put(s, f, &spec) : rc;
}

static int sqlite_finished_name(struct sqlite_store *s, const struct sqlite_finished *f)
{
	const struct sqlite_known *known = &s->known[f->task->id % SQLITE_KNOWN_MAX];
	uint32_t i;

	if (known->id != f->task->id)
		return sqlite_finished_ask(s, f);
	for (i = 0; i < known->word_count; i++)
		words_put(f->words, known->words[i]);
	return sqlite_finished_put(s, f, &known->spec);
}

/* Its first attempt is in f. */
static int sqlite_finished_read(struct sqlite_store *s, struct sqlite_finished *f)
{
	int rc;

	if (!record_end(f->task->data, f->task->len, &f->end))
		return SQLITE_CORRUPT;
	rc = sqlite_index_add(s, f->task->id, &f->end, &f->words);
	f->size = f->task->len;
	if (rc == SQLITE_OK && f->first != NULL)
		rc = sqlite_add_attempt(s, f, f->first, f->first_len);
	if (rc == SQLITE_OK && f->end.attempts > 1)
		rc = sqlite_add_attempts(s, f);
	return rc == SQLITE_OK ? sqlite_finished_name(s, f) : rc;
}

int sqlite_history_put(struct sqlite_store *s, const struct dtss_record *task, const struct dtss_record *first)
{
	struct sqlite_finished f = { .task = task };
	sqlite3_stmt *st = s->statements[STATEMENT_FIRST_OF];
	int rc;

	if (first != NULL) {
		f.first = first->data;
		f.first_len = first->len;
		return sqlite_finished_read(s, &f);
	}
	rc = sqlite_rows_write_all(s);
	if (rc == SQLITE_OK)
		rc = sqlite_ask(s, STATEMENT_FIRST_OF, task->id);
	if (rc == SQLITE_ROW) {
		f.first = sqlite3_column_blob(st, 0); /* valid until the reset */
		f.first_len = (size_t)sqlite3_column_bytes(st, 0);
	}
	if (rc == SQLITE_ROW || rc == SQLITE_DONE)
		rc = sqlite_finished_read(s, &f);
	if (rc == SQLITE_OK)
		rc = sqlite_rows_write(s, SQLITE_LIST_HISTORY);
	(void)sqlite3_reset(st); /* says the same again */
	return rc;
}
