/* SPDX-License-Identifier: MIT */
#include "dtssd/events/cell_stream.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/events/cursor.h"
#include "dtssd/events/merged.h"
#include "dtssd/events/message.h"
#include "dtssd/events/stream.h"
#include "dtssd/http/cell_members.h"
#include "dtssd/relay/tunnel.h"

/*
 * Merges one ordinary stream of each cell, including this one. So each cell applies the filter and the caller's rights, checks
 * the position, and sends only what the client gets. A source that ends is opened again at its position.
 */

struct source {
	struct tunnel tunnel;
	char position[CURSOR_POSITION_MAX]; /* "": before the cell's first event */
	char first[CURSOR_POSITION_MAX];    /* the position after the gap */
	int is_new;                         /* The cell was added after the client's last stream. */
	int has_gap;                        /* The client may have missed events while the position was unknown. */
	int is_ready;                       /* The open tunnel has sent "ready". */
	int is_missing;
	int told_missing;
	char why[PROBLEM_SENTENCE_MAX]; /* it is missing */
	uint64_t open_ns;               /* It is not opened again before this time. */
};

struct cell_stream {
	struct stream stream;
	struct members members; /* the cells of the sources */
	struct members removed; /* the cells of the client's cursor that no longer exist */
	size_t turn;
	struct source sources[];
};

static void step(struct exchange *x);

static void add(struct stream *stream, const char *text)
{
	text_add(&stream->out, text, strlen(text));
}

static void write_id(struct stream *stream)
{
	const struct cell_stream *m = stream->exchange->state;
	const char *separator = "id: ";
	char cell[16];

	for (const struct source *source = m->sources; source < m->sources + m->members.count; source++) {
		if (!source->position[0])
			continue;
		(void)snprintf(cell, sizeof cell, "%s%u:", separator, source->tunnel.cell);
		add(stream, cell);
		add(stream, source->position);
		separator = ",";
	}
	if (separator[0] == ',')
		add(stream, "\n");
}

static void write_message(struct stream *stream, const struct source *source, const char *event, const char *data)
{
	if (event[0]) {
		add(stream, "event: ");
		add(stream, event);
		add(stream, "\n");
	}
	write_id(stream);
	add(stream, "data: ");
	cursor_label(&stream->out, source->tunnel.cell, "", data, strlen(data));
	add(stream, "\n\n");
}

static void write_notice(struct stream *stream, const struct source *source, const char *event, const char *reason,
			 const char *message)
{
	struct text data = { 0 };

	text_open(&data, '{');
	text_put_string(&data, "reason", reason);
	text_put_string(&data, "message", message);
	text_add(&data, "}", sizeof "}");
	if (data.failed)
		text_string(&stream->out, NULL); /* as in page_write() */
	else
		write_message(stream, source, event, data.bytes);
	text_fini(&data);
}

/* ---- a source ---- */

static void source_take(struct stream *stream, struct source *source, const struct message *message)
{
	const int is_ready = strcmp(message->event, "ready") == 0;

	/* With a gap, the position stays unknown until source_report() has told the client. */
	if (message->id[0])
		(void)snprintf(source->has_gap ? source->first : source->position, CURSOR_POSITION_MAX, "%s",
			       message->id);
	if (is_ready) {
		source->is_ready = 1;
		source->is_missing = 0;
	} else if (message->data[0] == '{' && strcmp(message->event, "end") != 0) {
		write_message(stream, source, message->event, message->data);
	}
}

static void source_report(struct stream *stream, struct source *source)
{
	if (source->is_missing && !source->told_missing)
		write_notice(stream, source, "missing", "unreachable", source->why);
	if (!source->is_missing && source->told_missing)
		write_notice(stream, source, "resumed", "reachable", "the cell is reachable again");
	source->told_missing = source->is_missing;
	if (source->is_ready && source->has_gap) {
		source->has_gap = 0;
		if (source->first[0])
			memcpy(source->position, source->first, sizeof source->position);
		write_notice(stream, source, "reset", "unreachable",
			     "the cell was unreachable when the stream began; read the current state again");
	}
}

/* Until the response has begun, a source stops at its "ready". Returns 1 if it has no complete message left. */
static int source_read(struct stream *stream, struct source *source)
{
	struct tunnel *t = &source->tunnel;
	struct message message;

	while (stream->exchange->status ? !stream->is_sending && stream->out.len < STREAM_WRITE_BYTES :
					  !source->is_ready) {
		if (stream->exchange->status)
			source_report(stream, source);
		if (!t->is_stream || !message_take(&t->body, &t->taken, &message))
			return 1;
		source_take(stream, source, &message);
	}
	return 0;
}

static void source_open(struct source *source)
{
	const char *after = exchange_parameter(source->tunnel.ask.exchange, "after");
	const int is_unknown = strcmp(source->position, CURSOR_UNKNOWN) == 0;

	source->open_ns = source->tunnel.ask.exchange->server->now.mono_ns + RELAY_REOPEN_MS * NS_PER_MS;
	if (!source->position[0])
		tunnel_open(&source->tunnel, source->is_new || !after ? "0" : after, NULL);
	else if (cursor_is_number(source->position))
		tunnel_open(&source->tunnel, source->position, NULL);
	else
		tunnel_open(&source->tunnel, "", is_unknown ? NULL : source->position);
}

/* A stream that ends is no reason for alarm. The cell is missing only if the next one does not begin. */
static void source_ended(struct exchange *x, struct source *source)
{
	const struct tunnel *t = &source->tunnel;

	if (!x->status && t->problem.code && reply_status_of(t->problem.code) < MHD_HTTP_INTERNAL_SERVER_ERROR) {
		reply_problem(x, &t->problem);
	} else if (!source->is_ready) {
		source->is_missing = 1;
		source->has_gap = strcmp(source->position, CURSOR_UNKNOWN) == 0;
		memcpy(source->why, t->problem.sentence, sizeof source->why);
	}
	source->is_ready = 0;
	tunnel_close(&source->tunnel);
}

static void source_step(struct stream *stream, struct source *source)
{
	struct exchange *x = stream->exchange;
	struct tunnel *t = &source->tunnel;
	const int is_drained = source_read(stream, source);

	if (!t->is_open && x->server->now.mono_ns >= source->open_ns)
		source_open(source);
	tunnel_pump(t, is_drained);
	if (t->is_open && t->state != FRAME_MORE && is_drained)
		source_ended(x, source);
}

/* ---- the stream ---- */

static void due(struct exchange *x)
{
	struct cell_stream *m = x->state;
	const struct server *s = x->server;
	struct members members;

	members_asked(x, &members);
	if (!x->status && s->stopping) {
		reply_error(x, DTSS_E_CLOSED, "the scheduler is shutting down; repeat the request");
		return;
	}
	if (x->status && (s->stopping || s->standby))
		stream_finish(&m->stream, s->stopping ? END_SHUTDOWN : END_STANDBY);
	else if (x->status && dtss_node_sched(s->node) &&
		 (members.count != m->members.count || memcmp(members.cells, m->members.cells, members.count) != 0))
		stream_finish(&m->stream, END_CELLS);
	if (x->status) {
		if (!m->stream.is_sending && exchange_left(x)) {
			m->stream.close_ns = s->now.mono_ns;
			stream_flush(&m->stream);
		}
		stream_check(&m->stream);
	}
	step(x);
}

/* The first ID lacks the removed cells, so it must not reach the client before the gap does. */
static void begin(struct cell_stream *m)
{
	if (stream_begin(&m->stream, m->removed.count == 0) != 0)
		abort(); /* as in reply_text() */
	for (size_t i = 0; i < m->removed.count; i++)
		write_notice(&m->stream, &(struct source){ .tunnel.cell = m->removed.cells[i] }, "reset", "evicted",
			     "the cell was removed, with any events after your position; read the current state again");
}

/* The first source takes turns, so that a busy cell cannot fill the buffer every time. */
static void step(struct exchange *x)
{
	struct cell_stream *m = x->state;
	size_t settled = 0;

	for (size_t i = 0; i < m->members.count && !m->stream.close_ns; i++) {
		struct source *source = &m->sources[(m->turn + i) % m->members.count];

		source_step(&m->stream, source);
		if (x->status >= MHD_HTTP_MULTIPLE_CHOICES)
			return;
		settled += source->is_ready || source->is_missing;
	}
	for (size_t i = 0; i < m->members.count && m->stream.close_ns; i++)
		tunnel_abandon(&m->sources[i].tunnel); /* Their waiting reads would delay a shutdown. */
	if (!x->status && settled == m->members.count)
		begin(m);
	if (x->status && !m->stream.is_sending && (m->stream.out.len > 0 || m->stream.out.failed)) {
		m->turn++;
		stream_flush(&m->stream);
	}
	if (!x->due)
		exchange_wait(x, RELAY_POLL_MS, due);
}

static void drained(struct stream *stream)
{
	step(stream->exchange);
}

static void answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct cell_stream *m = x->state;

	tunnel_answered(&m->sources[x->answer_index].tunnel, answer);
	if (x->connection && x->status < MHD_HTTP_MULTIPLE_CHOICES)
		step(x);
}

static void release(void *state)
{
	struct cell_stream *m = state;

	for (size_t i = 0; i < m->members.count; i++)
		tunnel_close(&m->sources[i].tunnel);
	text_fini(&m->stream.out);
	free(m);
}

/* An ID without cells comes from the time when this was the only cell. A cell that a cursor lacks has been added since. */
static void source_place(struct source *source, const char *last_id)
{
	const struct exchange *x = source->tunnel.ask.exchange;
	const char *after = exchange_parameter(x, "after");

	if (!last_id && after && after[0] && members_span_cells(x))
		(void)snprintf(source->position, CURSOR_POSITION_MAX, "%llu",
			       (unsigned long long)merged_position(x->server, strtoull(after, NULL, 10),
								   source->tunnel.cell));
	else if (!last_id)
		(void)snprintf(source->position, CURSOR_POSITION_MAX, "%s", after && after[0] ? "" : CURSOR_UNKNOWN);
	else if (strchr(last_id, ':'))
		cursor_position(last_id, source->tunnel.cell, source->position);
	else if (source->tunnel.cell == x->server->sched->cell)
		(void)snprintf(source->position, CURSOR_POSITION_MAX, "%s", last_id);
	source->is_new = last_id && !source->position[0];
	source->has_gap = last_id && strcmp(source->position, CURSOR_UNKNOWN) == 0;
}

void cell_stream_open(struct exchange *x, const char *last_id)
{
	struct members members;
	struct cell_stream *m;

	if (last_id && cursor_refuses_cells(x, LAST_ID_HEADER, last_id))
		return;
	members_asked(x, &members);
	m = calloc(1, sizeof *m + members.count * sizeof m->sources[0]);
	if (!m) {
		reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
		return;
	}
	m->stream = (struct stream){ .exchange = x, .drained = drained, .write_id = write_id };
	m->members = members;
	for (size_t i = 0; i < members.count; i++) {
		m->sources[i].tunnel = (struct tunnel){ .ask = { x, i }, .cell = members.cells[i] };
		source_place(&m->sources[i], last_id);
	}
	for (uint32_t cell = 0; last_id && cell < DTSS_CELLS_MAX; cell++)
		if (cursor_names_removed(x, last_id, cell))
			m->removed.cells[m->removed.count++] = (uint8_t)cell;
	x->state = m;
	x->release = release;
	x->answered = answered;
	step(x);
}

int cell_stream_revoke(struct exchange *x)
{
	struct cell_stream *m = x->state;

	if (x->release != release || x->status != MHD_HTTP_OK)
		return 0;
	stream_finish(&m->stream, END_REVOKED);
	return 1;
}
