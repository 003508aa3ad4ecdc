/* SPDX-License-Identifier: MIT */
#include "core/limit/limit.h"

/* S16: compares the counters of the limits with the tasks that they count. */
struct recount {
	uint32_t tasks, running, twins;
};

static void recount_add(struct recount *r, const struct limiter *g)
{
	for (const struct claim *c = g->claims; c; c = c->next) {
		for (const struct limit_slot *slot = c->first; slot; slot = slot->next) {
			r->tasks++;
			r->twins += slot->twin;
			r->running += !slot->twin && task_live(slot->task);
		}
	}
}

static const char *limiter_violation(const struct limiter *g)
{
	const struct limit *l = g->limit;
	struct recount r = { 0, 0, 0 };

	if (g->counted == g)
		recount_add(&r, g);
	for (const struct limit *m = l->shared ? l->members : NULL; m; m = m->next_member)
		recount_add(&r, &m->limiters[g->kind]);
	if (l->type == LIMIT_QUEUE && g->kind == LIMITER_CONCURRENCY)
		r.running = l->queue->fair.party.running;
	if (r.tasks != g->tasks || r.running != g->running || r.twins != g->twins)
		return "a limit must count exactly its tasks and their live attempts";
	if (g->kind == LIMITER_RATE)
		return g->closed && !l->bucket.heap_at ? "a rate limit that allows no start must have a timer" : NULL;
	if (l->type == LIMIT_DEBOUNCE)
		return l->front && !(l->successor && l->successor->attempt_count) ?
			       NULL :
			       "only the older task of a debounce key may have attempts";
	return g->closed == (l->paused || (g->quota.count && g->running >= g->quota.count)) ?
		       NULL :
		       "a concurrency limit must be closed exactly while it is full";
}

const char *limits_violation(const struct dtss_sched *s)
{
	const char *text = NULL;
	const struct task *t;
	size_t cursor = 0;
	uint64_t at = 0;
	void *item;

	while (!text && map_next(&s->limits.table, &cursor, &item))
		for (int kind = 0; !text && kind < LIMITER_KINDS; kind++)
			text = limiter_violation(&((const struct limit *)item)->limiters[kind]);
	while (!text && s->limits.table.count && (t = ids_walk(&s->tasks, &at)) != NULL) {
		if (t->limits && dtss_task_state_terminal(t->state) && !task_live(t))
			text = "a task that has really ended must not hold keys";
		else if (t->limits && !waiters_sound(t))
			text = "a diverted task must wait for a full key or behind a better task";
	}
	return text;
}
