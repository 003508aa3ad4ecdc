/* SPDX-License-Identifier: MIT */
#include "core/dispatch/avoid.h"
#include "core/dispatch/decline.h"
#include "core/dispatch/isolate.h"
#include "core/worker/health.h"

/*
 * L4: a retry that waits for a better worker must not block the tasks behind it, so it is diverted from its lane. The tasks of
 * a lane that have failed on the same workers wait together. Before each step of dispatch, the best of them returns to the lane
 * if it may start. Where a task waits does not affect any decision, and is not stored.
 */
struct avoiders {
	uint64_t hash;
	struct avoiders *next, **link;
	struct ready ready; /* never empty */
};

/* Returns how long the task's failures let it wait for another worker, or 0 if it has none. */
static uint64_t retry_wait_ms(const struct task *t)
{
	for (uint32_t i = t->attempt_count; i-- > 0;)
		if (avoid_is_failure(&t->tries->at[i]))
			return t->lane->requirement->pool.sort == TAKES_COMMAND ? AVOID_COMMAND_MS : AVOID_HANDLER_MS;
	return 0;
}

void avoid_begin(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	const uint64_t alone_ms = isolate_ms(s, t), retry_ms = retry_wait_ms(t),
		       decline_ms = decline_wait_ms(s, now, t);
	const uint64_t other_worker_ms = retry_ms > decline_ms ? retry_ms : decline_ms;
	const uint64_t wait_ms = alone_ms ? alone_ms : other_worker_ms;

	DTSS_ASSERT(t->state == DTSS_TASK_READY && !avoid_waits(t));
	if (wait_ms == 0 || !sched_since(s, RULES_0_4))
		return;
	t->tries->avoid_ns = now.mono_ns + wait_ms * NS_PER_MS;
	s->avoiding++;
}

static void return_to_lane(struct dtss_sched *s, struct task *t)
{
	avoid_unqueue(s, t);
	dispatch_queue(s, t);
}

void avoid_expire(struct dtss_sched *s, struct task *t)
{
	t->tries->avoid_ns = DTSS_NEVER;
	isolate_cancel(s, t);
	if (t->tries->avoiders)
		return_to_lane(s, t);
}

void avoid_end(struct dtss_sched *s, struct task *t)
{
	DTSS_ASSERT(avoid_waits(t) && s->avoiding > 0);
	t->tries->avoid_ns = 0;
	s->avoiding--;
	isolate_cancel(s, t);
	if (t->tries->avoiders)
		return_to_lane(s, t);
}

static int avoiders_equal(const void *item, const void *key)
{
	const struct task *a = (const struct task *)ready_head(&((const struct avoiders *)item)->ready), *b = key;

	if (a->lane != b->lane || a->ready.aged != b->ready.aged || a->attempt_count != b->attempt_count ||
	    avoid_has_expired(a) != avoid_has_expired(b))
		return 0;
	if (a->lost_count != b->lost_count || (a->lost_count && a->policy != b->policy))
		return 0;
	if (decline_by_same_workers(a,
				    b)) /* Otherwise each order of a large fleet's declines would have its own group. */
		return 1;
	for (uint32_t i = 0; i < a->attempt_count; i++)
		if (a->tries->at[i].worker_name != b->tries->at[i].worker_name ||
		    avoid_rank_of(&a->tries->at[i]) != avoid_rank_of(&b->tries->at[i]))
			return 0;
	return 1;
}

int avoid_divert(struct dtss_sched *s, struct task *t)
{
	uint64_t hash = hash_word((uintptr_t)t->lane);
	struct avoiders *a;

	if (!avoid_waits(t)) { /* It is a manual retry. */
		if (attempt_reserve(s, t, 1) != 0)
			return DTSS_E_NOMEM;
		t->tries->wall_offset = s->wall_offset;
		t->tries->avoid_ns = DTSS_NEVER;
		s->avoiding++;
	}
	for (uint32_t i = 0; i < t->attempt_count; i++)
		hash += hash_word(t->tries->at[i].worker_name->hash);
	a = map_find(&s->avoiders, hash, avoiders_equal, t);
	if (!a) {
		a = map_reserve(&s->avoiders, &s->mem, 1) == 0 ? sched_alloc(s, sizeof *a) : NULL;
		if (!a)
			return DTSS_E_NOMEM;
		*a = (struct avoiders){ .hash = hash, .next = s->first_avoiders, .link = &s->first_avoiders };
		if (a->next)
			a->next->link = &a->next;
		s->first_avoiders = a;
		map_insert(&s->avoiders, hash, a);
	}
	dispatch_unqueue(s, t);
	ready_push(&a->ready, &t->ready);
	t->tries->avoiders = a;
	return 0;
}

void avoid_unqueue(struct dtss_sched *s, struct task *t)
{
	struct avoiders *a = t->tries->avoiders;

	t->tries->avoiders = NULL;
	ready_remove(&a->ready, &t->ready);
	if (a->ready.count > 0)
		return;
	*a->link = a->next;
	if (a->next)
		a->next->link = a->link;
	map_remove(&s->avoiders, a->hash, a);
	sched_free(s, a, sizeof *a);
}

struct task *avoid_first_declined(const struct dtss_sched *s, const struct worker *w)
{
	struct task *first = NULL;

	for (const struct avoiders *a = s->first_avoiders; a && sched_since(s, RULES_0_7); a = a->next) {
		struct task *t = (struct task *)ready_head(&a->ready);
		const int waits_for_worker = decline_any(t) && health_could_run(w, t) &&
					     avoid_worker_rank(t, w) < AVOID_UNABLE;

		if (waits_for_worker && (!first || ready_before(&t->ready, &first->ready)))
			first = t;
	}
	return first;
}

void avoid_review(struct dtss_sched *s)
{
	for (struct avoiders *a = s->first_avoiders, *next; a; a = next) {
		struct task *t = (struct task *)ready_head(&a->ready);

		next = a->next;
		if (!avoid_awaited(s, t))
			return_to_lane(s, t);
	}
}
