/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/* What a verb changes is marked, in room that was reserved before: batch.c has the whole. */
#define EVENTS_EACH 3 /* of one transition: the task's, its leaving, a worker's */
#define SENDS_EACH 2

/* A transition writes the task's record, and that of its array, which is counted as the key that an index does not have. */
static int batch_reserve_lists(struct dtss_sched *s, size_t n)
{
	struct open_batch *o = &s->open;
	size_t records, groups = group_room(s);

	if (sched_grow(s, (void **)&o->events, &o->event_cap, o->event_count + n * EVENTS_EACH, sizeof *o->events) !=
		    0 ||
	    sched_grow(s, (void **)&o->tasks, &o->task_cap, o->task_count + 2 * n, sizeof *o->tasks) != 0 ||
	    sched_grow(s, (void **)&o->workers, &o->worker_cap, o->worker_count + n, sizeof *o->workers) != 0 ||
	    sched_grow(s, (void **)&o->keys, &o->key_cap, o->key_count + n, sizeof *o->keys) != 0 ||
	    sched_grow(s, (void **)&o->values, &o->value_cap, o->value_count + groups, sizeof *o->values) != 0)
		return DTSS_E_NOMEM;
	if (o->is_metered &&
	    sched_grow(s, (void **)&o->meters, &o->meter_cap, o->meter_count + n, sizeof *o->meters) != 0)
		return DTSS_E_NOMEM;
	records = o->record_count + 1 + n * 5 + groups;
	return sched_grow(s, (void **)&s->closed.records, &s->closed.record_cap, records, sizeof *s->closed.records);
}

int batch_reserve(struct dtss_sched *s, size_t transitions, size_t bytes)
{
	const size_t actions = transitions * (EVENTS_EACH + SENDS_EACH);

	if (batch_reserve_lists(s, transitions) != 0 ||
	    (s->ring.count + actions >= s->ring.cap && ring_reserve(s, actions) != 0))
		return DTSS_E_NOMEM;
	bytes += group_room(s) * GROUP_RECORD_BYTES + RECORD_SMALL_MAX;
	return sched_grow(s, (void **)&s->closed.bytes, &s->closed.cap, s->open.bytes + bytes, 1);
}

void batch_will_write(struct dtss_sched *s, size_t bytes)
{
	s->open.record_count++;
	s->open.bytes += bytes;
	DTSS_ASSERT(s->open.bytes <= s->closed.cap);
	DTSS_ASSERT(s->open.record_count < s->closed.record_cap);
}

void batch_mark_task(struct dtss_sched *s, struct task *t, unsigned marks)
{
	unsigned fresh = marks & ~(unsigned)t->marks;

	DTSS_ASSERT(!t->done);
	if (!t->marks) {
		DTSS_ASSERT(s->open.task_count < s->open.task_cap);
		s->open.tasks[s->open.task_count++] = t;
	}
	if (fresh & MARK_TASK)
		batch_will_write(s, BATCH_TASK_BYTES);
	if (fresh & MARK_SPEC)
		batch_will_write(s, t->record_len);
	if (marks & MARK_ATTEMPT) {
		if (fresh & MARK_ATTEMPT)
			t->tries->from = t->tries->to = (uint16_t)(t->attempt_count - 1);
		if (t->tries->to < t->attempt_count)
			batch_will_write(s, BATCH_ATTEMPT_BYTES);
		t->tries->to = (uint16_t)t->attempt_count;
	}
	t->marks |= (uint8_t)marks;
}

void batch_mark_attempts(struct dtss_sched *s, struct task *t, uint32_t index)
{
	DTSS_ASSERT(index < t->attempt_count);
	batch_mark_task(s, t, MARK_TASK | MARK_ATTEMPT);
	for (; t->tries->from > index; t->tries->from--)
		batch_will_write(s, BATCH_ATTEMPT_BYTES);
}

void batch_mark_worker(struct dtss_sched *s, struct worker *w)
{
	size_t bytes = worker_record_bound(w);

	if (!w->dirty) {
		DTSS_ASSERT(s->open.worker_count < s->open.worker_cap);
		s->open.workers[s->open.worker_count++] = w;
		w->dirty = 1;
		w->record_bytes = bytes;
		batch_will_write(s, bytes);
	} else if (bytes > w->record_bytes) {
		/* it grew since it was marked */
		s->open.bytes += bytes - w->record_bytes;
		w->record_bytes = bytes;
		DTSS_ASSERT(s->open.bytes <= s->closed.cap);
	}
}

void batch_mark_key(struct dtss_sched *s, struct key *k)
{
	DTSS_ASSERT(k->dirty || !k->gone || s->epoch);
	if (k->dirty)
		return;
	k->dirty = 1;
	DTSS_ASSERT(s->open.key_count < s->open.key_cap);
	s->open.keys[s->open.key_count++] = k;
	batch_will_write(s, BATCH_KEY_BYTES);
}

void batch_mark_removal(struct dtss_sched *s, struct removal *m)
{
	DTSS_ASSERT(m->next == NULL);
	DTSS_ASSERT(s->removal_tail == m);
	if (!s->open.removals)
		s->open.removals = m;
	batch_will_write(s, BATCH_TASK_BYTES);
}

void batch_mark_once(struct dtss_sched *s, struct once *o)
{
	size_t bytes = ONCE_BYTES + (o->gone ? 0 : (size_t)o->run_count * ONCE_RUN_BYTES);

	if (!o->dirty) {
		DTSS_ASSERT(s->open.once_count < s->open.once_cap);
		s->open.onces[s->open.once_count++] = o;
		o->dirty = 1;
		o->record_bytes = bytes;
		batch_will_write(s, bytes);
	} else if (bytes > o->record_bytes) {
		s->open.bytes += bytes - o->record_bytes;
		o->record_bytes = bytes;
		DTSS_ASSERT(s->open.bytes <= s->closed.cap);
	}
}

void batch_mark_absence(struct dtss_sched *s)
{
	DTSS_ASSERT(s->epoch > 0);
	DTSS_ASSERT(!s->open.absence || s->open.record_count > 0);
	if (!s->open.absence)
		batch_will_write(s, BATCH_ABSENCE_BYTES);
	s->open.absence = 1;
}

void batch_mark_value(struct dtss_sched *s, struct value *v)
{
	size_t bytes = VALUE_BYTES + (v->gone ? 0 : v->len);

	if (!v->dirty) {
		DTSS_ASSERT(s->open.value_count < s->open.value_cap);
		s->open.values[s->open.value_count++] = v;
		v->dirty = 1;
		v->record_bytes = bytes;
		batch_will_write(s, bytes);
	} else if (bytes > v->record_bytes) {
		s->open.bytes += bytes - v->record_bytes;
		v->record_bytes = bytes;
		DTSS_ASSERT(s->open.bytes <= s->closed.cap);
	}
}

void batch_event(struct dtss_sched *s, struct dtss_time now, struct dtss_event *e)
{
	DTSS_ASSERT(s->epoch > 0 || s->meta.seq == s->closed_seq);
	e->seq = ++s->meta.seq; /* S19: without gaps */
	e->wall_ns = now.wall_ns;
	DTSS_ASSERT(s->open.event_count < s->open.event_cap);
	s->open.events[s->open.event_count++] = *e;
	ring_push(s, 0, e->seq)->u.event = *e;
	DTSS_ASSERT(s->closed_seq + s->open.event_count == s->meta.seq);
}
