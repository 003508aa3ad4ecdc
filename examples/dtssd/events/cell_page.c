/* SPDX-License-Identifier: MIT */
#include "dtssd/events/cell_page.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/events/cursor.h"
#include "dtssd/events/line.h"
#include "dtssd/relay/members.h"

#define CURSOR_LATEST "latest"

/* The events of one cell. A response of the node is short-lived, so they are encoded at once. */
struct part {
	struct ask ask;
	uint32_t cell;
	struct text lines;
	struct text times; /* an int64_t for each line */
	size_t line_at, time_at;
	int is_latest; /* Only its latest number is wanted. */
	int has_more;  /* The cell has later events than these. */
};

struct cell_page {
	struct event_query query;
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

		cursor_label(&t, part->cell, line, len);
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
		if (event_line_filtered(&part->lines, node, answer, i, filter))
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
	struct problem p = { 0 };

	(void)snprintf(expected, sizeof expected,
		       "a number for cell %u whose later events are still stored; its latest event is %llu", part->cell,
		       (unsigned long long)latest);
	problem_field(&p, DTSS_E_COMPACTED, "cursor", expected);
	reply_problem(x, &p);
}

/* Returns 1 if the response's header will name the cell. */
static int is_missing(const struct exchange *x, const struct part *part)
{
	return x->missing[part->cell / 8] >> part->cell % 8 & 1;
}

static void part_answered(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	struct cell_page *page = x->state;
	struct part *part = &page->parts[index];

	if (!x->connection || x->status)
		return;
	if (part->is_latest && (answer->result == 0 || answer->result == DTSS_E_COMPACTED))
		part_fill_latest(part, answer->u.events.last);
	else if (answer->result == 0)
		part_fill(part, x->server->node, answer, &page->query.filter);
	else if (answer->result == DTSS_E_COMPACTED)
		reply_gone(x, part, answer->u.events.last);
	else if (!(x->cell_flags & DTSS_CELLS_PARTIAL) || !is_missing(x, part) || page->count == 1)
		reply_refusal(x, answer, NULL);
	if (!x->status && (part->lines.failed || part->times.failed))
		reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
	if (!x->status && x->asked == 0)
		page_reply(x, page);
}

static int is_position(const char *text)
{
	const size_t len = strlen(text);

	return (len > 0 && len < 16 && strspn(text, "0123456789") == len) || strcmp(text, CURSOR_LATEST) == 0;
}

/* A number that the cell has not reached is the cheapest way to ask for its latest one. */
static int part_ask(struct exchange *x, const struct cell_page *page, struct part *part)
{
	const uint32_t limit = page->query.limit ? page->query.limit : DTSS_EVENTS_MAX;
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS, .cell_flags = DTSS_CELLS_ONE, .cell = part->cell };
	char position[CURSOR_POSITION_MAX];

	cursor_position(page->query.cursor, part->cell, position);
	part->is_latest = strcmp(position, CURSOR_LATEST) == 0 || strcmp(page->query.cursor, CURSOR_LATEST) == 0;
	request.u.events.after = part->is_latest ? JSON_INTEGER_MAX : strtoull(position, NULL, 10);
	request.u.events.limit = limit > page->count ? limit / (uint32_t)page->count : 1;
	request.describe = page->query.names || event_filter_is_set(&page->query.filter);
	return exchange_put(x, &part->ask, &request);
}

void cell_page_open(struct exchange *x, const struct event_query *query)
{
	struct problem p = { 0 };
	struct members members;
	struct cell_page *page;
	int rc = 0;

	if (strcmp(query->cursor, CURSOR_LATEST) != 0 && !cursor_is_valid(query->cursor, is_position)) {
		problem_field(&p, DTSS_E_INVALID, "cursor",
			      CURSOR_LATEST ", or at most one event number for each cell, such as 0:1041,1:77");
		reply_problem(x, &p);
		return;
	}
	members_asked(x, &members);
	page = calloc(1, sizeof *page + members.count * sizeof page->parts[0]);
	if (!page) {
		reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
		return;
	}
	*page = (struct cell_page){ .query = *query, .count = members.count };
	x->state = page;
	x->release = page_free;
	x->answered = part_answered;
	for (size_t i = 0; rc == 0 && i < members.count; i++) {
		page->parts[i] = (struct part){ .ask = { x, i }, .cell = members.cells[i] };
		rc = part_ask(x, page, &page->parts[i]);
	}
	if (rc != 0)
		reply_refusal(x, &(struct dtss_answer){ .type = DTSS_REQUEST_EVENTS, .result = rc }, NULL);
}
