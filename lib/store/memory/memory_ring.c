/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "base/size.h"
#include "store/memory/memory.h"

#define MEMORY_RING_CAP_MIN 64

/*
 * A copy in one block, as it was given: nobody checks or decodes what never leaves this memory.
 *
 *      dtss_batch │ records │ events │ actors │ keys and values │ names of actors
 */
static size_t memory_ring_size(const struct dtss_batch *batch)
{
	size_t i, len = sizeof *batch + batch->record_count * sizeof batch->records[0] +
			batch->event_count * sizeof batch->events[0] + batch->actor_count * sizeof batch->actors[0];

	for (i = 0; i < batch->record_count; i++)
		len += batch->records[i].len + batch->records[i].key_len;
	for (i = 0; i < batch->actor_count; i++)
		len += strlen(batch->actors[i]) + 1;
	return len;
}

static const void *memory_ring_bytes(uint8_t **room, const void *data, size_t len)
{
	uint8_t *copy = *room;

	if (len == 0)
		return NULL;
	memcpy(copy, data, len);
	*room += len;
	return copy;
}

static void memory_ring_fill(struct dtss_batch *copy, const struct dtss_batch *batch)
{
	struct dtss_record *records = (struct dtss_record *)(copy + 1);
	struct dtss_event *events = (struct dtss_event *)(records + batch->record_count);
	const char **actors = (const char **)(events + batch->event_count);
	uint8_t *room = (uint8_t *)(actors + batch->actor_count);
	size_t i;

	*copy = *batch;
	copy->records = records;
	copy->events = events;
	copy->actors = actors;
	for (i = 0; i < batch->record_count; i++) {
		records[i] = batch->records[i];
		records[i].key = memory_ring_bytes(&room, records[i].key, records[i].key_len);
		records[i].data = memory_ring_bytes(&room, records[i].data, records[i].len);
	}
	if (batch->event_count > 0)
		memcpy(events, batch->events, batch->event_count * sizeof events[0]);
	for (i = 0; i < batch->actor_count; i++)
		actors[i] = memory_ring_bytes(&room, batch->actors[i], strlen(batch->actors[i]) + 1);
}

/* Room for one more, but for as many as may be kept. */
static int memory_ring_reserve(struct memory_ring *r, const struct dtss_mem *mem)
{
	size_t i, cap = r->cap > 0 ? 2 * r->cap : MEMORY_RING_CAP_MIN;
	struct memory_batch *batches;

	if (r->count < r->cap || r->count == r->count_max)
		return DTSS_OK;
	batches = mem->alloc(mem->ctx, cap * sizeof batches[0]);
	if (batches == NULL)
		return DTSS_E_NOMEM;
	for (i = 0; i < r->count; i++)
		batches[i] = r->batches[(r->first + i) % r->cap];
	if (r->batches != NULL)
		mem->release(mem->ctx, r->batches, r->cap * sizeof batches[0]);
	r->batches = batches;
	r->cap = cap;
	r->first = 0;
	return DTSS_OK;
}

int memory_ring_prepare(struct memory_ring *r, const struct dtss_mem *mem, const struct dtss_batch *batch,
			struct memory_batch *ret_copy)
{
	struct memory_batch copy = { NULL, 0 };
	struct dtss_batch known;
	int error;

	*ret_copy = copy;
	if (!r->on)
		return DTSS_OK;
	error = size_import(&known, sizeof known, batch);
	if (error == DTSS_OK)
		error = memory_ring_reserve(r, mem);
	if (error < 0)
		return error;
	if (!r->whole)
		known.record_count = 0;
	copy.len = memory_ring_size(&known);
	copy.batch = mem->alloc(mem->ctx, copy.len);
	if (copy.batch == NULL)
		return DTSS_E_NOMEM;
	memory_ring_fill(copy.batch, &known);
	*ret_copy = copy;
	return DTSS_OK;
}

void memory_ring_forget(const struct dtss_mem *mem, const struct memory_batch *copy)
{
	if (copy->batch != NULL)
		mem->release(mem->ctx, copy->batch, copy->len);
}

const struct dtss_batch *memory_ring_at(const struct memory_ring *r, size_t i)
{
	return r->batches[(r->first + i) % r->cap].batch;
}

/* Safe to delete: the rows hold the batch's changes, and a reader that needs the batch gets DTSS_E_COMPACTED. */
static void memory_ring_drop(struct memory_ring *r, const struct dtss_mem *mem)
{
	struct memory_batch *b = &r->batches[r->first];

	DTSS_ASSERT(r->count > 0);
	DTSS_ASSERT(r->bytes >= b->len);
	memory_ring_forget(mem, b);
	r->bytes -= b->len;
	r->first = (r->first + 1) % r->cap;
	r->count--;
}

void memory_ring_push(struct memory_ring *r, const struct dtss_mem *mem, const struct memory_batch *copy,
		      uint64_t last_seq)
{
	DTSS_ASSERT((copy->batch != NULL) == r->on);
	DTSS_ASSERT(copy->batch == NULL || copy->batch->last_seq == last_seq);
	r->last_seq = last_seq;
	if (copy->batch == NULL)
		return;
	if (r->count == r->count_max)
		memory_ring_drop(r, mem);
	r->batches[(r->first + r->count) % r->cap] = *copy;
	r->count++;
	r->bytes += copy->len;
	r->unasked += copy->len;
	/* twice as much as is kept, and nobody has asked: who followed is gone */
	r->on = !r->whole || r->unasked <= 2 * r->bytes_max;
	while (r->bytes > r->bytes_max || (r->count > 0 && !r->on))
		memory_ring_drop(r, mem);
}

int memory_ring_find(const struct memory_ring *r, uint64_t seq, size_t *ret_at)
{
	size_t low = 0, high = r->count;

	if (seq == r->last_seq)
		return DTSS_E_AGAIN;
	if (seq > r->last_seq)
		return DTSS_E_COMPACTED; /* it follows another store's history */
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memory_ring_at(r, middle)->last_seq <= seq)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == r->count || memory_ring_at(r, low)->first_seq > seq + 1)
		return DTSS_E_COMPACTED;
	*ret_at = low;
	return DTSS_OK;
}

void memory_ring_fini(struct memory_ring *r, const struct dtss_mem *mem)
{
	while (r->count > 0)
		memory_ring_drop(r, mem);
	if (r->batches != NULL)
		mem->release(mem->ctx, r->batches, r->cap * sizeof r->batches[0]);
}
