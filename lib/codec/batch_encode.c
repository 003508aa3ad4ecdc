/* SPDX-License-Identifier: MIT */
#include <dtss/store.h>
#include "codec/parts.h"
#include "codec/record.h"
#include "base/check.h"
#include "base/size.h"

/* A store writes each of them, so the room is asked for at once. */
void batch_put_event(struct wire_out *out, const struct dtss_event *event)
{
	uint8_t *p = wire_room(out, BATCH_EVENT_BYTES);

	DTSS_ASSERT(event->type <= BATCH_EVENT_LAST);
	if (p == NULL)
		return;
	p = wire_add64(p, event->seq);
	p = wire_add64(p, event->task);
	p = wire_add64(p, event->fence);
	p = wire_add64(p, event->worker);
	p = wire_add64(p, event->incarnation);
	p = wire_add64(p, (uint64_t)event->wall_ns);
	wire_store32(p, event->attempt);
	/* Release 0.4 fails on an unknown type, and events cannot be removed before a rollback. No other VALUE has a task. */
	p = wire_add8(p + 4, event->type == DTSS_EVENT_PRIORITY ? DTSS_EVENT_VALUE : event->type);
	p = wire_add8(p, event->from);
	p = wire_add8(p, event->to);
	(void)wire_add8(p, event->cause);
}

/* A type that the first release did not know is a new value. */
static uint32_t batch_news(const struct dtss_batch *b)
{
	uint32_t news = b->actor_count > 0 ? BATCH_NEWS_ACTORS : 0;
	size_t i;

	for (i = 0; i < b->event_count; i++)
		if (b->events[i].type > DTSS_EVENT_LEAD)
			news |= WIRE_NEWS_VALUE;
	return news;
}

static void batch_put_actors(struct wire_out *out, const struct dtss_batch *b)
{
	size_t i;

	wire_put_news(out, batch_news(b));
	if (b->actor_count == 0)
		return;
	wire_put32(out, (uint32_t)b->actor_count);
	parts_put_strings(out, b->actors, b->actor_count);
	for (i = 0; i < b->event_count; i++)
		wire_put32(out, b->events[i].reserved);
}

size_t dtss_batch_encode(const struct dtss_batch *batch, void *buf, size_t cap)
{
	struct dtss_batch b;
	struct wire_out out;
	size_t i;
	int error = size_import(&b, sizeof b, batch);

	DTSS_ASSERT(error == DTSS_OK);
	DTSS_ASSERT(b.first_seq <= b.last_seq);
	wire_begin(&out, buf, cap, WIRE_BATCH, 0);
	wire_put64(&out, b.epoch);
	wire_put64(&out, b.first_seq);
	wire_put64(&out, b.last_seq);
	wire_put64(&out, b.prev_hash);
	wire_put64(&out, b.hash);
	wire_put32(&out, (uint32_t)b.record_count);
	wire_put32(&out, (uint32_t)b.event_count);
	for (i = 0; i < b.event_count; i++)
		batch_put_event(&out, &b.events[i]);
	/* all but the flags is in the record itself */
	for (i = 0; i < b.record_count; i++) {
		DTSS_ASSERT(b.records[i].len < UINT32_MAX);
		wire_put32(&out, b.records[i].flags);
		wire_put32(&out, (uint32_t)b.records[i].len);
		wire_put_bytes(&out, b.records[i].data, b.records[i].len);
	}
	batch_put_actors(&out, &b);
	return wire_end(&out);
}
