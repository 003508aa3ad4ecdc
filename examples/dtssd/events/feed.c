/* SPDX-License-Identifier: MIT */
#include "dtssd/events/feed.h"

#include <stdlib.h>
#include "dtssd/events/pages.h"
#include "dtssd/events/stream.h"
#include "dtssd/http/relay.h"
#include "dtssd/http/cell_members.h"

/*
 * Serves all event streams. Each stream has a position in the event log and advances at its own pace, so live events and
 * old ones take the same path:
 *
 *	store ── one read at a time ──► shared pages ── the stream's filter and rights ──► its buffer ──► socket
 *
 * The streams share a budget of time and take turns. A stream that needs more than its share falls behind and loses nothing.
 * Much of the work happens later, in the node or in libmicrohttpd, so its cost is estimated and not measured.
 */
#define COST_READ_NS 100000     /* a request to the store */
#define COST_READ_EVENT_NS 800  /* each event that it reads */
#define COST_BACKLOG_NS 5000000 /* Before the end of the log, the store decodes 1 MiB and looks up finished tasks. */
#define COST_EXAMINE_NS 10
#define COST_ENCODE_NS 800
#define COST_WRITE_NS 30000 /* and 1 ns for each byte */
#define ROUND_NS 1000000    /* No further stream gets a turn in a round that has spent this much. */
#define LEFT_CHECK_MS 1000  /* A suspended connection does not notice that its client has left. */

struct feed {
	struct stream *first, *last; /* in the order of their next turns */
	size_t count;
	struct page *pages;
	struct stream *reader; /* whose request to the node is under way */
	struct event_id head; /* The streams advance to here. It moves once a tick, so that their writes are batched. */
	uint64_t seen;        /* the latest event */
	uint64_t changed[CHANGES]; /* the latest event of each kind, or a later one */
	int64_t credit_ns;
	uint64_t tick_ns; /* of the last tick */
	uint64_t due_ns;
	uint64_t busy_ns; /* The small budget applies until then. */
	uint64_t left_ns;
};

static void feed_link(struct feed *f, struct stream *stream)
{
	stream->prev = f->last;
	stream->next = NULL;
	*(f->last ? &f->last->next : &f->first) = stream;
	f->last = stream;
}

static void feed_unlink(struct feed *f, const struct stream *stream)
{
	*(stream->prev ? &stream->prev->next : &f->first) = stream->next;
	*(stream->next ? &stream->next->prev : &f->last) = stream->prev;
}

/* ---- what has happened ---- */

/* Returns a bit of enum stream_change, or 0 if the event changes nothing that a client can see. */
static unsigned change_of(const struct dtss_event *event)
{
	if (event->type == DTSS_EVENT_RETIRED || event->type == DTSS_EVENT_KEY)
		return 0;
	if (event->task)
		return 1U << CHANGE_TASKS;
	if (event->type == DTSS_EVENT_WORKER)
		return 1U << CHANGE_WORKERS;
	return 1U << CHANGE_OTHER;
}

static void feed_note(struct feed *f, unsigned changes, uint64_t seq)
{
	for (unsigned i = 0; i < CHANGES; i++)
		if (changes & 1U << i)
			f->changed[i] = seq;
	f->seen = seq;
}

void feed_event(struct server *s, const struct dtss_event *event)
{
	struct feed *f = s->feed;

	if (f && event->seq > f->seen)
		feed_note(f, event->seq == f->seen + 1 ? change_of(event) : ~0U, event->seq);
}

/* Positions and pages are valid only under one leadership of one store. */
static void feed_follow_node(struct feed *f, const struct server *s)
{
	const struct event_id latest = event_id_latest(s->node);
	const int is_other = latest.store != f->head.store || latest.epoch != f->head.epoch;

	for (struct stream *stream = f->first; stream && (is_other || s->stopping || s->standby); stream = stream->next)
		if (stream->exchange->connection)
			stream_finish(stream, s->stopping ? END_SHUTDOWN : END_STANDBY);
	if (is_other) {
		pages_free(&f->pages);
		f->head = latest;
	}
	if (is_other || latest.seq > f->seen)
		feed_note(f, ~0U, latest.seq);
}

/* ---- a stream's turn ---- */

/* A read that is under way when the leadership ends can fail with any of several errors. */
static int is_leading(const struct server *s)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(s->node, &info);
	return info.state == DTSS_NODE_LEADING;
}

static void page_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct feed *f = x->server->feed;
	struct stream *stream = x->state;

	f->reader = NULL;
	if (!x->connection || stream->close_ns)
		return;
	if (answer->result == DTSS_E_COMPACTED) {
		stream_reset(stream, GAP_EVICTED, f->seen);
	} else if (answer->result != 0 ||
		   (answer->u.events.count > 0 && pages_add(&f->pages, x->server->node, answer) != 0)) {
		stream_finish(stream, is_leading(x->server) ? END_ERROR : END_STANDBY);
	} else if (answer->u.events.count > 0) {
		const size_t count = answer->u.events.count;

		f->credit_ns -= (int64_t)count * COST_READ_EVENT_NS;
		if (stream->id.seq + count < f->head.seq)
			f->credit_ns -= COST_BACKLOG_NS;
		f->due_ns = 0;
	}
}

static void read_page(struct feed *f, struct stream *stream)
{
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS, .describe = 1 };

	request.u.events.after = stream->id.seq;
	request.u.events.limit = STREAM_PAGE_EVENTS;
	f->reader = stream;
	f->credit_ns -= COST_READ_NS;
	stream->exchange->delegated = 1; /* The page is for all streams; send_page() applies the rights of each. */
	exchange_ask(stream->exchange, &request, page_answered);
}

/* Returns the changes that a coalescing stream has to report. */
static unsigned send_page(struct feed *f, struct stream *stream, struct page *page, size_t at)
{
	unsigned changes = 0;

	for (; at < page->count && stream->out.len < STREAM_WRITE_BYTES && !stream->out.failed; at++) {
		struct page_item *item = &page->items[at];

		stream->id.seq = item->event.seq;
		f->credit_ns -= COST_EXAMINE_NS;
		if (!stream->sees_all && (!event_filter_matches(&stream->filter, &item->event, &item->info) ||
					  !dtss_principal_may_event(stream->exchange->principal, &item->info)))
			continue;
		if (stream->coalesce)
			changes |= change_of(&item->event);
		else if (page_write(page, item, &f->head, &stream->out))
			f->credit_ns -= COST_ENCODE_NS;
	}
	return changes;
}

/* Returns 1 if the stream has had its turn, or 0 if it waits for another stream's read. */
static int take_turn(struct feed *f, struct stream *stream)
{
	size_t at;
	struct page *page = pages_find(&f->pages, stream->id.seq + 1, &at);
	unsigned changes;

	if (!page && f->reader)
		return 0;
	if (!page) {
		read_page(f, stream);
		return 1;
	}
	changes = send_page(f, stream, page, at);
	if (changes)
		stream_changed(stream, changes);
	if (stream->out.len > 0 || stream->out.failed) {
		f->credit_ns -= COST_WRITE_NS + (int64_t)stream->out.len;
		stream_flush(stream);
	} else if (stream->id.seq < f->head.seq) {
		f->due_ns = 0;
	}
	return 1;
}

/* A coalescing stream needs no pages if it sees everything. One that is far behind reports changes that may not concern it. */
static int summarize(const struct feed *f, struct stream *stream)
{
	unsigned changes = 0;

	if (!stream->coalesce || (!stream->sees_all && f->seen - stream->id.seq <= STREAM_PAGE_EVENTS))
		return 0;
	for (unsigned i = 0; i < CHANGES; i++)
		changes |= !stream->sees_all || f->changed[i] > stream->id.seq ? 1U << i : 0;
	stream->id.seq = f->seen;
	if (changes)
		stream_changed(stream, changes);
	return 1;
}

static void take_turns(struct feed *f, uint64_t now_ns)
{
	const int64_t round_end_ns = f->credit_ns - ROUND_NS;
	struct stream *stream = f->first, *next;

	for (size_t left = f->count; left > 0; left--, stream = next) {
		next = stream->next;
		if (stream->is_sending || stream->id.seq >= f->head.seq || now_ns < stream->quiet_ns ||
		    summarize(f, stream) || f->credit_ns <= 0)
			continue;
		if (f->credit_ns <= round_end_ns) {
			f->due_ns = 0;
		} else if (take_turn(f, stream)) {
			feed_unlink(f, stream);
			feed_link(f, stream);
		}
	}
}

static void stream_drained(struct stream *stream)
{
	struct feed *f = stream->exchange->server->feed;

	if (stream->id.seq < f->head.seq && f->credit_ns > 0)
		f->due_ns = 0;
}

/* ---- time ---- */

static void feed_tick(struct feed *f, uint64_t now_ns)
{
	const uint64_t elapsed_ms = (now_ns - f->tick_ns) / NS_PER_MS;
	const int checks_left = now_ns >= f->left_ns;
	const int has_cells = members_are_many(f->first->exchange->server);
	int64_t share_ns;

	if ((f->seen - f->head.seq) * 1000 >= STREAM_BUSY_EVENTS * elapsed_ms)
		f->busy_ns = now_ns + STREAM_BUSY_MS * NS_PER_MS;
	share_ns = (int64_t)(STREAM_TICK_MS * NS_PER_MS / 100) *
		   (now_ns < f->busy_ns ? STREAM_BUSY_PERCENT : STREAM_QUIET_PERCENT);
	f->credit_ns = (f->credit_ns < 0 ? f->credit_ns : 0) + share_ns;
	f->head.seq = f->seen;
	f->tick_ns = now_ns;
	if (checks_left)
		f->left_ns = now_ns + LEFT_CHECK_MS * NS_PER_MS;
	for (struct stream *stream = f->first; stream; stream = stream->next) {
		if (!stream->exchange->connection)
			continue;
		if (has_cells && !(stream->exchange->relay && stream->exchange->relay->from_cell))
			stream_finish(stream, END_CELLS);
		if (checks_left && !stream->is_sending && exchange_left(stream->exchange)) {
			stream->close_ns = now_ns;
			stream_flush(stream);
		}
		stream_check(stream);
	}
}

void feed_step(struct server *s)
{
	struct feed *f = s->feed;

	if (!f || (s->now.mono_ns < f->due_ns && !s->stopping && !s->standby))
		return;
	feed_follow_node(f, s);
	if (s->now.mono_ns - f->tick_ns >= STREAM_TICK_MS * NS_PER_MS)
		feed_tick(f, s->now.mono_ns);
	f->due_ns = f->tick_ns + STREAM_TICK_MS * NS_PER_MS;
	take_turns(f, s->now.mono_ns);
}

uint64_t feed_next_ns(const struct server *s)
{
	return s->feed ? s->feed->due_ns : DTSS_NEVER;
}

/* ---- opening and closing ---- */

static void stream_release(void *state)
{
	struct stream *stream = state;
	struct server *s = stream->exchange->server;

	feed_unlink(s->feed, stream);
	text_fini(&stream->out);
	free(stream);
	if (--s->feed->count > 0)
		return;
	pages_free(&s->feed->pages);
	free(s->feed);
	s->feed = NULL;
}

/* Returns 0, or -1 without memory. */
static int feed_join(struct server *s, struct stream *stream)
{
	const struct event_id after = stream->id;
	const int is_known = event_id_is_known(s->node, &after);

	if (!s->feed && !(s->feed = calloc(1, sizeof *s->feed)))
		return -1;
	feed_follow_node(s->feed, s);
	feed_link(s->feed, stream);
	s->feed->count++;
	stream->exchange->release = stream_release;
	stream->id = s->feed->head;
	stream->id.seq = is_known ? after.seq : s->feed->seen;
	if (stream_begin(stream, is_known) != 0)
		abort(); /* as in reply_text() */
	if (!is_known)
		stream_reset(stream, GAP_REPLACED, s->feed->seen);
	return 0;
}

static void reply_no_memory(struct exchange *x)
{
	reply_text(x, MHD_HTTP_SERVICE_UNAVAILABLE, "application/json", NULL, 0);
}

static void open_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (!x->connection)
		return;
	if (answer->result != 0 && answer->result != DTSS_E_COMPACTED)
		reply_refusal(x, answer, NULL);
	else if (x->server->feed && x->server->feed->count >= STREAMS_MAX)
		reply_error(x, DTSS_E_FULL,
			    "the scheduler has %d event streams open, which is the limit; close one or "
			    "poll for events",
			    STREAMS_MAX);
	else if (feed_join(x->server, x->state) != 0)
		reply_no_memory(x);
}

/* The first request has the client's principal, so that the node decides whether the client may read events at all. */
void feed_open(struct exchange *x, const struct event_filter *filter, int coalesce, const struct event_id *after)
{
	static const struct dtss_event_info anonymous = { "", "", "", "", "", "", 0 };
	struct dtss_request request = { .type = DTSS_REQUEST_EVENTS };
	struct stream *stream = calloc(1, sizeof *stream);

	if (!stream) {
		reply_no_memory(x);
		return;
	}
	*stream = (struct stream){
		.exchange = x, .filter = *filter, .coalesce = coalesce, .id = *after, .drained = stream_drained
	};
	stream->sees_all = !event_filter_is_set(filter) && dtss_principal_may_event(x->principal, &anonymous);
	x->state = stream;
	x->release = free;
	request.u.events.after = dtss_node_stored(x->server->node);
	request.u.events.limit = 1;
	exchange_ask(x, &request, open_answered);
}

int feed_revoke(struct exchange *x)
{
	if (x->release != stream_release)
		return 0;
	stream_finish(x->state, END_REVOKED);
	return 1;
}
