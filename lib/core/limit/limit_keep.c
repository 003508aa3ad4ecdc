/* SPDX-License-Identifier: MIT */
#include "core/limit/limit.h"

/*
 * L4: a task with several concurrency keys needs a place in all of them at once, so tasks with one key could keep it out for
 * ever. A key therefore keeps its last free place for its best starved task, against the tasks that rank behind that task.
 *
 * The place is kept only while other concurrency keys are the starved task's only obstacle. The rule is a function of the
 * tasks, so it needs no record. It cannot deadlock, because a place is never kept against a better task.
 */
static struct limit_keep *keep_of(const struct limit_slot *slot)
{
	return &slot->limiter->counted->limit->keep;
}

static struct limit_starved *starved_nodes(struct limit_use *u)
{
	return (struct limit_starved *)(void *)(u->slots + u->cap);
}

static const struct task *starved_task(const struct heap_node *node)
{
	return HEAP_OWNER(struct limit_starved, node, node)->task;
}

static int starved_before(const struct heap_node *a, const struct heap_node *b)
{
	return ready_before(&starved_task(a)->ready, &starved_task(b)->ready);
}

static size_t concurrency_keys(const struct limit_use *u)
{
	size_t count = 0;

	while (count < u->count && u->slots[count].limiter->kind == LIMITER_CONCURRENCY)
		count++;
	return count;
}

int limit_needs_several(const struct task *t)
{
	return t->limits && concurrency_keys(t->limits) > 1;
}

/* Identifies the set of a task's concurrency keys. */
static uint64_t keys_hash(const struct limit_use *u)
{
	uint64_t sum = 0;

	for (size_t i = 0, count = concurrency_keys(u); i < count; i++)
		sum += u->slots[i].limiter->limit->hash;
	return sum;
}

static void keep_list_slot(const struct limit_slot *slot, int starved)
{
	struct limit_use *u = slot->task->limits;
	struct limit_starved *entry = &starved_nodes(u)[slot - u->slots];

	entry->task = slot->task;
	if (entry->node.link)
		heap_delete(&keep_of(slot)->starved, &entry->node, starved_before);
	if (starved)
		heap_insert(&keep_of(slot)->starved, &entry->node, starved_before);
}

void limit_starved(struct dtss_sched *s, struct task *t, int starved)
{
	if (!limit_needs_several(t))
		return;
	for (size_t i = 0, count = concurrency_keys(t->limits); i < count; i++)
		keep_list_slot(&t->limits->slots[i], starved);
	s->due_at_once |= !starved;
}

void keep_running(const struct task *t, int sign)
{
	const uint64_t hash = keys_hash(t->limits);

	for (size_t i = 0, count = concurrency_keys(t->limits); count > 1 && i < count; i++)
		keep_of(&t->limits->slots[i])->holders += sign > 0 ? hash : 0 - hash;
}

void keep_count(const struct limit_slot *slot, int sign)
{
	const struct task *t = slot->task;

	if (slot->limiter->kind != LIMITER_CONCURRENCY || !limit_needs_several(t))
		return;
	keep_list_slot(slot, sign > 0 && t->ready.starved);
	if (task_live(t))
		keep_of(slot)->holders += sign > 0 ? keys_hash(t->limits) : 0 - keys_hash(t->limits);
}

/*
 * Returns 1 if only full concurrency keys keep the task from starting, and if it needs a reservation to get them. It needs
 * none behind holders with the same set of keys, because each of them frees a place in all those keys at once.
 */
static int keep_needed(const struct dtss_sched *s, const struct task *t)
{
	const struct limit_use *u = t->limits;
	int needed = 0;

	if (t->queue->fair.closed || (u->debounce && u->debounce->successor == t) ||
	    (t->kin && array_gate(s, t) != GATE_OPEN))
		return 0;
	for (size_t i = 0; i < u->count; i++) {
		const struct limiter *g = u->slots[i].limiter->counted;

		if (g->closed && g->kind == LIMITER_RATE)
			return 0;
		needed |= g->closed && g->limit->keep.holders != g->running * keys_hash(u);
	}
	return needed && pool_best(s->pool, &t->lane->requirement->pool) != NULL;
}

const struct task *keep_holder(const struct dtss_sched *s, const struct limiter *g)
{
	const struct heap_node *first = g->limit->keep.starved;

	if (!first || g->kind != LIMITER_CONCURRENCY || g->running + 1 != g->quota.count)
		return NULL;
	return keep_needed(s, starved_task(first)) ? starved_task(first) : NULL;
}

const struct limiter *limit_kept(const struct dtss_sched *s, const struct task *t)
{
	for (size_t i = 0; t->limits && i < t->limits->count; i++) {
		const struct limiter *g = t->limits->slots[i].limiter->counted;
		const struct task *holder = keep_holder(s, g);

		if (holder && ready_before(&holder->ready, &t->ready))
			return g;
	}
	return NULL;
}

void keep_watch(struct dtss_sched *s, struct limiter *g)
{
	struct limit_keep *k = &g->limit->keep;

	if (k->link)
		return;
	k->watched_id = keep_holder(s, g)->ready.id;
	k->next = s->limits.kept;
	k->link = &s->limits.kept;
	if (k->next)
		k->next->keep.link = &k->next;
	s->limits.kept = g->limit;
}

void keep_unwatch(struct limit *l)
{
	struct limit_keep *k = &l->keep;

	if (!k->link)
		return;
	*k->link = k->next;
	if (k->next)
		k->next->keep.link = k->link;
	k->link = NULL;
}

void limits_review(struct dtss_sched *s)
{
	for (struct limit *l = s->limits.kept, *next; l; l = next) {
		struct limiter *g = &l->limiters[LIMITER_CONCURRENCY];
		const struct task *holder = keep_holder(s, g);

		next = l->keep.next;
		if (holder && holder->ready.id == l->keep.watched_id)
			continue;
		keep_unwatch(l);
		if (!g->closed)
			waiters_wake(s, g);
	}
}
