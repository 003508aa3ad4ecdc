/* SPDX-License-Identifier: MIT */
#include "core/limit/limit.h"

/* The keys of a task, from its submission until its last attempt has ended. Preparing only allocates; admitting counts. */
static size_t use_size(size_t slots)
{
	return sizeof(struct limit_use) +
	       slots * (sizeof(struct limit_slot) + (slots > 1 ? sizeof(struct limit_starved) : 0));
}

/* An array never runs, so only its indices take its keys. */
size_t limit_room(const struct dtss_task_spec *spec)
{
	if (!limit_named(spec) || (spec->array && !spec->array_of))
		return 0;
	return use_size(spec->concurrency_count + spec->rate_count);
}

/* Returns the place in the sorted list that has the claim for this quota, or that would have it. */
static struct claim **claim_place(struct limiter *g, const struct quota *q)
{
	struct claim **at = &g->claims;

	while (*at && quota_stricter(&(*at)->quota, q))
		at = &(*at)->next;
	return at;
}

/* Refuses a new value for a key if that would exceed a limit of the engine. */
static int claim_check(struct dtss_sched *s, const struct limiter *g)
{
	const char *field = g->kind == LIMITER_RATE ? "rate" : "concurrency";
	size_t count = 0;

	for (const struct claim *c = g->claims; c; c = c->next)
		count++;
	if (count >= DTSS_LIMIT_VALUES_MAX)
		return sched_problem(
			s, DTSS_E_FULL, field,
			"at most 256 different limits for one key among the unfinished tasks; reuse a limit", 0);
	if (g->kind == LIMITER_RATE && !g->counted->limit->bucket.charged && s->limits.buckets >= DTSS_RATE_KEYS_MAX)
		return sched_problem(s, DTSS_E_FULL, field,
				     "at most 1000000 rate-limit keys in recent use; reuse keys or try again later", 0);
	return 0;
}

static int claim_get(struct dtss_sched *s, struct limiter *g, const struct quota *q, int checked, struct claim **ret)
{
	struct claim **at = claim_place(g, q), *c = *at;

	if (!c || quota_stricter(q, &c->quota)) {
		int error = checked ? claim_check(s, g) : 0;

		c = error ? NULL : sched_alloc(s, sizeof *c);
		if (!c)
			return error ? error : DTSS_E_NOMEM;
		*c = (struct claim){ .next = *at, .end = &c->first, .quota = *q };
		*at = c;
		g->limit->refs++;
	}
	c->refs++;
	*ret = c;
	return 0;
}

static void claim_put(struct dtss_sched *s, struct limiter *g, struct claim *c)
{
	if (--c->refs)
		return;
	DTSS_ASSERT(!c->first);
	*claim_place(g, &c->quota) = c->next;
	sched_free(s, c, sizeof *c);
	limit_put(s, g->limit);
}

/* Slots are sorted, because their order decides the order of records, and a replay sees only the sorted specification. */
static int use_add(struct dtss_sched *s, struct task *t, const struct limit_name *name, const struct quota *q,
		   int checked)
{
	struct limit_use *u = t->limits;
	struct limit *l = limit_get(s, name);
	struct limit_slot slot = { .task = t };
	size_t at = u->count;
	int error;

	if (!l)
		return DTSS_E_NOMEM;
	slot.limiter = &l->limiters[q->period_ms ? LIMITER_RATE : LIMITER_CONCURRENCY];
	slot.rate = slot.limiter->kind;
	error = claim_get(s, slot.limiter, q, checked, &slot.claim);
	limit_put(s, l);
	if (error)
		return error;
	for (size_t i = 0; i < u->count; i++)
		slot.twin |= u->slots[i].limiter->limit == l;
	for (; at && u->slots[at - 1].limiter->kind == slot.limiter->kind &&
	       strcmp(u->slots[at - 1].limiter->limit->name, l->name) > 0;
	     at--)
		u->slots[at] = u->slots[at - 1];
	u->slots[at] = slot;
	u->count++;
	return 0;
}

/* After an error, limit_release() frees what was made. */
static int use_make(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t, int checked)
{
	struct limit_name name = { LIMIT_KEY, NULL, spec->owner ? spec->owner : "", NULL };
	size_t cap = spec->concurrency_count + spec->rate_count;
	int error = 0;

	DTSS_ASSERT(t->limits && cap <= (size_t)2 * DTSS_LIMIT_KEYS_MAX);
	memset(t->limits, 0, cap > 1 ? use_size(cap) : sizeof *t->limits);
	t->limits->cap = (uint8_t)cap;
	for (size_t i = 0; i < spec->concurrency_count && !error; i++) {
		const struct quota q = { .count = (uint32_t)spec->concurrency[i].amount };

		name.name = spec->concurrency[i].name;
		error = use_add(s, t, &name, &q, checked);
	}
	for (size_t i = 0; i < spec->rate_count && !error; i++) {
		const struct dtss_rate *rate = &spec->rates[i];
		const struct quota q = quota_of_rate(rate->count, rate->period_ms, rate->burst);

		name.name = rate->key;
		error = use_add(s, t, &name, &q, checked);
	}
	return error;
}

/* Indices were accepted with their array, so they are never refused. */
int limit_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t, int submitted)
{
	int error;

	if (!limit_room(spec))
		return 0;
	t->limits = (struct limit_use *)(void *)(t + 1);
	error = use_make(s, spec, t, !spec->array_of);
	return error || !spec->debounce || !submitted ? error : debounce_prepare(s, spec, t);
}

static void slot_count(const struct limit_slot *slot, int sign, int running)
{
	struct limiter *g = slot->limiter->counted;

	DTSS_ASSERT(sign > 0 || g->tasks > 0);
	g->tasks += (uint32_t)sign;
	if (slot->twin)
		g->twins += (uint32_t)sign;
	else if (running)
		g->running += (uint32_t)sign;
}

static void use_enter(struct dtss_sched *s, struct limit_use *u)
{
	for (size_t i = 0; i < u->count; i++) {
		struct limit_slot *slot = &u->slots[i];

		slot->link = slot->claim->end;
		*slot->link = slot;
		slot->claim->end = &slot->next;
		slot_count(slot, 1, 0);
		if (slot->claim->first == slot)
			limiter_resolve(s, slot->limiter->counted);
	}
	u->admitted = 1;
}

void limit_admit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct task *t)
{
	use_enter(s, t->limits);
	if (t->limits->debounce)
		debounce_admit(s, now, spec, t);
}

int limit_join(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	int error;

	if (!limit_room(spec) || (dtss_task_state_terminal(t->state) && !task_live(t)))
		return 0;
	t->limits = sched_alloc(s, limit_room(spec));
	error = t->limits ? use_make(s, spec, t, 0) : DTSS_E_NOMEM;
	if (error)
		return error;
	use_enter(s, t->limits);
	if (!spec->debounce || !task_kin(t)->links.debounce_by)
		return 0;
	error = debounce_prepare(s, spec, t);
	return error ? error : debounce_join(s, t);
}

static void limiter_running(struct dtss_sched *s, struct limiter *g, int sign)
{
	DTSS_ASSERT(sign > 0 || g->running > 0);
	g->running += (uint32_t)sign;
	if (g->kind == LIMITER_CONCURRENCY)
		limiter_refresh(s, g);
}

void limit_running(struct dtss_sched *s, struct task *t, int sign)
{
	if (t->queue->limit)
		limiter_running(s, &t->queue->limit->limiters[LIMITER_CONCURRENCY], sign);
	for (size_t i = 0; t->limits && i < t->limits->count; i++)
		if (!t->limits->slots[i].twin)
			limiter_running(s, t->limits->slots[i].limiter->counted, sign);
	if (t->limits && t->limits->count > 1)
		keep_running(t, sign);
	s->due_at_once |= sign < 0 && s->fair.starved; /* A reserved place may no longer be the last one. */
}

static void slot_leave(struct dtss_sched *s, struct limit_slot *slot)
{
	*slot->link = slot->next;
	*(slot->next ? &slot->next->link : &slot->claim->end) = slot->link;
	slot_count(slot, -1, 0);
	if (!slot->claim->first)
		limiter_resolve(s, slot->limiter->counted);
}

void limit_release(struct dtss_sched *s, struct task *t)
{
	struct limit_use *u = t->limits;

	DTSS_ASSERT(!u->waiters && !u->peers && !u->replaces);
	if (t->ready.starved) /* The engine is being unloaded. */
		limit_starved(s, t, 0);
	if (u->debounce)
		debounce_release(s, t);
	for (size_t i = 0; i < u->count; i++) {
		struct limit_slot *slot = &u->slots[i];

		if (u->admitted)
			slot_leave(s, slot);
		claim_put(s, slot->limiter, slot->claim);
	}
	if ((void *)u != t + 1)
		sched_free(s, u, use_size(u->cap));
	t->limits = NULL;
}

static void limiter_count_all(const struct limiter *g, int sign)
{
	for (const struct claim *c = g->claims; c; c = c->next)
		for (const struct limit_slot *slot = c->first; slot; slot = slot->next) {
			slot_count(slot, sign, task_live(slot->task) != NULL);
			keep_count(slot, sign);
		}
}

/* Moves the tasks of all owners to the root's counters, or back. The caller then resolves the limiters. */
void limit_share(struct dtss_sched *s, struct limit *root, int shared)
{
	root->shared = (uint8_t)shared;
	for (int kind = 0; kind < LIMITER_KINDS; kind++) {
		waiters_flush(s, &root->limiters[kind]);
		for (struct limit *m = root->members; m; m = m->next_member) {
			struct limiter *g = &m->limiters[kind];

			waiters_flush(s, g);
			limiter_count_all(g, -1);
			g->counted = shared ? &root->limiters[kind] : g;
			limiter_count_all(g, 1);
		}
	}
	s->due_at_once = 1;
}
