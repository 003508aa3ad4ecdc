/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/* Buffers and tables grow with a burst. No decision depends on their capacity, so giving it back is not traced. */

static void shrink_array(struct dtss_sched *s, void **array, size_t *cap, size_t element)
{
	size_t kept = *cap; /* It stays a power of two, as the ring needs. */
	void *block;

	while (kept * element > SCHED_KEPT_BYTES)
		kept /= 2;
	block = kept < *cap ? s->mem.realloc(s->mem.ctx, *array, *cap * element, kept * element) : NULL;
	if (block == NULL)
		return;
	*array = block;
	*cap = kept;
}

/* NOLINTNEXTLINE(bugprone-sizeof-expression): Some of the arrays hold pointers. */
#define SHRINK_ARRAY(array, cap) shrink_array(s, (void **)&(array), &(cap), sizeof *(array))

int sched_shrink(struct dtss_sched *s)
{
	struct map *const maps[] = { &s->keys,         &s->onces,          &s->clients,    &s->values,
				     &s->removals,     &s->successors,     &s->fair.lanes, &s->fair.tenants,
				     &s->limits.table, &s->limits.waiters, &s->retries,    &s->mail.awaited };
	struct open_batch *o = &s->open;

	if (!s->epoch || o->event_count > 0 || s->closed.in_flight || s->ring.count > 0)
		return 0;
	s->ring.head = 0;
	SHRINK_ARRAY(s->ring.at, s->ring.cap);
	SHRINK_ARRAY(o->events, o->event_cap);
	SHRINK_ARRAY(s->closed.events, s->closed.event_cap);
	if (o->record_count == 0) { /* An attached value waits for an event, with room reserved for it. */
		SHRINK_ARRAY(o->tasks, o->task_cap);
		SHRINK_ARRAY(o->keys, o->key_cap);
		SHRINK_ARRAY(o->values, o->value_cap);
		SHRINK_ARRAY(s->closed.records, s->closed.record_cap);
		SHRINK_ARRAY(s->closed.bytes, s->closed.cap);
	}
	if (o->meter_count == 0)
		SHRINK_ARRAY(o->meters, o->meter_cap);
	for (size_t i = 0; i < sizeof maps / sizeof maps[0]; i++)
		if (map_shrink(maps[i], &s->mem, SCHED_KEPT_BYTES))
			return 0; /* One table is enough for one call. */
	return 1;
}
