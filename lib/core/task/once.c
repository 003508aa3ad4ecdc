/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * Once, however often it is asked: what a request did is remembered under its key, in the batch that holds what it did.
 *
 *      runs:   | parts 0 to 6: tasks 40 to 46 | part 7: task 12, known | parts 9, 10: tasks 47, 48 |
 *
 * by part, so that what was begun and cut off can go on. Of each client, and of all, those are forgotten first that were
 * done first.
 */
#define ONCE_RECORDS (ONCE_FORGET_MAX + 2) /* its own, and that of one whose time was over */

/* The first run that ends behind the part. */
static uint32_t once_at(const struct once *o, uint64_t part)
{
	uint32_t low = 0, high = o->run_count;

	while (low < high) {
		uint32_t mid = low + (high - low) / 2;

		if ((uint64_t)o->runs[mid].part + o->runs[mid].count > part)
			high = mid;
		else
			low = mid + 1;
	}
	return low;
}

/* 1: all of these parts were done. */
static int once_answer(const struct once *o, uint64_t part, dtss_task_id *ret_ids, uint8_t *ret_flags, size_t count)
{
	uint32_t at = once_at(o, part);
	size_t i;

	for (i = 0; i < count; i++, part++) {
		const struct dtss_once_run *r = &o->runs[at];

		if (at == o->run_count || r->part > part)
			return 0;
		ret_ids[i].v = r->id ? r->id + (part - r->part) : 0;
		ret_flags[i] = (uint8_t)r->flag;
		at += part + 1 == (uint64_t)r->part + r->count;
	}
	return 1;
}

/* Does it go on with the run, so that it is one more of it? */
static int once_follows(const struct dtss_once_run *r, uint32_t part, uint64_t id, uint32_t flag)
{
	return r->part + r->count == part && id && r->id + r->count == id && r->flag == flag;
}

static void once_add(struct once *o, uint32_t part, uint64_t id, uint32_t flag)
{
	uint32_t at = once_at(o, part);
	struct dtss_once_run *r = &o->runs[at];

	DTSS_ASSERT(part < DTSS_ONCE_PARTS_MAX);
	if (at < o->run_count && r->part <= part)
		return; /* it was done before */
	if (at > 0 && once_follows(r - 1, part, id, flag)) {
		r[-1].count++;
		return;
	}
	DTSS_ASSERT(o->run_count < o->run_cap);
	memmove(r + 1, r, (o->run_count - at) * sizeof *r);
	memset(r, 0, sizeof *r);
	r->id = id;
	r->part = part;
	r->count = 1;
	r->flag = flag;
	o->run_count++;
}

int once_valid(const struct dtss_once_run *runs, size_t count)
{
	uint64_t end = 0;
	size_t i;

	for (i = 0; i < count; i++) {
		if (runs[i].part < end || !runs[i].count || runs[i].flag > UINT8_MAX)
			return 0;
		if (runs[i].id ? runs[i].id > DTSS_TASK_ID_MAX : runs[i].count > 1)
			return 0;
		end = (uint64_t)runs[i].part + runs[i].count;
	}
	return count > 0 && end <= DTSS_ONCE_PARTS_MAX;
}

/* ---- before the verb ---- */

void once_cancel(struct dtss_sched *s)
{
	struct once *o = s->begun.once;

	DTSS_ASSERT(!o || s->open.bytes >= s->begun.bytes);
	DTSS_ASSERT(!o || s->open.record_count >= ONCE_RECORDS);
	if (!o)
		return;
	s->begun.once = NULL;
	s->open.bytes -= s->begun.bytes;
	s->open.record_count -= ONCE_RECORDS;
	if (!o->run_count)
		once_free(s, o); /* it is in no list */
}

static int once_reserve(struct dtss_sched *s, size_t bytes)
{
	struct open_batch *o = &s->open;

	DTSS_ASSERT(o->once_count <= o->once_cap);
	DTSS_ASSERT(!s->begun.once);
	if (sched_grow(s, (void **)&o->onces, &o->once_cap, o->once_count + ONCE_RECORDS, sizeof *o->onces) != 0 ||
	    sched_grow(s, (void **)&s->closed.records, &s->closed.record_cap, o->record_count + ONCE_RECORDS + 1,
		       sizeof *s->closed.records) != 0 ||
	    sched_grow(s, (void **)&s->closed.bytes, &s->closed.cap, o->bytes + bytes + RECORD_SMALL_MAX, 1) != 0)
		return DTSS_E_NOMEM;
	o->bytes += bytes;
	o->record_count += ONCE_RECORDS;
	return 0;
}

/* Room for all that it may need; o is what is remembered of it, or NULL. */
static int once_begin(struct dtss_sched *s, const struct dtss_once *in, struct once *o, size_t count)
{
	struct once *made = o ? NULL : once_new(s, in->client ? in->client : "", in->key);
	uint32_t runs = (o ? o->run_count : 0) + (uint32_t)count;
	size_t bytes = ONCE_RECORDS * ONCE_BYTES + (size_t)runs * ONCE_RUN_BYTES;

	DTSS_ASSERT(count > 0 && count <= DTSS_SUBMIT_MANY_MAX);
	o = o ? o : made;
	if (!o)
		return DTSS_E_NOMEM;
	if (once_room(s, o, runs) != 0 || once_reserve(s, bytes) != 0) {
		if (made)
			once_free(s, made);
		return DTSS_E_NOMEM;
	}
	o->request = in->hash;
	DTSS_ASSERT(!made || !made->run_count);
	s->begun.once = o;
	s->begun.part = (uint32_t)in->part;
	s->begun.count = (uint32_t)count;
	s->begun.bytes = bytes;
	return 0;
}

static int once_check(struct dtss_sched *s, const struct dtss_once *in, size_t count)
{
	if (!in->key || !in->key[0])
		return sched_problem(s, DTSS_E_INVALID, "key", "1 to 255 bytes", 0);
	if (strlen(in->key) > DTSS_NAME_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "key", "1 to 255 bytes", 0);
	if (in->client && strlen(in->client) > DTSS_NAME_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "client", "at most 255 bytes", 0);
	if (!count || count > DTSS_SUBMIT_MANY_MAX || in->part > DTSS_ONCE_PARTS_MAX - count)
		return sched_problem(s, DTSS_E_TOO_BIG, "part",
				     "1 to 10000 parts per call and at most 1000000 in total", 0);
	return 0;
}

int dtss_sched_once(struct dtss_sched *s, struct dtss_time now, const struct dtss_once *once, dtss_task_id *ret_ids,
		    uint8_t *ret_flags, size_t count)
{
	struct dtss_once in;
	struct once *o;
	int error;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	once_cancel(s);
	if (size_import(&in, sizeof in, once) != 0)
		return sched_problem(s, DTSS_E_INVALID, "size", "a struct size that this library version supports", 0);
	error = once_check(s, &in, count);
	if (error)
		return error;
	o = once_find(s, in.key);
	if (o && o->expires_ns <= now.mono_ns)
		o = NULL;
	if (o && o->request != in.hash)
		return sched_problem(s, DTSS_E_REUSED, "key", "an idempotency key that no other request has used", 0);
	if (o && once_answer(o, in.part, ret_ids, ret_flags, count)) {
		s->answer_seq = o->seq;
		return 1;
	}
	return once_begin(s, &in, o, count);
}

/* ---- after it ---- */

/* Safe to delete: the request is complete, and its key has expired or is the oldest beyond a limit on the keys. */
static void once_forget(struct dtss_sched *s, struct once *o)
{
	DTSS_ASSERT(!o->gone);
	DTSS_ASSERT(o != s->begun.once);
	once_unlink(s, o);
	map_remove(&s->onces, o->hash, o);
	o->gone = 1;
	batch_mark_once(s, o);
}

/* A batch needs an event. */
int once_forget_oldest(struct dtss_sched *s, struct dtss_time now)
{
	struct open_batch *o = &s->open;
	struct dtss_event e = { 0 };

	once_cancel(s); /* The last request may have been refused or deferred. */
	DTSS_ASSERT(s->once_first != NULL && !s->begun.once);
	if (sched_grow(s, (void **)&o->onces, &o->once_cap, o->once_count + 1, sizeof *o->onces) != 0 ||
	    batch_reserve(s, 1, BATCH_BYTES + ONCE_BYTES) != 0)
		return DTSS_E_NOMEM;
	e.type = DTSS_EVENT_KEY;
	once_forget(s, s->once_first);
	batch_event(s, now, &e);
	return 0;
}

/* One that is to go for the sake of o, or NULL. */
static struct once *once_surplus(const struct dtss_sched *s, struct dtss_time now, const struct once *o)
{
	if (o->client->runs > DTSS_ONCE_CLIENT_MAX && o->client->first != o)
		return o->client->first;
	if ((s->once_runs > DTSS_ONCE_MAX || s->once_first->expires_ns <= now.mono_ns) && s->once_first != o)
		return s->once_first;
	return NULL;
}

/* It is there, in the table and behind all others, with what was done just now. */
static void once_remember(struct dtss_sched *s, struct dtss_time now, struct once *o, const dtss_task_id *ids,
			  const uint8_t *flags)
{
	const struct once_begun *b = &s->begun;
	struct once *old = o->run_count ? NULL : once_find(s, o->key);
	uint32_t i;

	DTSS_ASSERT(o->run_count + b->count <= o->run_cap);
	DTSS_ASSERT(!old || old->expires_ns <= now.mono_ns);
	if (old)
		once_forget(s, old);
	if (o->run_count)
		once_unlink(s, o);
	else
		map_insert(&s->onces, o->hash, o);
	for (i = 0; i < b->count; i++)
		once_add(o, b->part + i, ids[i].v, flags[i]);
	(void)once_room(s, o, o->run_count); /* nearly always less; a block that stays too big does no harm */
	o->seq = s->meta.seq;
	o->done_ns = now.wall_ns;
	o->expires_ns = now.mono_ns + s->cfg.key_ttl_ms * NS_PER_MS;
	once_link(s, o);
	batch_mark_once(s, o);
}

int dtss_sched_once_done(struct dtss_sched *s, struct dtss_time now, const dtss_task_id *ids, const uint8_t *flags)
{
	struct once *o = s->begun.once, *other;
	int i;

	DTSS_ASSERT(s->epoch > 0);
	DTSS_ASSERT(!o || s->begun.count > 0);
	if (!o || !s->open.event_count) {
		once_cancel(s);
		return 0;
	}
	s->begun.once = NULL;
	s->open.bytes -= s->begun.bytes;
	s->open.record_count -= ONCE_RECORDS;
	once_remember(s, now, o, ids, flags);
	for (i = 0; i < ONCE_FORGET_MAX && (other = once_surplus(s, now, o)) != NULL; i++)
		once_forget(s, other);
	return 1;
}
