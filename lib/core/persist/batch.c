/* SPDX-License-Identifier: MIT */
#include "codec/record.h"
#include "base/prefetch.h"
#include "core/engine.h"

/*
 * Verbs mark what they change; dtss_sched_batch() encodes the newest value of each once. All room is reserved by the
 * verb before it changes anything, so neither marking nor closing can fail.
 *
 *      batch_reserve() ──► change, batch_mark_*(), batch_event() ──► dtss_sched_batch() ──► store ──► dtss_sched_stored()
 */

static uint8_t *batch_here(struct dtss_sched *s)
{
	return s->closed.bytes + s->closed.len;
}

static size_t batch_left(const struct dtss_sched *s)
{
	return s->closed.cap - s->closed.len;
}

static uint8_t *batch_bytes_of(struct dtss_sched *s, const struct dtss_record *r)
{
	return s->closed.bytes + ((const uint8_t *)r->data - s->closed.bytes);
}

/* Sums are made of two records at once. */
static void batch_seal(struct dtss_sched *s, struct dtss_record *r)
{
	struct dtss_record *other = s->closed.unsealed;

	DTSS_ASSERT(r->len <= s->closed.len);
	DTSS_ASSERT(other != r);
	s->closed.unsealed = other ? NULL : r;
	if (other)
		wire_seal_two(batch_bytes_of(s, other), other->len, batch_bytes_of(s, r), r->len);
}

static void batch_seal_last(struct dtss_sched *s)
{
	struct dtss_record *last = s->closed.unsealed;

	DTSS_ASSERT(!s->closed.in_flight);
	DTSS_ASSERT(!last || last->len <= s->closed.len);
	s->closed.unsealed = NULL;
	if (last)
		wire_seal(batch_bytes_of(s, last), last->len);
}

static inline struct dtss_record *batch_add(struct dtss_sched *s, uint32_t kind, const void *data, size_t len)
{
	struct dtss_record *r = &s->closed.records[s->closed.record_count++];

	DTSS_ASSERT(s->closed.record_count <= s->closed.record_cap);
	memset(r, 0, sizeof *r);
	r->kind = kind;
	r->data = data;
	r->len = len;
	if (data == batch_here(s)) {
		s->closed.len += len;
		batch_seal(s, r);
	}
	DTSS_ASSERT(s->closed.len <= s->closed.cap);
	return r;
}

static void batch_add_task(struct dtss_sched *s, struct task *t)
{
	struct dtss_record *r;
	uint32_t i;

	DTSS_ASSERT(t->record_len >= t->spec_len);
	DTSS_ASSERT(!(t->marks & MARK_ATTEMPT) || t->tries->to <= t->attempt_count);
	if (t->marks & MARK_SPEC)
		batch_add(s, DTSS_RECORD_SPEC, t->record, t->record_len)->id = t->ready.id;
	for (i = task_tries(t)->from; (t->marks & MARK_ATTEMPT) && i < t->tries->to; i++) {
		r = batch_add(s, DTSS_RECORD_ATTEMPT, batch_here(s),
			      encode_attempt(t, i, batch_here(s), batch_left(s)));
		r->id = t->ready.id;
		r->sub = i + 1;
	}
	r = batch_add(s, DTSS_RECORD_TASK, batch_here(s), encode_task(t, batch_here(s), batch_left(s)));
	r->id = t->ready.id;
	r->flags = t->done ? DTSS_RECORD_DONE : 0;
	t->marks = 0;
	DTSS_ASSERT(s->closed.len <= s->closed.cap);
}

static void batch_add_amended(struct dtss_sched *s, const struct amended *a)
{
	struct dtss_record *r =
		batch_add(s, DTSS_RECORD_TASK, batch_here(s),
			  record_encode_task(&a->task, DTSS_RECORD_DONE, &a->links, batch_here(s), batch_left(s)));

	DTSS_ASSERT(a->task.done && !a->links.follows);
	r->id = a->task.id;
	r->flags = DTSS_RECORD_DONE;
}

/* One that is found by a name, encoded here in len bytes. The name is copied: who bears it may be gone before the batch is. */
static void batch_add_named(struct dtss_sched *s, uint32_t kind, size_t len, int gone, const char *name,
			    size_t name_len)
{
	struct dtss_record *r = batch_add(s, kind, batch_here(s), len);

	DTSS_ASSERT(record_shape(kind) == DTSS_SHAPE_NAMED);
	r->flags = gone ? DTSS_RECORD_DELETE : 0;
	r->key = memcpy(batch_here(s), name, name_len);
	r->key_len = name_len;
	s->closed.len += name_len;
	DTSS_ASSERT(s->closed.len <= s->closed.cap);
}

static void batch_add_worker(struct dtss_sched *s, struct worker *w)
{
	DTSS_ASSERT(w->dirty);
	DTSS_ASSERT(w->name->len > 0);
	batch_add_named(s, DTSS_RECORD_WORKER, encode_worker(w, batch_here(s), batch_left(s)), w->gone, w->name->text,
			w->name->len);
	w->dirty = 0;
}

/* What is left of it is that it goes. */
static void batch_add_removal(struct dtss_sched *s, const struct removal *m)
{
	struct dtss_record *r =
		batch_add(s, DTSS_RECORD_TASK, batch_here(s), encode_removal(m, batch_here(s), batch_left(s)));

	r->id = m->id;
	r->flags = DTSS_RECORD_DELETE | DTSS_RECORD_DONE;
}

/* Its key is queue NUL key. Only that of a finished task has a record. */
static void batch_add_key(struct dtss_sched *s, struct key *k)
{
	struct dtss_record *r =
		batch_add(s, DTSS_RECORD_KEY, batch_here(s), encode_key(k, batch_here(s), batch_left(s)));
	size_t queue_len = k->queue->name->len;
	uint8_t *key = batch_here(s);

	DTSS_ASSERT(k->dirty);
	r->flags = k->gone || k->task ? DTSS_RECORD_DELETE : 0;
	memcpy(key, k->queue->name->text, queue_len + 1);
	memcpy(key + queue_len + 1, k->text, k->len);
	r->key = key;
	r->key_len = queue_len + 1 + k->len;
	s->closed.len += r->key_len;
	DTSS_ASSERT(s->closed.len <= s->closed.cap);
	k->dirty = 0;
}

static void batch_add_once(struct dtss_sched *s, struct once *o)
{
	DTSS_ASSERT(o->dirty);
	DTSS_ASSERT(o->len > 0);
	batch_add_named(s, DTSS_RECORD_ONCE, encode_once(o, batch_here(s), batch_left(s)), o->gone, o->key, o->len);
	o->dirty = 0;
}

static void batch_add_absence(struct dtss_sched *s)
{
	struct dtss_record *r =
		batch_add(s, DTSS_RECORD_ABSENCE, batch_here(s), encode_absence(s, batch_here(s), batch_left(s)));

	DTSS_ASSERT(s->open.absence);
	DTSS_ASSERT(r->len <= BATCH_ABSENCE_BYTES);
	r->key = RECORD_ABSENCE_KEY;
	r->key_len = strlen(RECORD_ABSENCE_KEY);
	s->open.absence = 0;
}

static void batch_add_value(struct dtss_sched *s, struct value *v)
{
	DTSS_ASSERT(v->dirty);
	DTSS_ASSERT(v->name_len > 0);
	batch_add_named(s, value_is_archive(v->name) ? DTSS_RECORD_ARCHIVE : DTSS_RECORD_VALUE,
			encode_value(v, batch_here(s), batch_left(s)), v->gone, v->name, v->name_len);
	v->dirty = 0;
}

static void batch_encode_all(struct dtss_sched *s)
{
	struct open_batch *o = &s->open;
	size_t i;

	DTSS_ASSERT(!s->closed.in_flight);
	DTSS_ASSERT(s->closed.record_cap > 0);
	s->closed.len = 0;
	s->closed.record_count = 1; /* META comes first, and is known last */
	for (i = 0; i < o->task_count; i++)
		batch_add_task(s, o->tasks[i]);
	for (i = 0; i < o->amended_count; i++)
		batch_add_amended(s, &o->amended[i]);
	for (; o->removals; o->removals = o->removals->next)
		batch_add_removal(s, o->removals);
	for (i = 0; i < o->worker_count; i++)
		batch_add_worker(s, o->workers[i]);
	for (i = 0; i < o->key_count; i++)
		batch_add_key(s, o->keys[i]);
	for (i = 0; i < o->once_count; i++)
		batch_add_once(s, o->onces[i]);
	if (o->absence)
		batch_add_absence(s);
	for (i = 0; i < o->value_count; i++) {
		if (i + 8 < o->value_count) { /* A batch may have a value for each of thousands of rate keys. */
			PREFETCH(&o->values[i + 8]->data);
			PREFETCH(o->values[i + 8]->name);
			PREFETCH(o->values[i + 4]->data);
		}
		batch_add_value(s, o->values[i]);
	}
	batch_seal_last(s);
	DTSS_ASSERT(s->closed.record_count <= s->closed.record_cap && s->closed.len <= s->closed.cap);
}

static void batch_free_gone(struct dtss_sched *s)
{
	struct open_batch *o = &s->open;
	size_t i;

	DTSS_ASSERT(s->open.key_count <= s->open.key_cap);
	for (i = 0; i < o->key_count; i++)
		if (o->keys[i]->gone)
			key_free(s, o->keys[i]);
	for (i = 0; i < o->once_count; i++)
		if (o->onces[i]->gone)
			once_free(s, o->onces[i]);
	for (i = 0; i < o->value_count; i++) {
		const int is_archive = value_is_archive(o->values[i]->name);

		if (is_archive)
			value_unlink(s, o->values[i]);
		if (is_archive || o->values[i]->gone)
			value_free(s, o->values[i]);
	}
	for (i = 0; i < o->worker_count; i++)
		if (o->workers[i]->gone)
			worker_free(s, o->workers[i]);
}

int dtss_sched_batch(struct dtss_sched *s, struct dtss_batch *ret_batch)
{
	struct dtss_event *events = s->closed.events;
	size_t event_cap = s->closed.event_cap;
	struct dtss_batch b = { 0 };
	struct dtss_record *meta;

	DTSS_ASSERT(!s->closed.in_flight);
	once_cancel(s);
	if (!s->open.event_count)
		return 0;
	batch_encode_all(s);
	/* Programs of the first release, whose documentation has no word on size here, give room for this much. */
	b.size = offsetof(struct dtss_batch, actors);
	b.epoch = s->epoch;
	b.first_seq = s->closed_seq + 1;
	b.last_seq = s->meta.seq;
	b.prev_hash = s->meta.hash;
	b.events = s->open.events;
	b.event_count = s->open.event_count;
	b.records = s->closed.records;
	b.record_count = s->closed.record_count;
	memset(&s->closed.records[0], 0, sizeof s->closed.records[0]);
	s->closed.records[0].kind = DTSS_RECORD_META;
	b.hash = s->meta.hash = batch_hash(&b);
	meta = &s->closed.records[0];
	meta->data = batch_here(s);
	meta->len = encode_meta(s, batch_here(s), batch_left(s));
	wire_seal(batch_here(s), meta->len);
	s->closed.len += meta->len;
	DTSS_ASSERT(s->closed.len <= s->closed.cap);
	DTSS_ASSERT(b.last_seq - b.first_seq + 1 == b.event_count);
	s->closed.events = s->open.events;
	s->closed.event_cap = s->open.event_cap;
	s->open.events = events;
	s->open.event_cap = event_cap;
	batch_free_gone(s);
	s->open.event_count = s->open.task_count = s->open.worker_count = s->open.key_count = 0;
	s->open.once_count = s->open.value_count = s->open.noticed = 0;
	s->open.bytes = s->open.record_count = s->open.amended_count = s->open.blamed = 0;
	s->closed_seq = s->meta.seq;
	s->closed.in_flight = 1;
	memcpy(ret_batch, &b, b.size);
	return 1;
}
