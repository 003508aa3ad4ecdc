/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/owner/owner.h"
#include "core/worker/health.h"

/*
 * L4: small tasks must not keep a large task out for ever. When a task is about to overtake a starved task on a worker that
 * is large enough for the starved task, that worker is reserved instead. Its resources then accumulate as attempts end.
 *
 * A reservation is made only at that moment, so a cluster that is merely full reserves nothing. Tasks with the same tags and
 * resources have one reservation at first. A long attempt can block that worker, so they may reserve one more after each further
 * reserve_ms. Reservations are volatile: a new leader makes them again by the same rule.
 */
struct overtaking {
	const struct task *task;
	const struct worker *worker;
	int by_owner; /* 1: the shares of the owners decide, not the waiting time. */
};

static const struct pool_requirement *needs_of(const struct task *t)
{
	return &t->lane->requirement->pool;
}

static int share_a_resource(const struct pool_requirement *a, const struct pool_requirement *b)
{
	for (uint16_t i = 0; i < a->resource_count; i++)
		for (uint16_t j = 0; j < b->resource_count; j++)
			if (a->resources[i].resource == b->resources[j].resource && a->resources[i].amount > 0 &&
			    b->resources[j].amount > 0)
				return 1;
	return 0;
}

/* A task that needs none of the holder's resources cannot delay the holder, and a higher priority still goes first. */
static int keeps_out(const struct task *holder, const struct task *t)
{
	int outranks = !t->ready.aged && !holder->ready.aged && t->ready.priority > holder->ready.priority;

	return t != holder && !outranks && share_a_resource(needs_of(holder), needs_of(t));
}

/* Returns 1 if the task would fit on the worker once that is idle. */
static int is_large_enough(const struct worker *w, const struct task *t)
{
	struct pool_entry idle = w->entry;

	idle.used = 0;
	idle.free_resources = w->shape.amounts;
	return pool_fits(&idle, needs_of(t));
}

int reserve_blocks(const struct worker *w, const struct task *t)
{
	return w->reserved_for != NULL && keeps_out(w->reserved_for, t);
}

int reserve_would_help(const struct dtss_sched *s, const struct task *t)
{
	for (const struct worker *w = s->first_worker; w != NULL; w = w->next)
		for (const struct task *small = is_large_enough(w, t) ? w->live : NULL; small != NULL;
		     small = small->tries->next_live)
			if (share_a_resource(needs_of(t), needs_of(small)) && ready_before(&t->ready, &small->ready) &&
			    task_live(small)->granted_ns >= t->created_ns)
				return 1;
	return 0;
}

/* Hides the workers that are reserved against the task from the pool, or shows them again. */
static void reserve_hide(struct dtss_sched *s, const struct task *t, int hidden)
{
	for (struct worker *w = s->fair.reserved; w != NULL; w = w->next_reserved) {
		if (!reserve_blocks(w, t))
			continue;
		DTSS_ASSERT(w->entry.for_task == hidden); /* reserve_review() has ended the other reservations. */
		w->entry.for_task = !hidden;
		pool_update(s->pool, &w->entry);
	}
}

struct worker *reserve_place(struct dtss_sched *s, const struct task *t)
{
	struct pool_requirement *needs = &t->lane->requirement->pool;
	struct worker *w = (struct worker *)pool_best(s->pool, needs);

	if (w == NULL && s->paused != NULL)
		return health_last_resort(s, t);
	if (w == NULL || w->reserved_for == NULL || !reserve_blocks(w, t))
		return w;
	reserve_hide(s, t, 1);
	w = (struct worker *)pool_best(s->pool, needs);
	reserve_hide(s, t, 0);
	return w;
}

struct worker *reserve_find(const struct dtss_sched *s, const struct task *t)
{
	struct worker *w = s->fair.reserved;

	while (w != NULL && w->reserved_for != t)
		w = w->next_reserved;
	return w;
}

void reserve_begin(struct dtss_sched *s, struct worker *w, struct task *t)
{
	struct worker **link = &s->fair.reserved;

	DTSS_ASSERT(w->reserved_for == NULL && t->ready.starved);
	while (*link != NULL && ((*link)->reserved_for == t ? (*link)->entry.slot < w->entry.slot :
							      (*link)->reserved_for->ready.id < t->ready.id))
		link = &(*link)->next_reserved;
	w->reserved_for = t;
	w->next_reserved = *link;
	*link = w;
}

void reserve_end(struct dtss_sched *s, struct worker *w)
{
	struct worker **link = &s->fair.reserved;

	while (*link != w)
		link = &(*link)->next_reserved;
	*link = w->next_reserved;
	w->reserved_for = NULL;
	dispatch_improved(s, w);
}

struct worker *reserve_review(struct dtss_sched *s, struct dtss_time now)
{
	struct worker *w, *next, *ready = NULL;

	for (w = s->fair.reserved; w != NULL; w = next) {
		next = w->next_reserved;
		if (!is_large_enough(w, w->reserved_for) || gate_closed(s, now, w->reserved_for))
			reserve_end(s, w);
		else if (ready == NULL && pool_fits(&w->entry, needs_of(w->reserved_for)))
			ready = w;
	}
	return ready;
}

static int may_reserve_another(const struct order *o, const struct task *t)
{
	const struct overtaking *by = o->context;
	uint64_t count = 0, longest_ms = 0;

	for (const struct worker *w = o->s->fair.reserved; w != NULL; w = w->next_reserved) {
		uint64_t waited_ms = starve_waited_ms(o->now, w->reserved_for);

		if (!requirement_same_needs(needs_of(w->reserved_for), needs_of(t)))
			continue;
		count++;
		longest_ms = waited_ms > longest_ms ? waited_ms : longest_ms;
	}
	if (by->by_owner)
		return owner_may_reserve(t, by->task, count);
	return count == 0 || (count < RESERVE_WORKERS_MAX && count < longest_ms / o->s->cfg.reserve_ms);
}

/* Accepts a task that fits nowhere now, and that the overtaking task would keep off the worker for longer. */
static int is_overtaken(const struct order *o, const struct task *t)
{
	const struct overtaking *by = o->context;

	if (!share_a_resource(needs_of(t), needs_of(by->task)) || !is_large_enough(by->worker, t))
		return 0;
	return may_reserve_another(o, t) && reserve_place(o->s, t) == NULL;
}

/* S21: an owner of small tasks would otherwise take every resource that becomes free, whatever its share. */
static struct task *overtaken_owner(const struct order *o, const struct task *t)
{
	struct task *best = NULL;

	for (const struct lane *lane = t->queue->fair.keyless.lanes; lane != NULL; lane = lane->next) {
		for (const struct lane *each = lane; each != NULL; each = each->aged) {
			struct task *large = line_next_tenant(each->line);

			if (large == NULL || fair_hides(t->queue, lane->requirement) || !order_by_tenant(large, t))
				continue;
			if ((best == NULL || ready_earlier(&large->ready, &best->ready)) && is_overtaken(o, large))
				best = large;
		}
	}
	return best;
}

int reserve_instead(struct dtss_sched *s, struct dtss_time now, const struct task *t, struct worker *w)
{
	struct overtaking by = { t, w, 1 };
	const struct order o = { s, now, is_overtaken, &by, 1 };
	struct task *large;

	if (w->reserved_for != NULL || needs_of(t)->resource_count == 0)
		return 0;
	large = t->queue->fair.by_owner ? overtaken_owner(&o, t) : NULL;
	by.by_owner = large != NULL;
	if (large == NULL && s->fair.starved != 0 && s->cfg.reserve_ms != 0)
		large = order_choose(&o);
	if (large == NULL)
		return 0;
	if (gate_closed(s, now, large))
		return gate_divert(s, now, large) != 0 ? DTSS_E_NOMEM : 1;
	if (by.by_owner && !large->ready.starved) {
		starve_mark(s, large, 0, 1);
		task_arm(s, now, large);
	}
	if (!large->ready.starved || !fair_ahead(s, large, t))
		return 0;
	DTSS_ASSERT(keeps_out(large, t));
	reserve_begin(s, w, large);
	return 1;
}
