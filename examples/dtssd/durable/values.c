/* SPDX-License-Identifier: MIT */
/*
 * GET /tasks/{id}/values: the values that a job emits, as server-sent events. The node decides their order and their end.
 *
 *	VALUES ──► page ──► events, a block at a time, as fast as the client reads ──► VALUES, which waits ──► ...
 *
 * Any error closes the response without the event "end". The client then reconnects, and gets the error as a status.
 */
#include "dtssd/durable/durable.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/relay/proxy.h"

/* An EventSource reconnects after every response. It sends this ID of the last event, and stops at the status 204. */
#define END_ID "end"
#define CURSOR_EXPECTED "the ID of an event, such as 1:0"

struct value_reader {
	struct dtss_values_read read; /* Its cursor follows the last value in events. */
	struct text lines;            /* of the latest page */
	size_t lines_used;
	struct text events;
	size_t events_sent;
	int has_ended; /* The event "end" follows the lines. */
	uint32_t state;
	int is_closing; /* Nothing follows the events. */
};

static void reader_free(void *state)
{
	struct value_reader *r = state;

	text_fini(&r->lines);
	text_fini(&r->events);
	free(r);
}

/* ---- events ---- */

static void events_add(struct value_reader *r, const char *text)
{
	text_add(&r->events, text, strlen(text));
}

static void events_add_cursor(struct value_reader *r)
{
	char line[64];

	snprintf(line, sizeof line, "id: %" PRIu32 ":%" PRIu64 "\n", r->read.attempt, r->read.offset);
	events_add(r, line);
}

static void events_add_value(struct value_reader *r)
{
	const char *line = r->lines.bytes + r->lines_used;
	const size_t left = r->lines.len - r->lines_used;
	const char *newline = memchr(line, '\n', left);
	const size_t len = newline ? (size_t)(newline - line) + 1 : left;

	r->lines_used += len;
	r->read.offset += len;
	events_add_cursor(r);
	events_add(r, "event: value\ndata: ");
	text_add(&r->events, line, len);
	events_add(r, "\n");
}

/* Replaces the sent events with the next ones of the page. A page of short values has many times its size in events. */
static void events_refill(struct value_reader *r)
{
	r->events.len = r->events_sent = 0;
	while (r->lines_used < r->lines.len && r->events.len < STREAM_WRITE_BYTES)
		events_add_value(r);
	if (r->lines_used < r->lines.len)
		return;
	text_fini(&r->lines);
	r->lines = (struct text){ 0 };
	r->lines_used = 0;
	if (!r->has_ended)
		return;
	events_add(r, "id: " END_ID "\nevent: end\ndata: {\"state\":\"");
	events_add(r, dtss_task_state_name(r->state));
	events_add(r, "\"}\n\n");
	r->is_closing = 1;
}

/* ---- the response ---- */

static answered_fn page_answered;

static void reader_ask(struct exchange *x)
{
	struct value_reader *r = x->state;

	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_VALUES, .u.values = &r->read }, page_answered);
}

static void reader_close(struct exchange *x)
{
	struct value_reader *r = x->state;

	r->is_closing = 1;
	exchange_wait_end(x);
	exchange_resume(x);
}

/* Only this check notices a client that has left, or whose token was revoked, while the node waits. */
static void reader_due(struct exchange *x)
{
	if (x->server->stopping || x->server->standby || exchange_left(x))
		reader_close(x);
	else
		exchange_wait(x, FOLLOW_WAIT_MS, reader_due);
}

static ssize_t reader_read(void *cls, uint64_t pos, char *buf, size_t max)
{
	struct exchange *x = cls;
	struct value_reader *r = x->state;
	size_t len;

	(void)pos;
	if (r->events_sent == r->events.len && !r->is_closing)
		events_refill(r);
	if (r->events.failed || r->lines.failed)
		return MHD_CONTENT_READER_END_WITH_ERROR;
	len = r->events.len - r->events_sent < max ? r->events.len - r->events_sent : max;
	if (len > 0) {
		memcpy(buf, r->events.bytes + r->events_sent, len);
		r->events_sent += len;
		return (ssize_t)len;
	}
	if (r->is_closing || x->server->stopping)
		return MHD_CONTENT_READER_END_OF_STREAM;
	exchange_suspend(x);
	exchange_wait(x, FOLLOW_WAIT_MS, reader_due);
	reader_ask(x);
	return 0;
}

static void reader_begin(struct exchange *x)
{
	struct value_reader *r = x->state;

	r->read.wait_ms = STREAM_KEEP_ALIVE_MS;
	events_add(r, "retry: " STREAM_RETRY_MS "\n\n");
	if (reply_stream(x, STREAM_WRITE_BYTES, reader_read, x) != 0) {
		reply_nomem(x);
		return;
	}
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONTENT_TYPE, "text/event-stream");
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store, no-transform");
}

static void page_take(struct value_reader *r, const struct dtss_values_page *page)
{
	r->read.attempt = page->attempt;
	r->read.offset = page->offset;
	r->has_ended = page->has_ended != 0;
	r->state = page->state;
	if (page->has_restarted) {
		events_add_cursor(r);
		events_add(r, "event: restart\ndata: {}\n\n");
	}
	if (page->len > 0)
		text_add(&r->lines, page->data, page->len);
	else if (r->events.len == 0 && !r->has_ended)
		events_add(r, ": keep-alive\n\n");
}

static void page_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct value_reader *r = x->state;

	if (!x->connection || r->is_closing)
		return;
	if (answer->result != 0 && !x->status) {
		refuse_task(x, answer);
	} else if (answer->result != 0) {
		reader_close(x);
	} else {
		if (!x->status)
			reader_begin(x);
		page_take(r, answer->u.values);
		exchange_wait_end(x);
		exchange_resume(x);
	}
}

/* ---- the request ---- */

struct values_query {
	const char *cursor;
};

static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct values_query, cursor), .kind = &kind_text,
	  .about = "Continue after the event with this ID; the header " LAST_ID_HEADER " overrides it" },
};
const struct json_shape api_values_query = { JSON_SHAPE("ValuesQuery", query_fields, struct values_query) };

/* Reads "ATTEMPT:OFFSET". Returns 0, or -1 if the text is malformed. */
static int cursor_read(const char *text, struct dtss_values_read *read)
{
	char attempt[10], offset[19];
	int end = 0;

	(void)sscanf(text, "%9[0-9]:%18[0-9]%n", attempt, offset, &end);
	if (end == 0 || text[end])
		return -1;
	read->attempt = (uint32_t)strtoul(attempt, NULL, 10);
	read->offset = strtoull(offset, NULL, 10);
	return 0;
}

void api_task_values(struct exchange *x)
{
	const char *last_id = exchange_header(x, LAST_ID_HEADER);
	const int has_last_id = last_id && *last_id;
	struct dtss_values_read read = { .size = sizeof read };
	struct values_query query = { .cursor = "0:0" };
	struct value_reader *r;
	const char *cursor;

	if (exchange_task(x, &read.task) != 0 || exchange_query(x, &query) != 0)
		return;
	cursor = has_last_id ? last_id : query.cursor;
	if (strcmp(cursor, END_ID) == 0) {
		reply_bytes(x, MHD_HTTP_NO_CONTENT, NULL, 0);
	} else if (cursor_read(cursor, &read) != 0) {
		reply_field(x, DTSS_E_INVALID, has_last_id ? LAST_ID_HEADER : "cursor", CURSOR_EXPECTED);
	} else if (!proxy_task(x, read.task) && (r = exchange_state(x, sizeof *r, reader_free))) {
		r->read = read;
		reader_ask(x); /* This request does not wait, so that the client gets the status at once. */
	}
}
