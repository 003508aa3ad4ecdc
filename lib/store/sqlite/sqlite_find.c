/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/record.h"
#include "store/contract.h"
#include "store/sqlite/sqlite_find.h"

/*
 * A page of the history: which ids come next, and which of them pass.
 *
 *      by id     span ──► steps over what has none of the states, or lacks a word ──┐   columns ──► records ──► page
 *                sqlite_sift.c: its rows, all at once ──────────────────────────────┤
 *      by time   history_finished ──► what their spans say ─────────────────────────┤
 *                when that gives nothing for long: sqlite_rare.c ───────────────────┘
 *
 * It ends at the limit, where it is long enough, or when it has cost enough; then, and only if there is more to look at, the
 * answer has a cursor.
 */
int sqlite_find_on(struct sqlite_find *f, uint32_t cost)
{
	if (f->found == f->query->limit || f->bytes >= DTSS_LIST_BYTES_MAX || f->cost >= DTSS_SCAN_MAX) {
		f->more = 1;
		return 0;
	}
	f->cost += cost;
	return 1;
}

/* ---- one task ---- */

int sqlite_text_is(sqlite3_stmt *st, int column, const char *wanted)
{
	const unsigned char *text = wanted != NULL ? sqlite3_column_text(st, column) : NULL;

	return wanted == NULL || (text != NULL && strcmp((const char *)text, wanted) == 0);
}

int sqlite_name_passes(sqlite3_stmt *st, int column, const struct dtss_task_query *q)
{
	const char *name = q->search != NULL ? (const char *)sqlite3_column_text(st, column) : "";

	return name != NULL && (name[0] == '\0' || query_in_name(q, name, strlen(name))) &&
	       sqlite_text_is(st, column, q->name);
}

/* 1 when it passes what the columns tell, 0, or an error. */
static int sqlite_find_columns(struct sqlite_find *f, uint64_t id)
{
	const struct dtss_task_query *q = f->query;
	sqlite3_stmt *st = f->s->statements[STATEMENT_COLUMNS_OF];
	struct record_end end;
	int rc, passes = 0;

	if (q->queue == NULL && q->name == NULL && q->search == NULL && q->causes == 0)
		return 1;
	f->cost += SQLITE_COST_QUERY;
	rc = sqlite_ask(f->s, STATEMENT_COLUMNS_OF, id);
	if (rc == SQLITE_ROW && sqlite_text_is(st, 0, q->queue) && sqlite_name_passes(st, 1, q)) {
		const void *data = sqlite3_column_blob(st, 2);

		passes = data != NULL && record_end(data, (size_t)sqlite3_column_bytes(st, 2), &end) &&
			 query_in_sets(q, end.state, end.cause);
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? passes : sqlite_fail(f->s, f->s->reader, rc);
}

/* 1 when the records from `from` on pass what only they tell, 0, or an error. */
static int sqlite_find_records(const struct sqlite_find *f, size_t from)
{
	struct sqlite_store *s = f->s;

	if (!query_needs_records(f->query))
		return 1;
	return sqlite_damage(s, contract_records_match(f->query, s->records + from, s->record_count - from,
						       dtss_mem_libc()));
}

int sqlite_find_look(struct sqlite_find *f, uint64_t id)
{
	struct sqlite_mark mark = sqlite_mark(f->s);
	uint8_t may = 1;
	int passes = f->query->flags & QUERY_HINTED ? sqlite_sift_range(f, id, 1, &may) : DTSS_OK;

	if (passes == DTSS_OK && may)
		passes = sqlite_find_columns(f, id);
	if (passes <= 0)
		return passes;
	passes = sqlite_task_get(f->s, id);
	if (passes == DTSS_OK)
		passes = sqlite_find_records(f, mark.count);
	if (passes > 0)
		return passes;
	f->cost += SQLITE_COST_TASK + (uint32_t)(f->s->record_count - mark.count);
	sqlite_rewind(f->s, &mark);
	return passes;
}

static int sqlite_find_ended(struct sqlite_find *f, uint64_t id)
{
	struct sqlite_store *s = f->s;
	sqlite3_stmt *st = s->statements[STATEMENT_ENDED_OF];
	int error = sqlite_grow((void **)&s->ended, &s->ended_cap, s->ended_count, sizeof *s->ended);
	int rc = error == DTSS_OK ? sqlite_ask(s, STATEMENT_ENDED_OF, id) : SQLITE_DONE;

	if (rc == SQLITE_ROW) {
		const void *queue = sqlite3_column_text(st, 0);
		size_t len = (size_t)sqlite3_column_bytes(st, 0) + 1;
		char *copy = queue != NULL ? sqlite_bytes(s, len) : NULL;

		error = copy != NULL ? DTSS_OK : DTSS_E_NOMEM;
		if (copy != NULL)
			s->ended[s->ended_count++] = (struct dtss_ended){
				.id = id,
				.queue = memcpy(copy, queue, len),
				.state = (uint32_t)sqlite3_column_int(st, 1),
				.finished_ns = sqlite3_column_int64(st, 2),
				.bytes = (uint64_t)sqlite3_column_int64(st, 3),
			};
	}
	(void)sqlite3_reset(st); /* says the same again */
	f->found += error == DTSS_OK;
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? error : sqlite_fail(s, s->reader, rc);
}

int sqlite_find_task(struct sqlite_find *f, uint64_t id)
{
	size_t from = f->s->record_count;
	int whole = !f->brief || query_needs_records(f->query);
	struct sqlite_mark mark = sqlite_mark(f->s);
	int passes = whole ? sqlite_find_look(f, id) : sqlite_find_columns(f, id);

	if (passes > 0 && f->brief) {
		sqlite_rewind(f->s, &mark);
		return sqlite_find_ended(f, id);
	}
	if (passes <= 0)
		return passes;
	f->found++;
	for (; from < f->s->record_count; from++)
		f->bytes += f->s->records[from].len;
	return DTSS_OK;
}

/* ---- by id ---- */

int sqlite_span_has(const struct sqlite_find *f, sqlite3_stmt *st)
{
	const void *words = f->word_count > 0 ? sqlite3_column_blob(st, 1) : NULL;
	size_t unindexed = f->query->depends_on.v != 0 &&
			   (uint64_t)sqlite3_column_int64(st, 2) * SPAN_IDS < f->after_from;

	return words == NULL || sqlite3_column_bytes(st, 1) != WORDS_BYTES ||
	       words_have_all(words, f->words + unindexed, f->word_count - unindexed);
}

/* The tasks of a span, in the order of the query. 1: on to the next span; 0: the page ends; or an error. */
static int sqlite_find_span(struct sqlite_find *f, uint64_t first, const uint8_t *marks)
{
	int newest = f->query->order == DTSS_ORDER_NEWEST;
	struct spot spot = { 0, newest ? first : first + SPAN_IDS - 1 };
	uint8_t may[SPAN_IDS];
	uint32_t i;
	int error;

	if (!query_before(f->query, f->last, spot)) /* Its cost could end the page where it began. */
		return 1;
	error = sqlite_find_sift(f, first, marks, may);
	if (error < 0)
		return error;
	for (i = 0; i < SPAN_IDS; i++) {
		uint32_t at = newest ? SPAN_IDS - 1 - i : i;

		spot.id = first + at;
		if (!may[at] || !query_before(f->query, f->last, spot))
			continue;
		if (!sqlite_find_on(f, 0))
			return 0;
		f->last = spot;
		error = sqlite_find_task(f, spot.id);
		if (error < 0)
			return error;
	}
	return 1;
}

static int sqlite_find_by_id(struct sqlite_find *f)
{
	int newest = f->query->order == DTSS_ORDER_NEWEST, error = 1;
	int statement = newest ? STATEMENT_SPAN_DOWN : STATEMENT_SPAN_UP;
	uint64_t from = f->last.id < INT64_MAX ? f->last.id : INT64_MAX;
	sqlite3_stmt *st = f->s->statements[statement];
	int rc = sqlite_ask(f->s, statement, from / SPAN_IDS);

	while (rc == SQLITE_ROW && error > 0 && sqlite_find_on(f, SQLITE_COST_SPAN)) {
		uint64_t first = (uint64_t)sqlite3_column_int64(st, 2) * SPAN_IDS;
		const uint8_t *marks = sqlite3_column_blob(st, 0);

		if (marks != NULL && sqlite3_column_bytes(st, 0) == SPAN_IDS && sqlite_span_has(f, st))
			error = sqlite_find_span(f, first, marks);
		if (error <= 0)
			break;
		f->last.id = newest ? first : first + SPAN_IDS - 1;
		rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return sqlite_fail(f->s, f->s->reader, rc);
	return error < 0 ? error : DTSS_OK;
}

/* ---- by when they finished ---- */

/* Clears the marks of the tasks that cannot pass. DTSS_OK, or an error. */
static int sqlite_seen_sift(struct sqlite_find *f, struct sqlite_seen *seen)
{
	const uint32_t cost = f->cost;
	uint8_t may[SPAN_IDS];
	const int error = sqlite_find_sift(f, (seen->number - 1) * SPAN_IDS, seen->marks, may);

	for (size_t i = 0; i < SPAN_IDS; i++)
		seen->marks[i] = may[i] ? seen->marks[i] : 0;
	f->has_sifted |= f->cost != cost;
	return error;
}

/* May the task pass, by what its span tells? 1, 0, or an error. */
static int sqlite_find_seen(struct sqlite_find *f, uint64_t id)
{
	sqlite3_stmt *st = f->s->statements[STATEMENT_SPAN_OF];
	uint64_t number = id / SPAN_IDS;
	struct sqlite_seen *seen = &f->spans[number % SQLITE_SEEN];
	int rc;

	if (seen->number != number + 1) {
		f->cost += SQLITE_COST_SPAN;
		memset(seen, 0, sizeof *seen);
		rc = sqlite_ask(f->s, STATEMENT_SPAN_OF, number);
		if (rc == SQLITE_ROW && sqlite3_column_bytes(st, 0) == SPAN_IDS) {
			seen->has = sqlite_span_has(f, st);
			memcpy(seen->marks, sqlite3_column_blob(st, 0), SPAN_IDS);
			seen->number = number + 1;
		}
		(void)sqlite3_reset(st); /* says the same again */
		if (rc != SQLITE_ROW && rc != SQLITE_DONE)
			return sqlite_fail(f->s, f->s->reader, rc);
	}
	if (!seen->has || !f->marks[seen->marks[id % SPAN_IDS]])
		return 0;
	rc = ++seen->looks == SQLITE_SEEN_LOOKS ? sqlite_seen_sift(f, seen) : DTSS_OK;
	return rc < 0 ? rc : 1;
}

int sqlite_find_index(struct sqlite_find *f, uint32_t order, struct spot begin, int64_t end, sqlite3_stmt **ret_st)
{
	sqlite3_stmt *st = f->s->statements[order == DTSS_ORDER_NEWEST ? STATEMENT_TIME_DOWN : STATEMENT_TIME_UP];
	int rc = sqlite3_bind_int64(st, 1, begin.ns);

	*ret_st = st;
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 2, begin.id < INT64_MAX ? (sqlite3_int64)begin.id : INT64_MAX);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 3, end);
	return rc == SQLITE_OK ? sqlite3_step(st) : rc;
}

/* From the cursor, or where the time begins, to where it ends. */
static int sqlite_find_by_index(struct sqlite_find *f)
{
	const struct dtss_task_query *q = f->query;
	int newest = q->order == DTSS_ORDER_NEWEST, error = 1, rc;
	int64_t until = q->until_ns != 0 ? q->until_ns : INT64_MAX, since = q->since_ns != 0 ? q->since_ns : 1;
	struct spot begin = newest ? (struct spot){ until, 0 } : (struct spot){ since, 0 };
	sqlite3_stmt *st;

	if (query_before(q, begin, f->last))
		begin = f->last;
	rc = sqlite_find_index(f, q->order, begin, newest ? since : until, &st);
	while (rc == SQLITE_ROW && error >= 0 && sqlite_find_on(f, SQLITE_COST_ROW)) {
		f->last.id = (uint64_t)sqlite3_column_int64(st, 0);
		f->last.ns = sqlite3_column_int64(st, 1);
		error = sqlite_find_seen(f, f->last.id);
		if (error > 0)
			error = sqlite_find_task(f, f->last.id);
		if (error >= 0)
			rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return sqlite_fail(f->s, f->s->reader, rc);
	return error < 0 ? error : DTSS_OK;
}

static int sqlite_find_by_time(struct sqlite_find *f)
{
	const struct dtss_task_query *q = f->query;
	int error = sqlite_find_by_index(f);
	/* Most tasks succeed, so the spans find the others much sooner than the index does. */
	int sparse = !f->brief && q->states != 0 && !(q->states >> DTSS_TASK_SUCCEEDED & 1);

	if (error < 0 || !f->more || f->found == q->limit || f->bytes >= DTSS_LIST_BYTES_MAX ||
	    (f->found > 0 && !sparse) || f->has_sifted)
		return error;
	return sqlite_find_rare(f);
}

int sqlite_find(struct sqlite_store *s, const struct dtss_task_query *query, struct dtss_store_done *done)
{
	struct sqlite_find f;
	int error = DTSS_OK;

	memset(&f, 0, sizeof f);
	f.s = s;
	f.query = query;
	f.brief = done->type == DTSS_STORE_ENDED;
	f.last = query_begin(query);
	f.word_count = words_of_query(query, f.words);
	query_marks(query, f.marks);
	if (query->depends_on.v != 0)
		error = sqlite_after_from(s, &f.after_from);
	if (error == DTSS_OK && !query_unfinished_only(query))
		error = query_by_time(query) ? sqlite_find_by_time(&f) : sqlite_find_by_id(&f);
	if (f.brief) {
		done->u.ended.tasks = s->ended;
		done->u.ended.count = s->ended_count;
		done->u.ended.next = f.more ? f.last.id : 0;
		done->u.ended.next_ns = f.more ? f.last.ns : 0;
		return error;
	}
	done->u.rows.records = s->records;
	done->u.rows.count = s->record_count;
	done->u.rows.next = f.more ? f.last.id : 0;
	done->u.rows.next_ns = f.more ? f.last.ns : 0;
	return error;
}
