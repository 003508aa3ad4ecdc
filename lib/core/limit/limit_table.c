/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/driver.h"
#include "core/limit/limit.h"

/* The table of limits, and which quota is in force for each. */
static uint64_t limit_hash(const struct dtss_sched *s, const struct limit_name *n)
{
	uint64_t key0 = s->key0 + n->type + (n->queue ? n->queue->name->hash : 0);
	uint64_t hash = hash_bytes(key0, s->key1, n->name, strlen(n->name));

	return n->owner[0] ? hash_bytes(hash, s->key1, n->owner, strlen(n->owner)) : hash;
}

static int limit_equal(const void *item, const void *key)
{
	const struct limit *l = item;
	const struct limit_name *n = key;

	return l->type == n->type && l->queue == n->queue && strcmp(l->name, n->name) == 0 &&
	       strcmp(l->owner, n->owner) == 0;
}

struct limit *limit_find(const struct dtss_sched *s, const struct limit_name *name)
{
	return map_find(&s->limits.table, limit_hash(s, name), limit_equal, name);
}

static int limit_claimed_by_other(const struct limit *l, const char *owner)
{
	const int is_claimed = l->limiters[LIMITER_CONCURRENCY].claims || l->limiters[LIMITER_RATE].claims;

	return is_claimed && strcmp(l->owner, owner ? owner : "") != 0;
}

int limit_has_other_owner(const struct dtss_sched *s, const char *key, const char *owner)
{
	const struct limit *root = limit_find(s, &(struct limit_name){ LIMIT_KEY, key, "", NULL });

	if (!root || root->shared)
		return 0;
	if (limit_claimed_by_other(root, owner))
		return 1;
	for (const struct limit *m = root->members; m; m = m->next_member)
		if (limit_claimed_by_other(m, owner))
			return 1;
	return 0;
}

static size_t limit_size(const char *name, const char *owner)
{
	return sizeof(struct limit) + strlen(name) + strlen(owner) + 2;
}

/* Takes over the reference to root, which may be NULL. */
static struct limit *limit_make(struct dtss_sched *s, const struct limit_name *n, struct limit *root)
{
	size_t name_size = strlen(n->name) + 1;
	struct limit *l = NULL;

	if (map_reserve(&s->limits.table, &s->mem, 1) == 0)
		l = sched_alloc(s, limit_size(n->name, n->owner));
	if (!l) {
		limit_put(s, root);
		return NULL;
	}
	memset(l, 0, sizeof *l);
	memcpy(l->name, n->name, name_size);
	l->owner = memcpy(l->name + name_size, n->owner, strlen(n->owner) + 1);
	l->type = (uint8_t)n->type;
	l->hash = limit_hash(s, n);
	l->queue = n->queue ? queue_share(n->queue) : NULL;
	l->refs = 1;
	l->root = root;
	for (int kind = 0; kind < LIMITER_KINDS; kind++) {
		struct limiter *g = &l->limiters[kind];

		g->kind = (uint8_t)kind;
		g->limit = l;
		g->counted = root && root->shared ? &root->limiters[kind] : g;
		if (root)
			g->quota = root->limiters[kind].override;
	}
	if (root) {
		l->next_member = root->members;
		l->link_member = &root->members;
		if (root->members)
			root->members->link_member = &l->next_member;
		root->members = l;
	}
	if (l->type == LIMIT_QUEUE)
		l->queue->limit = l;
	map_insert(&s->limits.table, l->hash, l);
	return l;
}

static struct limit *limit_hold(struct limit *l)
{
	if (l)
		l->refs++;
	return l;
}

struct limit *limit_get(struct dtss_sched *s, const struct limit_name *name)
{
	const struct limit_name ownerless = { LIMIT_KEY, name->name, "", NULL };
	struct limit *l = limit_hold(limit_find(s, name)), *root;

	if (l)
		return l;
	if (name->type != LIMIT_KEY || !name->owner[0])
		return limit_make(s, name, NULL);
	root = limit_hold(limit_find(s, &ownerless));
	if (!root)
		root = limit_make(s, &ownerless, NULL);
	return root ? limit_make(s, name, root) : NULL;
}

struct limit *limit_get_named(struct dtss_sched *s, const struct limit_name *name, const char *queue)
{
	struct limit_name with_queue = *name;
	struct limit *l;

	if (name->type != LIMIT_QUEUE)
		return limit_get(s, name);
	with_queue.queue = queue_get(s, queue);
	if (!with_queue.queue)
		return NULL;
	l = limit_get(s, &with_queue);
	queue_put(s, with_queue.queue);
	return l;
}

static void limit_free(struct dtss_sched *s, struct limit *l)
{
	DTSS_ASSERT(!l->members && !l->front && !l->bucket.charged && !l->bucket.heap_at);
	DTSS_ASSERT(!l->limiters[LIMITER_CONCURRENCY].waiters && !l->limiters[LIMITER_RATE].waiters);
	if (l->root) {
		*l->link_member = l->next_member;
		if (l->next_member)
			l->next_member->link_member = l->link_member;
	}
	keep_unwatch(l);
	if (l->bucket.value)
		value_free(s, l->bucket.value);
	if (l->type == LIMIT_QUEUE)
		l->queue->limit = NULL;
	if (l->queue)
		queue_put(s, l->queue);
	map_remove(&s->limits.table, l->hash, l);
	sched_free(s, l, limit_size(l->name, l->owner));
	if (s->limits.table.count)
		return;
	map_fini(&s->limits.table, &s->mem);
	map_fini(&s->limits.waiters, &s->mem);
	sched_free(s, s->limits.heap, s->limits.heap_cap * sizeof *s->limits.heap);
	s->limits = (struct limits){ .now_ns = s->limits.now_ns };
}

void limit_put(struct dtss_sched *s, struct limit *l)
{
	while (l && --l->refs == 0) {
		struct limit *root = l->root;

		limit_free(s, l);
		l = root;
	}
}

struct quota quota_of_rate(uint64_t count, uint64_t period_ms, uint64_t burst)
{
	const struct quota none = { 0 }, q = { (uint32_t)count, burst ? (uint32_t)burst : 1, period_ms };

	return count ? q : none;
}

/* Rounds up, so that the rate is never exceeded. */
uint64_t quota_interval_ns(const struct quota *q)
{
	return (q->period_ms * NS_PER_MS + q->count - 1) / q->count;
}

/* A total order. The products stay below 2^55. */
int quota_stricter(const struct quota *a, const struct quota *b)
{
	uint64_t left = a->count * b->period_ms, right = b->count * a->period_ms;

	if (left != right)
		return left < right;
	return a->burst != b->burst ? a->burst < b->burst : a->count < b->count;
}

static void limiter_consider(const struct limiter *g, struct quota *strictest)
{
	const struct claim *c = g->claims;

	while (c && !c->first)
		c = c->next;
	if (c && (!strictest->count || quota_stricter(&c->quota, strictest)))
		*strictest = c->quota;
}

int limiter_overridden(const struct limiter *g)
{
	return g->override.count || (g->limit->root && g->limit->root->limiters[g->kind].override.count);
}

void limiter_resolve(struct dtss_sched *s, struct limiter *g)
{
	const struct limit *l = g->limit;
	const uint32_t before = g->quota.count;

	g->quota = g->override.count || !l->root ? g->override : l->root->limiters[g->kind].override;
	if (!g->quota.count && g->counted == g) {
		limiter_consider(g, &g->quota);
		for (const struct limit *m = l->shared ? l->members : NULL; m; m = m->next_member)
			limiter_consider(&m->limiters[g->kind], &g->quota);
	}
	/* L4: a place that is reserved for a starved task may no longer be the last one. */
	s->due_at_once |= g->quota.count != before && l->keep.starved && sched_since(s, RULES_0_4);
	limiter_refresh(s, g);
}

static int limiter_full(const struct dtss_sched *s, const struct limiter *g)
{
	if (g->kind == LIMITER_RATE)
		return bucket_closed(s, g->limit);
	if (g->limit->type == LIMIT_DEBOUNCE)
		return g->limit->successor != NULL;
	return g->limit->paused || (g->quota.count && g->running >= g->quota.count);
}

/* S16: an urgent notification may take one place beyond the concurrency limit, because it may report the tasks that fill it. */
static enum queue_gate limit_queue_gate(const struct dtss_sched *s, const struct limit *l)
{
	const struct limiter *g = &l->limiters[LIMITER_CONCURRENCY];

	if (l->limiters[LIMITER_RATE].closed || l->paused)
		return QUEUE_CLOSED;
	if (!g->closed)
		return QUEUE_OPEN;
	return g->running == g->quota.count && sched_since(s, RULES_0_5) ? QUEUE_ONLY_NOTICES : QUEUE_CLOSED;
}

void limiter_refresh(struct dtss_sched *s, struct limiter *g)
{
	struct limit *l = g->limit;
	uint8_t closed = (uint8_t)limiter_full(s, g), changed = closed != g->closed;

	g->closed = closed;
	if (g->kind == LIMITER_RATE)
		bucket_arm(s, l);
	if (l->type == LIMIT_QUEUE)
		fair_set_closed(s, l->queue, limit_queue_gate(s, l));
	if (!changed || closed)
		return;
	s->due_at_once = 1; /* This must not depend on waiters, because a restored engine has none. */
	waiters_wake(s, g);
}
