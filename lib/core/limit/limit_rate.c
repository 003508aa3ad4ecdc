/* SPDX-License-Identifier: MIT */
#include "base/prefetch.h"
#include "base/sort.h"
#include "core/driver.h"
#include "core/limit/limit.h"
#include "core/persist/snapshot.h"

/*
 * Rate limits, by the generic cell rate algorithm (GCRA). Each start adds one interval to the debt of a bucket, and time pays
 * the debt off. A start is allowed while the debt is at most burst - 1 intervals.
 *
 * The bucket is stored in the same batch as the assignment that it was charged for. It stays after the key's last task until
 * its debt is paid, so neither a restart nor a pause between two tasks grants an extra start.
 */
#define BUCKET_NS_MAX (INT64_C(1) << 61)
#define BUCKET_CHARGES_MAX (DTSS_LIMIT_KEYS_MAX + 1) /* of one start: its keys and its queue */

static struct limiter *bucket_limiter(struct limit *l)
{
	return &l->limiters[LIMITER_RATE];
}

/* Returns when the debt is paid. A changed rate applies from the latest start on, to the debt in whole starts. */
static int64_t bucket_paid_ns(const struct limit *l)
{
	const struct quota *q = &l->limiters[LIMITER_RATE].quota;
	const struct bucket *b = &l->bucket;
	uint64_t interval_ns, starts;

	if (!q->count)
		return b->last_ns + (l->type == LIMIT_QUEUE ? 0 : (int64_t)b->debt_ns);
	interval_ns = quota_interval_ns(q);
	if (interval_ns == b->interval_ns && b->debt_ns <= q->burst * interval_ns)
		return b->last_ns + (int64_t)b->debt_ns;
	starts = (b->debt_ns + b->interval_ns - 1) / b->interval_ns;
	return b->last_ns + (int64_t)((starts < q->burst ? starts : q->burst) * interval_ns);
}

/* Returns when the next start is allowed; 0: at any time. */
static uint64_t bucket_opens_ns(const struct limit *l)
{
	const struct quota *q = &l->limiters[LIMITER_RATE].quota;
	int64_t opens_ns;

	if (!l->bucket.charged || !q->count)
		return 0;
	opens_ns = bucket_paid_ns(l) - (int64_t)((q->burst - 1) * quota_interval_ns(q));
	return opens_ns > 0 ? (uint64_t)opens_ns : 0;
}

int bucket_closed(const struct dtss_sched *s, const struct limit *l)
{
	return bucket_opens_ns(l) > s->limits.now_ns;
}

uint64_t bucket_wait_ms(const struct limit *l, struct dtss_time now)
{
	uint64_t opens_ns = bucket_opens_ns(l);

	return opens_ns > now.mono_ns ? (opens_ns - now.mono_ns + NS_PER_MS - 1) / NS_PER_MS : 0;
}

/* ---- The buckets that will open or expire, in a binary heap. Its order follows from their state, unlike the wheel's. ---- */

static int bucket_before(const struct bucket_timer *a, const struct bucket_timer *b)
{
	if (a->due_ns != b->due_ns)
		return a->due_ns < b->due_ns;
	if (a->hash != b->hash)
		return a->hash < b->hash;
	return strcmp(a->limit->bucket.value->name, b->limit->bucket.value->name) < 0;
}

static void bucket_place(struct limits *all, size_t at, const struct bucket_timer *timer)
{
	all->heap[at] = *timer;
	timer->limit->bucket.heap_at = (uint32_t)at + 1;
}

/* Puts the timer into the free place at, and moves it up or down to where it belongs. */
static void bucket_sift(struct limits *all, size_t at, struct bucket_timer timer)
{
	for (; at && bucket_before(&timer, &all->heap[(at - 1) / 2]); at = (at - 1) / 2)
		bucket_place(all, at, &all->heap[(at - 1) / 2]);
	for (size_t child; (child = 2 * at + 1) < all->heap_count; at = child) {
		child += child + 1 < all->heap_count && bucket_before(&all->heap[child + 1], &all->heap[child]);
		if (!bucket_before(&all->heap[child], &timer))
			break;
		bucket_place(all, at, &all->heap[child]);
	}
	bucket_place(all, at, &timer);
}

static void bucket_disarm(struct limits *all, struct limit *l)
{
	size_t at = l->bucket.heap_at;

	if (!at)
		return;
	l->bucket.heap_at = 0;
	if (at - 1 < --all->heap_count)
		bucket_sift(all, at - 1, all->heap[all->heap_count]);
}

void bucket_arm(struct dtss_sched *s, struct limit *l)
{
	const struct limiter *g = bucket_limiter(l);
	const struct bucket *b = &l->bucket;
	struct bucket_timer timer = { 0, l->hash, l };
	int in_use = l->type == LIMIT_QUEUE ? g->quota.count != 0 : g->tasks != 0;

	if (!b->charged || (in_use && !g->closed)) {
		bucket_disarm(&s->limits, l);
		return;
	}
	if (g->closed)
		timer.due_ns = bucket_opens_ns(l);
	else if (bucket_paid_ns(l) > 0)
		timer.due_ns = (uint64_t)bucket_paid_ns(l);
	DTSS_ASSERT(b->heap_at || s->limits.heap_count < s->limits.heap_cap);
	bucket_sift(&s->limits, b->heap_at ? b->heap_at - 1 : s->limits.heap_count++, timer);
}

static int bucket_heap_room(struct dtss_sched *s, size_t more)
{
	return sched_grow(s, (void **)&s->limits.heap, &s->limits.heap_cap, s->limits.buckets + more,
			  sizeof *s->limits.heap);
}

/* ---- charging ---- */

/* Returns the limits whose buckets a start of the task is charged to. */
static size_t buckets_of(const struct task *t, struct limit *ret[BUCKET_CHARGES_MAX])
{
	size_t count = 0;

	if (t->queue->limit && bucket_limiter(t->queue->limit)->quota.count)
		ret[count++] = t->queue->limit;
	for (size_t i = 0; t->limits && i < t->limits->count; i++)
		if (t->limits->slots[i].limiter->kind == LIMITER_RATE)
			ret[count++] = t->limits->slots[i].limiter->counted->limit;
	return count;
}

#define LIMIT_CACHE_LINE 64

/* Returns the limit of the task's last key, which is a rate key if the task has one. t may be NULL. */
static const struct limit *limit_of_last_key(const struct task *t)
{
	const struct limit_use *u = t ? t->limits : NULL;

	return u && u->count ? u->slots[u->count - 1].limiter->limit : NULL;
}

/*
 * With many keys, a start misses the cache three times in a row: for the limit, its value and the value's data. The tasks
 * behind this one usually start next, so each start loads one of the three for a different task.
 */
static void limit_prefetch(const struct task *t)
{
	const struct task *next = (const struct task *)t->ready.higher;
	const struct task *later = next ? (const struct task *)next->ready.higher : NULL;
	const struct limit *l = limit_of_last_key(t);

	if (l && l->bucket.value)
		PREFETCH(l->bucket.value->data);
	l = limit_of_last_key(next);
	if (l && l->bucket.value) {
		PREFETCH(&l->bucket.value->data);
		PREFETCH(l->bucket.value->name);
	}
	if (later && later->limits && later->limits->count) {
		const struct limit_slot *slot = &later->limits->slots[later->limits->count - 1];
		const char *start = (const char *)(slot->limiter - slot->rate) - offsetof(struct limit, limiters);

		for (size_t at = 0; at < offsetof(struct limit, next_member); at += LIMIT_CACHE_LINE)
			PREFETCH(start + at);
		PREFETCH(slot->claim);
	}
}

/* Gives the bucket a record. The record of a limit always has the same length. */
static int bucket_prepare(struct dtss_sched *s, struct limit *l)
{
	struct bucket *b = &l->bucket;
	char name[LIMIT_VALUE_NAME_MAX];

	if (b->charged)
		return 0;
	if (!b->value) {
		limit_value_name(l, LIMIT_RECORD_BUCKET, name);
		b->value = value_new(s, name);
	}
	return !b->value || value_room(s, b->value, 64 + strlen(l->owner)) != 0 ? DTSS_E_NOMEM : 0;
}

/* Makes room for writing that many buckets, and one more record. */
static int buckets_room(struct dtss_sched *s, size_t count)
{
	struct open_batch *o = &s->open;

	if (map_reserve(&s->values, &s->mem, count) != 0 || bucket_heap_room(s, count) != 0 ||
	    batch_reserve(s, 1 + count, BATCH_BYTES + count * (VALUE_BYTES + LIMIT_RECORD_MAX)) != 0)
		return DTSS_E_NOMEM;
	return sched_grow(s, (void **)&o->values, &o->value_cap, o->value_count + group_room(s) + count,
			  sizeof(struct value *));
}

int limit_reserve(struct dtss_sched *s, const struct task *t)
{
	struct limit *limits[BUCKET_CHARGES_MAX];
	size_t count = buckets_of(t, limits);

	if (!count)
		return 0;
	if (t->ready.queued)
		limit_prefetch(t);
	for (size_t i = 0; i < count; i++)
		if (bucket_prepare(s, limits[i]) != 0)
			return DTSS_E_NOMEM;
	return buckets_room(s, count);
}

static void bucket_hold(struct dtss_sched *s, struct limit *l)
{
	l->bucket.charged = 1;
	l->refs++;
	s->limits.buckets++;
}

/* last_wall_ns is the wall clock time of the latest start. */
static void bucket_store(struct dtss_sched *s, struct limit *l, int64_t last_wall_ns)
{
	struct bucket *b = &l->bucket;
	struct wire_out out;

	if (!b->charged) {
		value_link(s, b->value);
		bucket_hold(s, l);
	}
	limit_record_begin(&out, l, b->value->data, b->value->cap);
	wire_put64(&out, (uint64_t)last_wall_ns);
	wire_put64(&out, b->debt_ns);
	wire_put64(&out, b->interval_ns);
	b->value->len = limit_record_end(&out);
	batch_mark_value(s, b->value);
	limiter_refresh(s, bucket_limiter(l));
}

/* Only the record has this time. */
static int64_t bucket_last_wall_ns(const struct limit *l)
{
	struct wire_in in = wire_part(l->bucket.value->data, l->bucket.value->len);

	(void)wire_take(&in, WIRE_HEADER);
	(void)wire_get_string(&in, DTSS_OWNER_LEN_MAX);
	return (int64_t)wire_get64(&in);
}

static void bucket_charge(struct dtss_sched *s, struct dtss_time now, struct limit *l)
{
	struct bucket *b = &l->bucket;
	int64_t owed_ns = b->charged ? bucket_paid_ns(l) - (int64_t)now.mono_ns : 0;

	b->interval_ns = quota_interval_ns(&bucket_limiter(l)->quota);
	b->debt_ns = (owed_ns > 0 ? (uint64_t)owed_ns : 0) + b->interval_ns;
	b->last_ns = (int64_t)now.mono_ns;
	bucket_store(s, l, now.wall_ns);
}

void limit_charge(struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	struct limit *limits[BUCKET_CHARGES_MAX];
	size_t count = buckets_of(t, limits);

	DTSS_ASSERT(!limit_closed(t)); /* S16 */
	for (size_t i = 0; i < count; i++)
		bucket_charge(s, now, limits[i]);
}

/* Only the latest start is refunded. Refunding an earlier one would let the next start follow the latest too closely. */
int limit_refund(struct dtss_sched *s, const struct task *t)
{
	struct limit *limits[BUCKET_CHARGES_MAX];
	size_t count = buckets_of(t, limits);
	int64_t granted_ns = task_live(t)->granted_ns;

	/* The end of the attempt, which follows, needs room in the batch too. */
	if (count &&
	    (buckets_room(s, count) != 0 ||
	     batch_reserve(s, 2 + count, (size_t)2 * BATCH_BYTES + count * (VALUE_BYTES + LIMIT_RECORD_MAX)) != 0))
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		struct bucket *b = &limits[i]->bucket;

		if (!b->charged || b->debt_ns < b->interval_ns || bucket_last_wall_ns(limits[i]) != granted_ns)
			continue;
		b->debt_ns -= b->interval_ns;
		bucket_store(s, limits[i], granted_ns);
	}
	return 0;
}

/* ---- A key becomes shared or private. Each bucket that counts from now on takes over the longest debt before. ---- */

int bucket_merge_reserve(struct dtss_sched *s, struct limit *root, int shared)
{
	size_t count = 0;

	for (struct limit *m = root->members; m; m = m->next_member) {
		if (!(shared ? m : root)->bucket.charged)
			continue;
		if (bucket_prepare(s, shared ? root : m) != 0)
			return DTSS_E_NOMEM;
		count = shared ? 1 : count + 1;
	}
	return count ? buckets_room(s, count + 1) : 0; /* one more for the settings */
}

static void bucket_inherit(struct dtss_sched *s, struct limit *l, const struct limit *from)
{
	struct bucket *b = &l->bucket;
	const struct bucket *other = &from->bucket;

	if (!other->charged ||
	    (b->charged && b->last_ns + (int64_t)b->debt_ns >= other->last_ns + (int64_t)other->debt_ns))
		return;
	b->last_ns = other->last_ns;
	b->debt_ns = other->debt_ns;
	b->interval_ns = other->interval_ns;
	bucket_store(s, l, bucket_last_wall_ns(from));
}

/* The order of the members differs between engines, so they are sorted first. */
static int bucket_owner_before(const void *a, const void *b)
{
	return strcmp(((const struct limit *)a)->owner, ((const struct limit *)b)->owner) < 0;
}

void bucket_merge(struct dtss_sched *s, struct limit *root)
{
	struct limit *m;

	for (m = root->members; m; m = m->next_member)
		m->next_listed = m->next_member;
	m = sort_list(root->members, offsetof(struct limit, next_listed), bucket_owner_before);
	for (; m; m = m->next_listed)
		bucket_inherit(s, root->shared ? root : m, root->shared ? m : root);
}

/* ---- forecasts ---- */

uint64_t queue_rate_debt_ns(const struct dtss_sched *s, struct dtss_time now, const char *queue)
{
	const struct queue *q = queue_find(s, queue);
	int64_t owed_ns = 0;

	if (q && q->limit && q->limit->bucket.charged && q->limit->limiters[LIMITER_RATE].quota.count)
		owed_ns = bucket_paid_ns(q->limit) - (int64_t)now.mono_ns;
	return owed_ns > 0 ? (uint64_t)owed_ns : 0;
}

int queue_rate_set_debt(struct dtss_sched *s, struct dtss_time now, const char *queue, uint64_t debt_ns)
{
	struct limit *l = queue_find(s, queue)->limit;

	if (bucket_prepare(s, l) != 0 || buckets_room(s, 1) != 0)
		return DTSS_E_NOMEM;
	bucket_charge(s, now, l);
	l->bucket.debt_ns = debt_ns;
	limiter_refresh(s, bucket_limiter(l));
	return 0;
}

/* ---- time ---- */

/* The table of values keeps the record. This may free the limit. */
void bucket_drop(struct dtss_sched *s, struct limit *l)
{
	DTSS_ASSERT(l->bucket.charged && s->limits.buckets > 0);
	bucket_disarm(&s->limits, l);
	memset(&l->bucket, 0, sizeof l->bucket);
	s->limits.buckets--;
	limit_put(s, l);
}

int limits_tick(struct dtss_sched *s, struct dtss_time now, size_t *budget)
{
	while (*budget && limits_next_ns(s) <= now.mono_ns) {
		struct limit *l = s->limits.heap[0].limit;

		for (size_t next = 1; next <= 2 && next < s->limits.heap_count; next++)
			PREFETCH(&bucket_limiter(s->limits.heap[next].limit)->closed);
		if (bucket_limiter(l)->closed) {
			limiter_refresh(s, bucket_limiter(l));
			continue;
		}
		if (value_put(s, now, l->bucket.value->name, NULL, 0) != 0)
			return DTSS_E_NOMEM;
		bucket_drop(s, l);
		*budget -= 1;
	}
	return 0;
}

uint64_t limits_next_ns(const struct dtss_sched *s)
{
	return s->limits.heap_count ? s->limits.heap[0].due_ns : DTSS_NEVER;
}

/* ---- loading and snapshots ---- */

/* The time since the latest start comes from the wall clock. If that clock went back, the start counts as just now. */
int bucket_load(struct dtss_sched *s, struct dtss_time now, struct limit *l, struct value *v, struct wire_in *in)
{
	int64_t since_ns = (int64_t)wire_get64(in);
	uint64_t debt_ns = wire_get64(in), interval_ns = wire_get64(in);
	uint64_t gone_ns = BUCKET_NS_MAX - lead_left(since_ns, BUCKET_NS_MAX, now.wall_ns);

	if (!interval_ns || interval_ns > BUCKET_NS_MAX || debt_ns > BUCKET_NS_MAX)
		return DTSS_E_CORRUPT;
	if (bucket_heap_room(s, 1) != 0)
		return DTSS_E_NOMEM;
	l->bucket = (struct bucket){ v, (int64_t)now.mono_ns - (int64_t)gone_ns, debt_ns, interval_ns, 0, 0 };
	bucket_hold(s, l);
	limiter_refresh(s, bucket_limiter(l));
	return 0;
}

uint64_t limits_digest(const struct dtss_sched *s)
{
	uint64_t sum = 0;
	size_t cursor = 0;
	void *item;

	while (s->limits.buckets && map_next(&s->limits.table, &cursor, &item)) {
		const struct limit *l = item;

		if (l->bucket.charged)
			sum += hash_word(l->hash ^ (uint64_t)l->bucket.last_ns);
	}
	return sum;
}

/* One section for each bucket, in the order of the values. */
int limits_snapshot(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len)
{
	const struct value *v = c->sub ? c->next : s->value_first;
	const struct limit *l = NULL;
	struct wire_out out;

	while (v && !((l = limit_of_value(s, v)) != NULL && l->bucket.value == v))
		v = v->next;
	if (!v) {
		c->phase = PHASE_WORKER_STATES;
		return 0;
	}
	if (snapshot_begin(s, &out, SNAPSHOT_BUCKET, 24 + v->name_len) != 0)
		return DTSS_E_NOMEM;
	wire_put_string(&out, v->name);
	wire_put64(&out, (uint64_t)l->bucket.last_ns);
	wire_put64(&out, s->limits.now_ns);
	c->next = v->next;
	c->sub = 1;
	return snapshot_end(s, &out, ret_piece, ret_len);
}

int limits_restore(struct dtss_sched *s, struct wire_in *in)
{
	const char *name = wire_get_string(in, DTSS_VALUE_NAME_LEN_MAX);
	int64_t last_ns = (int64_t)wire_get64(in);
	uint64_t now_ns = wire_get64(in);
	const struct value *v = in->failed ? NULL : value_find(s, name);
	struct limit *l = v ? limit_of_value(s, v) : NULL;

	if (!l || l->bucket.value != v || now_ns > 2 * (uint64_t)BUCKET_NS_MAX || last_ns > (int64_t)now_ns ||
	    last_ns < -BUCKET_NS_MAX)
		return DTSS_E_CORRUPT;
	l->bucket.last_ns = last_ns;
	s->limits.now_ns = now_ns;
	if (s->restored_ns < now_ns)
		s->restored_ns = now_ns;
	limiter_refresh(s, bucket_limiter(l));
	return 0;
}
