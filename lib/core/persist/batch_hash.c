/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "core/engine.h"

/* S19: each batch has the hash of the one before it, and of all that stands in it. */
#define HASH_EVENT_WORDS 9
#define HASH_RECORD_WORDS 2
#define HASH_WORDS (18 * HASH_EVENT_WORDS) /* so many are hashed at a time: a call costs as much as two of them */

static void batch_hash_event(uint64_t *words, const struct dtss_event *e)
{
	words[0] = e->seq;
	words[1] = e->task;
	words[2] = e->fence;
	words[3] = e->worker;
	words[4] = e->incarnation;
	words[5] = (uint64_t)e->wall_ns;
	words[6] = (uint64_t)e->type << 32 | e->attempt;
	words[7] = (uint64_t)e->from << 32 | e->to;
	words[8] = e->cause;
}

/* A record begins with the sum of all its bytes, which stands for them here. */
static void batch_hash_record(uint64_t *words, const struct dtss_record *r)
{
	const uint32_t sum = r->len >= WIRE_HEADER ? wire_load32(r->data) : 0;

	words[0] = (uint64_t)r->kind << 32 | r->flags;
	words[1] = (uint64_t)sum << 32 | (uint32_t)r->len;
}

uint64_t batch_hash(const struct dtss_batch *b)
{
	uint64_t words[HASH_WORDS];
	struct hash_stream h;
	size_t i, count = 0;

	hash_stream_begin(&h, b->prev_hash, b->event_count);
	for (i = 0; i < b->event_count; i++, count += HASH_EVENT_WORDS) {
		if (count + HASH_EVENT_WORDS > HASH_WORDS) {
			hash_stream_add(&h, words, count);
			count = 0;
		}
		batch_hash_event(words + count, &b->events[i]);
	}
	for (i = 0; i < b->record_count; i++) {
		if (b->records[i].kind == DTSS_RECORD_META)
			continue;
		if (count + HASH_RECORD_WORDS > HASH_WORDS) {
			hash_stream_add(&h, words, count);
			count = 0;
		}
		batch_hash_record(words + count, &b->records[i]);
		count += HASH_RECORD_WORDS;
	}
	hash_stream_add(&h, words, count);
	return hash_stream_end(&h);
}
