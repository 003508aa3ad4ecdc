/* SPDX-License-Identifier: MIT */
#include "dtssd/events/cell_page.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/events/cursor.h"
#include "dtssd/events/line.h"
#include "dtssd/events/merged.h"
#include "dtssd/http/cell_members.h"

#define CURSOR_LATEST "latest"
#define STORE_DIGITS 8

/* The events of one cell. A response of the node is short-lived, so they are encoded at once. */
struct part {
	struct ask ask;
	uint32_t cell;
	char store[STORE_DIGITS + 1]; /* with a cursor: the store that it names, and then the one that has responded */
	struct text lines;
	struct text times; /* an int64_t for each line: its time or, in a numbered page, its number */
	size_t line_at, time_at;
	int is_latest;  /* Only its latest number is wanted. */
	int has_more;   /* The cell has later events than these. */
	uint64_t known; /* in a survey: the cell's latest event that had a number at the start */
	uint64_t last;  /* the cell's latest event; in a numbered page, the last one that is wanted */
};

struct cell_page {
	struct event_query query;
	struct text spans; /* of a numbered page: struct merged_span */
	void (*then)(struct exchange *x);
	int is_tolerant; /* The survey leaves out any cell that fails. */
	size_t count;
	struct part parts[];
};

static void page_free(void *state)
{
	struct cell_page *page = state;

	for (size_t i = 0; i < page->count; i++) {
		text_fini(&page->parts[i].lines);
		text_fini(&page->parts[i].times);
	}
	text_fini(&page->spans);
	free(page);
}

static int64_t next_time(const struct part *part)
{
	int64_t time;

	memcpy(&time, part->times.bytes + part->time_at, sizeof time);
	return time;
}

/* Returns the part whose next event is the oldest, or NULL. */
static struct part *next_part(struct cell_page *page)
{
	struct part *oldest = NULL;

	for (struct part *part = page->parts; part < page->parts + page->count; part++)
		if (part->line_at < part->lines.len && (!oldest || next_time(part) < next_time(oldest)))
			oldest = part;
	return oldest;
}

/* The page ends with the last event of a cell that has more. So the next page has no older event than this one. */
static void page_reply(struct exchange *x, struct cell_page *page)
{
	struct text t = { 0 };

	text_add(&t, "", 0);
	for (struct part *part; (part = next_part(page));) {
		const char *line = part->lines.bytes + part->line_at;
		const size_t len = (size_t)((char *)memchr(line, '\n', part->lines.len - part->line_at) + 1 - line);

		cursor_label(&t, part->cell, part->store, line, len);
		part->line_at += len;
		part->time_at += sizeof(int64_t);
		if (part->has_more && part->line_at == part->lines.len)
			break;
	}
	reply_text(x, MHD_HTTP_OK, "application/x-ndjson", t.bytes, t.len);
}

static void part_fill(struct part *part, struct dtss_node *node, const struct dtss_answer *answer,
		      const struct event_filter *filter)
{
	const size_t count = answer->u.events.count;

	for (size_t i = 0; i < count; i++)
		if (event_line_filtered(&part->lines, node, answer, i, answer->u.events.events[i].seq, filter))
			text_add(&part->times, (const char *)&answer->u.events.events[i].wall_ns, sizeof(int64_t));
	part->has_more = count > 0 && answer->u.events.events[count - 1].seq < answer->u.events.last;
}

static void part_fill_latest(struct part *part, uint64_t seq)
{
	const struct dtss_event mark = { .seq = seq,
					 .wall_ns = part->ask.exchange->server->now.wall_ns,
					 .type = DTSS_EVENT_VALUE };

	event_line(&part->lines, &mark, NULL, NULL);
	text_add(&part->times, (const char *)&mark.wall_ns, sizeof mark.wall_ns);
}

static void reply_gone(struct exchange *x, const struct part *part, uint64_t latest)
{
	char expected[PROBLEM_EXPECTED_MAX];
	struct problem p;

	(void)snprintf(expected, sizeof expected,
		       "a number for cell %u whose later events are still stored; its latest event is %llu", part->cell,
		       (unsigned long long)latest);
	problem_field(&p, DTSS_E_COMPACTED, "cursor", expected);
	p.reason = DTSS_REASON_EVENTS_EVICTED;
	p.cell = part->cell;
	reply_problem(x, &p);
}

/* A restored store uses the numbers after its backup again, for other events. Returns 1 after replying with an error. */
static int part_is_restored(struct exchange *x, struct part *part)
{
	char actual[sizeof part->store], expected[PROBLEM_EXPECTED_MAX];

	(void)snprintf(actual, sizeof actual, "%08x", members_store(x->server, part->cell));
	if (!part->store[0] || strcmp(part->store, actual) == 0) {
		memcpy(part->store, actual, sizeof actual);
		return 0;
	}
	(void)snprintf(expected, sizeof expected,
		       "a position in store %s, because cell %u was restored or replaced; read the current state again",
		       actual, part->cell);
	reply_field(x, DTSS_E_COMPACTED, "cursor", expected);
	return 1;
}

/* Returns 1 if the response's header will name the cell. */
static int is_missing(const struct exchange *x, const struct part *part)
{
	return x->missing[part->cell / 8] >> part->cell % 8 & 1;
}

static void part_done(struct exchange *x, const struct part *part)
{
	if (!x->status && (part->lines.failed || part->times.failed))
		reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
	if (!x->status && x->asked == 0)
		page_reply(x, x->state);
}

static void part_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct cell_page *page = x->state;
	struct part *part = &page->parts[x->answer_index];

	if (!x->connection || x->status)
		return;
	if ((answer->result == 0 || answer->result == DTSS_E_COMPACTED) && part_is_restored(x, part))
		return;
	if (part->is_latest && (answer->result == 0 || answer->result == DTSS_E_COMPACTED))
		part_fill_latest(part, answer->u.events.last);
	else if (answer->result == 0)
		part_fill(part, x->server->node, answer, &page->query.filter);
	else if (answer->result == DTSS_E_COMPACTED)
		reply_gone(x, part, answer->u.events.last);
	else if (!(x->cell_flags & DTSS_CELLS_PARTIAL) || !is_missing(x, part) || page->count == 1)
		reply_refusal(x, answer, NULL);
	part_done(x, part);
}

/* "SEQ:STORE". Only the start and the end mean the same in every store. */
static int is_position(const char *text)
{
	const size_t digits = strspn(text, "0123456789");

	if (digits > 0 && digits < 16 && text[digits] == ':')
		return strlen(text + digits + 1) == STORE_DIGITS &&
		       strspn(text + digits + 1, "0123456789abcdef") == STORE_DIGITS;
	return strcmp(text, "0") == 0 || strcmp(text, CURSOR_LATEST) == 0;
}

static void reply_code(struct exchange *x, int rc)
{
	reply_refusal(x, &(struct dtss_answer){ .type = DTSS_REQUEST_EVENTS, .result = rc }, NULL);
}

/* A number that the cell has not reached is the cheapest way to ask for its latest one. */
static void part_ask(struct exchange *x, struct part *part, uint64_t after, uint32_t limit)
{
	const struct event_query *query = &((const struct cell_page *)x->state)->query;
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS, .cell_flags = DTSS_CELLS_ONE, .cell = part->cell };
	int rc;

	request.u.events.after = part->is_latest ? JSON_INTEGER_MAX : after;
	request.u.events.limit = limit;
	request.describe = query->names || event_filter_is_set(&query->filter);
	rc = exchange_put(x, &part->ask, &request);
	if (rc != 0)
		reply_code(x, rc);
}

/* Returns the exchange's new state, which has a part for each cell; or NULL after replying with an error. */
static struct cell_page *page_new(struct exchange *x, const struct event_query *query)
{
	struct members members;
	struct cell_page *page;

	members_asked(x, &members);
	page = calloc(1, sizeof *page + members.count * sizeof page->parts[0]);
	if (!page) {
		reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
		return NULL;
	}
	*page = (struct cell_page){ .query = *query, .count = members.count };
	page->query.limit = query->limit ? query->limit : DTSS_EVENTS_MAX;
	for (size_t i = 0; i < members.count; i++)
		page->parts[i] = (struct part){ .ask = { x, i }, .cell = members.cells[i] };
	x->state = page;
	x->release = page_free;
	return page;
}

void cell_page_open(struct exchange *x, const struct event_query *query)
{
	char position[CURSOR_POSITION_MAX];
	struct cell_page *page;

	if (strcmp(query->cursor, CURSOR_LATEST) != 0 && !cursor_is_valid(query->cursor, is_position)) {
		reply_field(x, DTSS_E_INVALID, "cursor",
			    CURSOR_LATEST
			    ", or at most one CELL:SEQ:STORE for each cell, such as 0:1041:9f2c41d0,1:77:5be07a13");
		return;
	}
	if (cursor_refuses_cells(x, "cursor", query->cursor))
		return;
	for (uint32_t cell = 0; cell < DTSS_CELLS_MAX; cell++)
		x->missing[cell / 8] |= (uint8_t)(cursor_names_removed(x, query->cursor, cell) << cell % 8);
	page = page_new(x, query);
	x->answered = part_answered;
	for (size_t i = 0; page && !x->status && i < page->count; i++) {
		struct part *part = &page->parts[i];
		const uint32_t share = page->query.limit / (uint32_t)page->count;

		cursor_position(query->cursor, part->cell, position);
		part->is_latest = strcmp(position, CURSOR_LATEST) == 0 || strcmp(query->cursor, CURSOR_LATEST) == 0;
		if (strchr(position, ':'))
			memcpy(part->store, strchr(position, ':') + 1, sizeof part->store);
		part_ask(x, part, strtoull(position, NULL, 10), share > 0 ? share : 1);
	}
}

/* ---- one sequence of numbers for all cells ---- */

/* After a restore, the numbers of a cell's events are wrong. A store that has kept its identity goes backwards. */
static void survey_finish(struct exchange *x, const struct cell_page *page)
{
	int rc = 0;

	for (const struct part *part = page->parts; part < page->parts + page->count; part++)
		if (part->last < part->known || merged_is_outdated(x->server, part->cell))
			rc = merged_begin(x->server);
	for (uint32_t cell = 0; cell < DTSS_CELLS_MAX; cell++) /* A removed cell may have had events without numbers. */
		if (x->server->merged->seqs[cell] > 0 &&
		    dtss_node_cell_reachable(x->server->node, cell) == DTSS_E_STATE)
			rc = merged_begin(x->server);
	if (rc != 0) {
		reply_code(x, rc);
		return;
	}
	for (const struct part *part = page->parts; part < page->parts + page->count; part++)
		merged_extend(x->server, part->cell, part->last);
	page->then(x);
}

static void survey_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct cell_page *page = x->state;
	struct part *part = &page->parts[x->answer_index];

	if (!x->connection || x->status)
		return;
	if (answer->result == 0 || answer->result == DTSS_E_COMPACTED)
		part->last = answer->u.events.last;
	else if (page->is_tolerant || (x->cell_flags & DTSS_CELLS_PARTIAL && is_missing(x, part)))
		part->known = 0;
	else
		reply_refusal(x, answer, NULL);
	if (!x->status && x->asked == 0)
		survey_finish(x, page);
}

static void survey_open(struct exchange *x, const struct event_query *query, void (*then)(struct exchange *x))
{
	const int rc = x->server->merged ? 0 : merged_begin(x->server);
	struct cell_page *page = rc == 0 ? page_new(x, query ? query : &(struct event_query){ 0 }) : NULL;

	if (rc != 0)
		reply_code(x, rc);
	x->answered = survey_answered;
	for (size_t i = 0; page && !x->status && i < page->count; i++) {
		page->then = then;
		page->is_tolerant = query == NULL;
		page->parts[i].is_latest = 1;
		page->parts[i].known = x->server->merged->seqs[page->parts[i].cell];
		part_ask(x, &page->parts[i], 0, 1);
	}
}

void cell_page_survey(struct exchange *x, void (*then)(struct exchange *x))
{
	survey_open(x, NULL, then);
}

static void reply_lost(struct exchange *x)
{
	reply_field(x, DTSS_E_COMPACTED, "after",
		    "a recent number from this scheduler process; continue from seq of /stats, or use a cursor");
}

static void numbered_fill(struct part *part, const struct cell_page *page, const struct dtss_answer *answer)
{
	const struct merged_span *span = (const void *)page->spans.bytes;

	for (size_t i = 0; i < answer->u.events.count && answer->u.events.events[i].seq <= part->last; i++) {
		const uint64_t seq = answer->u.events.events[i].seq;
		uint64_t number;

		while (span->cell != part->cell || seq > span->seq + span->count)
			span++;
		number = span->number + seq - span->seq;
		if (event_line_filtered(&part->lines, part->ask.exchange->server->node, answer, i, number,
					&page->query.filter))
			text_add(&part->times, (const char *)&number, sizeof number);
		part->has_more = seq < part->last;
	}
}

static void numbered_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct cell_page *page = x->state;
	struct part *part = &page->parts[x->answer_index];

	if (!x->connection || x->status)
		return;
	if (answer->result == 0 && !merged_is_outdated(x->server, part->cell))
		numbered_fill(part, page, answer);
	if (answer->result != 0 && answer->result != DTSS_E_COMPACTED)
		reply_refusal(x, answer, NULL);
	else if (part->lines.len == 0 && !part->lines.failed)
		reply_lost(x);
	part_done(x, part);
}

/* Asks the cell for its events in the page's spans. Returns the number of those spans. */
static size_t numbered_ask(struct exchange *x, const struct cell_page *page, struct part *part)
{
	const struct merged_span *spans = (const void *)page->spans.bytes;
	uint64_t after = 0;
	size_t count = 0;

	for (size_t i = 0; i < page->spans.len / sizeof *spans; i++) {
		if (spans[i].cell != part->cell)
			continue;
		after = count++ ? after : spans[i].seq;
		part->last = spans[i].seq + spans[i].count;
	}
	part->is_latest = 0;
	if (count > 0)
		part_ask(x, part, after, (uint32_t)(part->last - after));
	return count;
}

static void numbered_read(struct exchange *x)
{
	struct cell_page *page = x->state;
	size_t asked = 0;

	x->answered = numbered_answered;
	if (merged_read(x->server, page->query.after, page->query.limit, &page->spans) != 0)
		reply_lost(x);
	else if (page->spans.failed)
		reply_code(x, DTSS_E_NOMEM);
	for (size_t i = 0; !x->status && i < page->count; i++)
		asked += numbered_ask(x, page, &page->parts[i]);
	if (!x->status && asked < page->spans.len / sizeof(struct merged_span))
		reply_lost(x); /* A cell has been removed. */
	else if (!x->status && asked == 0)
		page_reply(x, page);
}

void cell_page_numbered(struct exchange *x, const struct event_query *query)
{
	survey_open(x, query, numbered_read);
}
