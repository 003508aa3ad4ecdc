/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * The sum of the hashes of all records, so it depends on no order: equal for an engine and for one that was loaded from
 * what it stored (S20). digest_all adds what is volatile.
 */
static uint64_t digest_record(const void *data, size_t len)
{
	return hash_bytes(0x64696765u, 0x7374u, data, len);
}

static uint64_t digest_words(const uint64_t *words, size_t count)
{
	uint64_t hash = 0x766f6cu;
	size_t i;

	for (i = 0; i < count; i++)
		hash = hash_word(hash ^ words[i]);
	return hash;
}

static uint64_t digest_task(const struct task *t)
{
	uint8_t buf[RECORD_SMALL_MAX];
	uint64_t sum = digest_record(t->record, t->record_len);
	uint32_t i;

	sum += digest_record(buf, encode_task(t, buf, sizeof buf));
	for (i = 0; i < t->attempt_count; i++)
		sum += digest_record(buf, encode_attempt(t, i, buf, sizeof buf));
	return sum;
}

/* A worker's record has no small bound, so its parts are hashed one by one. */
static uint64_t digest_worker(const struct worker *w)
{
	const uint64_t words[] = { w->number,   w->incarnation, w->kind,     w->status == DTSS_WORKER_OFFLINE,
				   w->draining, w->cordoned,    w->max_tasks };
	uint64_t sum = digest_words(words, sizeof words / sizeof *words);
	uint32_t i;

	sum = hash_word(sum ^ digest_record(w->name->text, w->name->len));
	if (w->shape.address)
		sum = hash_word(sum ^ digest_record(w->shape.address, strlen(w->shape.address)));
	for (i = 0; i < w->shape.tag_count; i++)
		sum = hash_word(sum ^ digest_record(w->shape.tags[i], strlen(w->shape.tags[i])));
	for (i = 0; i < w->shape.resource_count; i++)
		sum = hash_word(sum ^ digest_record(w->shape.resources[i].name, strlen(w->shape.resources[i].name)) ^
				w->shape.resources[i].amount);
	return sum;
}

/* Nor has that of a request. */
static uint64_t digest_once(const struct once *o)
{
	const uint64_t words[] = { o->request, o->seq, (uint64_t)o->done_ns };
	uint64_t sum = digest_words(words, sizeof words / sizeof *words);
	uint32_t i;

	sum = hash_word(sum ^ digest_record(o->key, o->len));
	sum = hash_word(sum ^ digest_record(o->client->name, o->client->len));
	for (i = 0; i < o->run_count; i++) {
		const struct dtss_once_run *r = &o->runs[i];
		const uint64_t run[] = { r->id, (uint64_t)r->part << 32 | r->count, r->flag };

		sum = hash_word(sum ^ digest_words(run, sizeof run / sizeof *run));
	}
	return sum;
}

static uint64_t digest_value(const struct value *v)
{
	return hash_word(digest_record(v->name, v->name_len) ^ digest_record(v->data, v->len));
}

uint64_t dtss_sched_digest(const struct dtss_sched *s)
{
	uint8_t buf[RECORD_SMALL_MAX];
	const struct task *t;
	const struct key *k;
	const struct once *o;
	const struct value *v;
	uint64_t sum = digest_record(buf, encode_meta(s, buf, sizeof buf));
	const struct worker *w;

	for (t = ids_next(&s->tasks, 0); t; t = ids_next(&s->tasks, t->ready.id))
		if (!t->done)
			sum += digest_task(t);
	if (absence_told(&s->absence))
		sum += digest_record(buf, encode_absence(s, buf, sizeof buf));
	for (k = s->key_head; k; k = k->next)
		sum += digest_record(buf, encode_key(k, buf, sizeof buf));
	for (o = s->once_first; o; o = o->next)
		sum += digest_once(o);
	for (v = s->value_first; v; v = v->next)
		sum += digest_value(v);
	for (w = s->first_worker; w; w = w->next)
		sum += digest_worker(w);
	return sum;
}

uint64_t dtss_sched_digest_all(const struct dtss_sched *s)
{
	uint64_t sum = dtss_sched_digest(s);
	const struct task *t;
	const struct worker *w;
	const struct once *o;

	if (!s->epoch)
		return sum; /* it decides nothing yet, so there is nothing volatile */
	for (t = ids_next(&s->tasks, 0); t; t = ids_next(&s->tasks, t->ready.id)) {
		const struct attempt *a = task_live(t);
		const struct tries *r = task_tries(t);
		const uint64_t words[] = { t->ready.id,      r->renewed_ns,   r->phase_ns,         r->due_ns,
					   t->deadline_ns,   t->timer.due_ns, t->waiting,          t->ready.queued != 0,
					   a ? a->sent : 2u, t->done,         a ? a->rejected : 2u };

		sum += digest_words(words, sizeof words / sizeof *words);
		if (t->tries && r->wall_offset != s->wall_offset &&
		    (t->attempt_count || r->avoid_ns ||
		     !sched_since(s, RULES_0_5))) /* S62: no snapshot has empty tries. */
			sum += hash_word(t->ready.id ^ r->wall_offset);
		sum += r->stop_ns ? hash_word(~t->ready.id ^ r->stop_ns) : 0;
		if (t->ready.came_back)
			sum += hash_word(hash_word(t->ready.id ^ r->back_turn) + r->back_after);
		sum += task_kin(t)->waits ? hash_word(t->ready.id) : 0;
		sum += task_kin(t)->starting ? hash_word(~t->ready.id) : 0;
	}
	for (w = s->first_worker; w; w = w->next) {
		const uint64_t words[] = { w->number,          w->status,     w->stopping,    w->heartbeat,
					   w->last_seen_ns,    w->leased,     w->foreign,     w->young_total,
					   w->old_total,       w->entry.used, w->entry.stamp, w->entry.for_task,
					   w->entry.for_place, w->entry.slot, w->fence_seen,  w->deaf_fence };

		sum += digest_words(words, sizeof words / sizeof *words);
		if (w->health.strikes)
			sum += hash_word(hash_word(w->number ^ w->health.due_ns) + w->health.strikes);
		if (w->away)
			sum += hash_word(w->number ^ s->away_until_ns);
	}
	sum += limits_digest(s);
	for (o = s->once_first; o; o = o->next)
		sum += hash_word(o->seq ^ o->expires_ns);
	{
		/* which requirements are parked is a cache */
		const uint64_t words[] = { s->epoch,      s->stamp,         s->stored_seq,   s->closed_seq,
					   s->ring.count, s->ring.released, s->stats.fenced, s->stats.placements };

		sum += digest_words(words, sizeof words / sizeof *words);
		if (s->leaving)
			sum += hash_word(s->epoch ^ s->left_ns);
	}
	return sum;
}
