/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/record.h"
#include "store/sqlite/sqlite_find.h"

/*
 * Tasks by when they finished, of which the index has thousands of rows between two that pass. Few spans may have them, and
 * each tells between which times its tasks finished:
 *
 *      time ─────────────────────────────────────────►  newest first
 *      span 7              ├───────────────────────┤    looked through first
 *      span 5      ├──────────┤                         then this one, unless the page is full with later ones
 *                             └ edge: what finished later is all known
 *
 * When it has cost enough before that, what is known for certain is the page.
 */
#define RARE_COST_MAX (2 * DTSS_SCAN_MAX)

struct rare_span {
	int64_t edge;   /* nothing in it comes before that */
	uint64_t first; /* id */
	uint8_t marks[SPAN_IDS];
};

struct rare {
	struct sqlite_find *f;
	struct rare_span *spans;
	size_t span_count;
	size_t span_cap;
	struct spot spots[DTSS_LIST_MAX]; /* the first of those that pass */
	size_t count;
};

/* All that finished in the span comes behind it. */
static struct spot rare_edge(const struct dtss_task_query *q, int64_t ns)
{
	struct spot spot = { ns, q->order == DTSS_ORDER_NEWEST ? UINT64_MAX : 0 };

	return spot;
}

/* ---- the spans ---- */

static int rare_oldest(const void *a, const void *b)
{
	const struct rare_span *x = a, *y = b;

	return x->edge < y->edge ? -1 : x->edge > y->edge;
}

static int rare_newest(const void *a, const void *b)
{
	return rare_oldest(b, a);
}

static int rare_wanted(const struct sqlite_find *f, const uint8_t *marks)
{
	size_t i = 0;

	while (i < SPAN_IDS && !f->marks[marks[i]])
		i++;
	return i < SPAN_IDS;
}

/* Takes the span that the statement stands on, if it may have something. DTSS_E_NOMEM. */
static int rare_take(struct rare *r, sqlite3_stmt *st)
{
	const uint8_t *marks = sqlite3_column_blob(st, 0);
	struct rare_span *span;

	if (marks == NULL || sqlite3_column_bytes(st, 0) != SPAN_IDS || !rare_wanted(r->f, marks) ||
	    !sqlite_span_has(r->f, st))
		return DTSS_OK;
	if (sqlite_grow((void **)&r->spans, &r->span_cap, r->span_count, sizeof *r->spans) < 0)
		return DTSS_E_NOMEM;
	span = &r->spans[r->span_count++];
	span->edge = sqlite3_column_int64(st, r->f->query->order == DTSS_ORDER_NEWEST ? 4 : 3);
	span->first = (uint64_t)sqlite3_column_int64(st, 2) * SPAN_IDS;
	memcpy(span->marks, marks, SPAN_IDS);
	return DTSS_OK;
}

/* Those that may have something behind the cursor. */
static int rare_collect(struct rare *r)
{
	struct sqlite_find *f = r->f;
	const struct dtss_task_query *q = f->query;
	int newest = q->order == DTSS_ORDER_NEWEST, error = DTSS_OK;
	int64_t since = newest ? q->since_ns : f->last.ns, until = newest ? f->last.ns : q->until_ns;
	sqlite3_stmt *st = f->s->statements[STATEMENT_SPAN_WITHIN];
	int rc = sqlite3_bind_int64(st, 2, until != 0 ? until : INT64_MAX);

	if (rc == SQLITE_OK)
		rc = sqlite_ask(f->s, STATEMENT_SPAN_WITHIN, (uint64_t)since);
	while (rc == SQLITE_ROW && error == DTSS_OK) {
		error = rare_take(r, st);
		if (error == DTSS_OK)
			rc = sqlite3_step(st);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (error == DTSS_OK && rc != SQLITE_DONE)
		return sqlite_fail(f->s, f->s->reader, rc);
	if (r->span_count > 0)
		qsort(r->spans, r->span_count, sizeof r->spans[0], newest ? rare_newest : rare_oldest);
	return error;
}

/* ---- their tasks ---- */

/* Is among the first if it passes. DTSS_OK, or an error. */
static int rare_look(struct rare *r, uint64_t id)
{
	struct sqlite_find *f = r->f;
	struct sqlite_mark mark = sqlite_mark(f->s);
	int passes = sqlite_find_look(f, id);
	struct record_end end;
	struct spot spot;

	if (passes <= 0)
		return passes;
	if (!record_end(f->s->records[mark.count].data, f->s->records[mark.count].len, &end))
		return sqlite_damage(f->s, DTSS_E_CORRUPT);
	f->cost += SQLITE_COST_QUERY;
	sqlite_rewind(f->s, &mark);
	spot = query_spot(f->query, id, end.finished_ns);
	if (query_in_time(f->query, end.finished_ns) && query_before(f->query, f->last, spot))
		r->count = query_keep(f->query, r->spots, r->count, f->query->limit, spot);
	return DTSS_OK;
}

static int rare_look_through(struct rare *r, const struct rare_span *span)
{
	uint8_t may[SPAN_IDS];
	int error = sqlite_find_sift(r->f, span->first, span->marks, may);
	uint32_t i;

	for (i = 0; i < SPAN_IDS && error == DTSS_OK; i++)
		if (may[i])
			error = rare_look(r, span->first + i);
	return error;
}

/* The last of all that finished before the edge becomes the cursor: 1; 0: it would not go on; or an error. */
static int rare_go_on(struct rare *r, struct spot edge)
{
	struct sqlite_find *f = r->f;
	int newest = f->query->order == DTSS_ORDER_NEWEST;
	struct spot spot = { 0, 0 };
	sqlite3_stmt *st;
	int rc = sqlite_find_index(f, !newest, edge, newest ? INT64_MAX : 1, &st);

	if (rc == SQLITE_ROW) {
		spot.id = (uint64_t)sqlite3_column_int64(st, 0);
		spot.ns = sqlite3_column_int64(st, 1);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		return sqlite_fail(f->s, f->s->reader, rc);
	if (rc == SQLITE_DONE || !query_before(f->query, f->last, spot))
		return 0;
	f->last = spot;
	f->more = 1;
	return 1;
}

/* Chooses the first of all. Behind *ret_end nothing is certain. */
static int rare_choose(struct rare *r, struct spot *ret_end)
{
	struct sqlite_find *f = r->f;
	const struct dtss_task_query *q = f->query;
	int error = DTSS_OK;
	size_t i;

	f->cost = 0;
	for (i = 0; i < r->span_count && error == DTSS_OK; i++) {
		struct spot edge = rare_edge(q, r->spans[i].edge);
		int some = r->count > 0 && query_before(q, r->spots[0], edge);

		*ret_end = edge;
		f->more = 1;
		if ((r->count == q->limit && query_before(q, r->spots[r->count - 1], edge)) ||
		    (some && f->cost >= DTSS_SCAN_MAX))
			return DTSS_OK;
		if (f->cost >= DTSS_SCAN_MAX)
			error = rare_go_on(r, edge);
		/* Spans that overlap in time allow no cursor, so the next page goes on through the index. */
		if (error > 0 || (error == DTSS_OK && f->cost >= RARE_COST_MAX))
			return DTSS_OK;
		if (error == DTSS_OK)
			error = rare_look_through(r, &r->spans[i]);
	}
	*ret_end = query_end(q);
	f->more = r->count == q->limit; /* others may have fallen out */
	return error;
}

/* Their records. */
static int rare_page(struct rare *r, struct spot end)
{
	struct sqlite_find *f = r->f;
	int error = DTSS_OK;
	size_t i;

	f->cost = 0;
	for (i = 0; i < r->count && error == DTSS_OK; i++) {
		if (!query_before(f->query, r->spots[i], end) || !sqlite_find_on(f, 0))
			break;
		f->last = r->spots[i];
		error = sqlite_find_task(f, f->last.id);
	}
	return error;
}

int sqlite_find_rare(struct sqlite_find *f)
{
	struct rare *r = calloc(1, sizeof *r);
	struct spot end;
	int error;

	if (r == NULL)
		return DTSS_E_NOMEM;
	r->f = f;
	error = rare_collect(r);
	if (error == DTSS_OK)
		error = rare_choose(r, &end);
	if (error == DTSS_OK)
		error = rare_page(r, end);
	free(r->spans);
	free(r);
	return error;
}
