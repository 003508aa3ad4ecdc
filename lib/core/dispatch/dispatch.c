/* SPDX-License-Identifier: MIT */
#include "core/dispatch/avoid.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/isolate.h"
#include "core/dispatch/parked.h"
#include "core/dispatch/prefer.h"
#include "core/dispatch/prefetch.h"
#include "core/dispatch/spare.h"

/*
 * Each requirement has its own ready queues, so a task that fits nowhere blocks nobody else. Requirements with waiting
 * tasks stand in a heap by their best task; one that no worker fits is parked until a worker improves that could fit it.
 *
 *      heap:  priority 9, id 4          parked:  requirement ── requirement
 *            /                \                   ▲
 *      5, id 2           5, id 7                  └── a worker improved: those that it fits go back
 *
 * The top of the heap is the next task unless weights, fair keys or ageing are involved. In that case order.c chooses.
 */
static int heap_before(const struct requirement *a, const struct requirement *b)
{
	if (a->first_priority != b->first_priority)
		return a->first_priority > b->first_priority;
	return ready_place_before(a->first_place, b->first_place); /* S21 */
}

static void heap_put(struct dtss_sched *s, size_t at, struct requirement *n)
{
	DTSS_ASSERT(at < s->heap_cap);
	DTSS_ASSERT(!n->parked);
	s->heap[at] = n;
	n->heap_at = (uint32_t)at + 1;
}

static void heap_up(struct dtss_sched *s, size_t at)
{
	struct requirement *n = s->heap[at];

	DTSS_ASSERT(at < s->heap_count && s->heap[at]->heap_at == at + 1);
	while (at && heap_before(n, s->heap[(at - 1) / 2])) {
		heap_put(s, at, s->heap[(at - 1) / 2]);
		at = (at - 1) / 2;
	}
	heap_put(s, at, n);
}

static void heap_down(struct dtss_sched *s, size_t at)
{
	struct requirement *n = s->heap[at];
	size_t child;

	DTSS_ASSERT(at < s->heap_count && s->heap[at]->heap_at == at + 1);
	while ((child = 2 * at + 1) < s->heap_count) {
		if (child + 1 < s->heap_count && heap_before(s->heap[child + 1], s->heap[child]))
			child++;
		if (!heap_before(s->heap[child], n))
			break;
		heap_put(s, at, s->heap[child]);
		at = child;
	}
	heap_put(s, at, n);
}

static void heap_remove(struct dtss_sched *s, struct requirement *n)
{
	size_t at = n->heap_at - 1;
	struct requirement *last = s->heap[--s->heap_count];

	DTSS_ASSERT(s->heap_count < s->heap_cap);
	DTSS_ASSERT(n->heap_at);
	n->heap_at = 0;
	if (last == n)
		return;
	heap_put(s, at, last);
	heap_up(s, at);
	heap_down(s, last->heap_at - 1);
}

static void heap_add(struct dtss_sched *s, struct requirement *n)
{
	DTSS_ASSERT(n->heap_at == 0 && !n->parked);
	DTSS_ASSERT(s->heap_count < s->heap_cap);
	heap_put(s, s->heap_count++, n);
	heap_up(s, s->heap_count - 1);
}

void dispatch_park(struct dtss_sched *s, struct requirement *n)
{
	DTSS_ASSERT(n->heap_at);
	DTSS_ASSERT(!n->parked);
	heap_remove(s, n);
	parked_add(s, n);
}

/* No task of the requirement fits on more workers than this one, because none has a higher priority. */
struct task *dispatch_head(const struct dtss_sched *s, const struct requirement *n)
{
	return s->fair.unordered ? line_first(s, n, !n->lines[0][0] && !n->lines[0][1]) : line_head(n->lines[0][0]);
}

void dispatch_changed(struct dtss_sched *s, struct requirement *n)
{
	const struct task *t = dispatch_head(s, n);

	DTSS_ASSERT(!(n->parked && n->heap_at));
	if (n->parked && (!t || s->fair.reserved)) /* A higher priority may use a reserved worker. */
		parked_remove(s, n);
	if (!t) {
		if (n->heap_at)
			heap_remove(s, n);
		return;
	}
	n->first_priority = t->ready.priority;
	n->first_place = ready_place(&t->ready);
	if (n->parked)
		return;
	if (!n->heap_at) {
		heap_add(s, n);
		s->due_at_once = 1;
	} else if (s->heap_count > 1) {
		heap_up(s, n->heap_at - 1);
		heap_down(s, n->heap_at - 1);
	}
}

void dispatch_queue(struct dtss_sched *s, struct task *t)
{
	DTSS_ASSERT(t->state == DTSS_TASK_READY);
	line_push(s, t);
	/* A restored engine may have the requirement in the heap already, with tasks whose gates are closed. */
	s->due_at_once |= t->lane->requirement->heap_at != 0;
}

void dispatch_unqueue(struct dtss_sched *s, struct task *t)
{
	if (t->barrier) {
		barrier_unqueue(s, t);
		return;
	}
	if (t->limits && limit_unqueue(s, t))
		return;
	if (t->kin && t->kin->gated) {
		ready_remove(t->kin->gated, &t->ready);
		t->kin->gated = NULL;
		return;
	}
	if (t->tries && t->tries->avoiders)
		avoid_unqueue(s, t);
	else
		line_remove(s, t);
}

void dispatch_improved(struct dtss_sched *s, struct worker *w)
{
	DTSS_ASSERT(!w->gone);
	DTSS_ASSERT(!w->improved || s->improved != NULL);
	if (!s->parked && !s->avoiding && !prefetch_active(w) && !prefer_any(w))
		return;
	s->due_at_once = 1;
	if (w->improved)
		return;
	w->improved = 1;
	w->next_improved = s->improved;
	s->improved = w;
}

void dispatch_forget(struct dtss_sched *s, struct worker *w)
{
	struct worker **p = &s->improved;

	DTSS_ASSERT(!w->improved || s->improved != NULL);
	DTSS_ASSERT(s->improved != w || w->improved);
	if (w->reserved_for)
		reserve_end(s, w);
	while (*p && *p != w)
		p = &(*p)->next_improved;
	if (*p)
		*p = w->next_improved;
	w->improved = 0;
	DTSS_ASSERT(s->improved != w);
}

static int unpark_wanted(const struct requirement *n, const struct worker *improved)
{
	const struct worker *w;

	if (n->pool.is_notice) /* It may get a spare slot. */
		return 1;
	for (w = improved; w; w = w->next_improved)
		if (pool_fits(&w->entry, &n->pool) || w->health.pauses) /* See health_last_resort(). */
			return 1;
	return 0;
}

#define UNPARK_LOOK_MAX 16 /* improved workers; beyond, asking the pool again for each requirement is cheaper */

/* Before release 0.9, prefetching depended on the order of the parked list, and so on which requirements left it. */
static void unpark_by_scan(struct dtss_sched *s, int are_many)
{
	for (struct requirement *n = s->parked, *next; n; n = next) {
		next = n->next_parked;
		if (!are_many && !unpark_wanted(n, s->improved))
			continue;
		parked_remove(s, n);
		heap_add(s, n);
	}
}

/* Unparks requirements whose tags the worker has. A notification need not fit, because it may get a spare slot. */
static void unpark_for(struct dtss_sched *s, const struct worker *w, int must_fit)
{
	struct parked_walk walk = parked_walk(s, w);
	struct requirement *n;

	while ((n = parked_next(s, &walk)) != NULL) {
		if (must_fit && !n->pool.is_notice && !pool_fits(&w->entry, &n->pool))
			continue;
		parked_remove(s, n);
		heap_add(s, n);
	}
}

/* health_worker_left() reports only one paused worker as improved, although any of them may now be a last resort. */
static void unpark_by_index(struct dtss_sched *s, int are_many)
{
	int has_paused = 0;

	for (const struct worker *w = s->improved; w; w = w->next_improved) {
		unpark_for(s, w, !are_many);
		has_paused |= w->health.pauses != 0;
	}
	for (const struct worker *w = has_paused || are_many ? s->paused : NULL; w; w = w->next_paused)
		unpark_for(s, w, 0);
}

/* Parked requirements that one of the improved workers fits compete again. */
static void dispatch_unpark(struct dtss_sched *s)
{
	struct worker *improved = s->improved;
	size_t many = 0;

	DTSS_ASSERT(s->heap_count <= s->heap_cap);
	DTSS_ASSERT(s->parked == NULL || s->parked->parked);
	for (; improved && many <= UNPARK_LOOK_MAX; improved = improved->next_improved)
		many++;
	if (sched_since(s, RULES_0_9))
		unpark_by_index(s, many > UNPARK_LOOK_MAX);
	else
		unpark_by_scan(s, many > UNPARK_LOOK_MAX);
	while ((improved = s->improved) != NULL) {
		s->improved = improved->next_improved;
		improved->improved = 0;
		prefetch_visit(s, improved);
	}
	DTSS_ASSERT(s->improved == NULL);
}

/* Stamps order the workers by their last gift. Before they wrap, all are set back by half the range, so that those not
 * given to in the last 2^31 gifts count as never. */
void dispatch_renumber(struct dtss_sched *s)
{
	uint32_t slot, slots = pool_slots(s->pool), back = UINT32_MAX / 2;

	DTSS_ASSERT(slots >= s->worker_count);
	if (s->stamp < UINT32_MAX)
		return;
	s->stamp -= back;
	for (slot = 0; slot < slots; slot++) {
		struct pool_entry *e = pool_at(s->pool, slot);

		if (!e || !e->stamp)
			continue;
		e->stamp = e->stamp > back ? e->stamp - back : 0;
		pool_update(s->pool, e);
	}
	DTSS_ASSERT(s->stamp < UINT32_MAX);
}

int dispatch_grant(struct dtss_sched *s, struct dtss_time now, struct task *t, struct worker *w, size_t *budget)
{
	const size_t records = task_kin(t)->links.snoozes > 0 ? 2 : 1; /* See streams_grant(). */

	if (batch_reserve(s, records, records * BATCH_BYTES) != 0 || attempt_reserve(s, t, t->attempt_count + 1) != 0 ||
	    (task_limited(t) && limit_reserve(s, t) != 0))
		return DTSS_E_NOMEM;
	if (s->stamp == UINT32_MAX)
		dispatch_renumber(s);
	attempt_grant(s, now, t, w);
	if (w->prefetch.max)
		prefetch_visit(s, w);
	*budget -= 1;
	return 0;
}

static int dispatch_fits(const struct order *o, const struct task *t)
{
	return t == o->context || reserve_place(o->s, t) != NULL;
}

/* Parks the first requirement, diverts a task, reserves a worker, or assigns a task. */
static int dispatch_step(struct dtss_sched *s, struct dtss_time now, size_t *budget)
{
	struct task *t = dispatch_head(s, s->heap[0]);
	int closed = gate_closed(s, now, t), again;
	struct worker *w = closed ? NULL : reserve_place(s, t);

	if (w && (s->fair.unordered || t->queue->fair.keyed)) {
		const struct order o = { s, now, dispatch_fits, t, 0 };

		t = order_choose(&o);
		closed = t != o.context && gate_closed(s, now, t);
		w = t == o.context ? w : reserve_place(s, t);
	}
	if (closed && barrier_divert(s, t)) { /* A whole backlog may follow, so each task counts as a step. */
		*budget -= 1;
		return 0;
	}
	if (closed)
		return gate_divert(s, now, t);
	if (!w && (w = spare_place(s, t)) != NULL)
		return dispatch_grant(s, now, t, w, budget);
	if (!w) {
		dispatch_park(s, s->heap[0]);
		return 0;
	}
	if (t->attempt_count || (avoid_is_manual_retry(t) && sched_since(s, RULES_0_5)))
		w = isolate_waits(s, t) ? isolate_choose(s, t, w) : avoid_choose(s, t, w);
	if (!w)
		return 0;
	again = s->fair.starved || t->queue->fair.by_owner ? reserve_instead(s, now, t, w) : 0;
	if (again)
		return again < 0 ? again : 0;
	return dispatch_grant(s, now, t, w, budget);
}

int dispatch_run(struct dtss_sched *s, struct dtss_time now, size_t *budget)
{
	int error = prefer_run(s, now, budget);

	DTSS_ASSERT(*budget <= DTSS_STEP_MAX);
	while (!error) {
		struct worker *w = s->fair.reserved ? reserve_review(s, now) : NULL;

		if (s->limits.kept)
			limits_review(s);
		if (s->first_avoiders)
			avoid_review(s);
		if (s->improved)
			dispatch_unpark(s);
		if (!*budget || (!w && !s->heap_count))
			break;
		error = w ? dispatch_grant(s, now, w->reserved_for, w, budget) : dispatch_step(s, now, budget);
	}
	return prefetch_run(s, now, error ? &(size_t){ 0 } : budget) != 0 ? DTSS_E_NOMEM : error;
}

int dispatch_pending(const struct dtss_sched *s)
{
	return s->heap_count != 0 || s->improved != NULL;
}
