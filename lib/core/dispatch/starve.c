/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/driver.h"
#include "core/query/queue_health.h"
#include "core/task/delay.h"

/*
 * The task's timer marks a task that has been ready for long. After ageing_ms it is aged, and its priority no longer holds it
 * back (order.c). After reserve_ms it is starved, and may reserve a worker (reserve.c) or places in its keys
 * (limit_keep.c). Both marks end with the ready state.
 */
uint64_t starve_waited_ms(struct dtss_time now, const struct task *t)
{
	DTSS_ASSERT(t->state == DTSS_TASK_READY);
	return (uint32_t)((uint32_t)(now.mono_ns / NS_PER_MS) - t->ready_ms);
}

/* Each returns the waiting time after which the task gets that mark, or DTSS_NEVER. */
static uint64_t aged_after_ms(const struct dtss_sched *s, const struct task *t)
{
	return s->cfg.ageing_ms != 0 && !t->ready.aged ? s->cfg.ageing_ms : DTSS_NEVER;
}

static uint64_t starved_after_ms(const struct dtss_sched *s, const struct task *t)
{
	if (s->cfg.reserve_ms == 0 || t->ready.starved)
		return DTSS_NEVER;
	return t->lane->requirement->pool.resource_count > 0 || limit_needs_several(t) ? s->cfg.reserve_ms : DTSS_NEVER;
}

uint64_t starve_due_ns(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	uint64_t after = aged_after_ms(s, t) < starved_after_ms(s, t) ? aged_after_ms(s, t) : starved_after_ms(s, t);
	uint64_t waited = starve_waited_ms(now, t);

	if (after == DTSS_NEVER)
		return DTSS_NEVER;
	return after > waited ? (now.mono_ns / NS_PER_MS + after - waited) * NS_PER_MS : 0;
}

void starve_mark(struct dtss_sched *s, struct task *t, int aged, int starved)
{
	if (starved && !t->ready.starved) {
		t->ready.starved = 1;
		s->fair.starved++;
	}
	if (aged && !t->ready.aged) {
		dispatch_unqueue(s, t);
		t->ready.aged = 1;
		dispatch_queue(s, t);
		/* It may have been the only index of its array in dispatch that had not aged. */
		if (task_kin(t)->array && sched_since(s, RULES_0_4))
			array_gate_update(s, t->kin->array);
	}
	if (t->ready.starved)
		limit_starved(s, t, 1);
}

void starve_due(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	uint64_t waited = starve_waited_ms(now, t);

	starve_mark(s, t, waited >= aged_after_ms(s, t), waited >= starved_after_ms(s, t));
}

void starve_end(struct dtss_sched *s, struct task *t)
{
	struct worker *w;

	DTSS_ASSERT(!t->ready.queued);
	while (t->ready.starved && (w = reserve_find(s, t)) != NULL)
		reserve_end(s, w);
	if (t->ready.starved)
		limit_starved(s, t, 0);
	s->fair.starved -= t->ready.starved;
	t->ready.starved = 0;
	t->ready.aged = 0;
}

/*
 * No record tells when a task became ready, so this uses the earliest time at which it can have. A restart may therefore
 * shorten the wait of a task that was blocked or held, but it never prolongs a wait.
 */
void starve_lead(const struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	const uint64_t max_ns = DTSS_AGEING_MS_MAX * NS_PER_MS;
	int64_t since_ns = t->attempt_count > 0 ? t->tries->at[t->attempt_count - 1].ended_ns : t->created_ns;
	uint64_t waited_ns, backoff_ns = task_tries(t)->due_wait_ns;

	if (since_ns < delay_start_time(s, t)) {
		since_ns = t->not_before_ns;
		backoff_ns = t->attempt_count > 0 ? backoff_ns : 0; /* A debounce period has ended before that time. */
	}
	waited_ns = now.wall_ns > since_ns ? (uint64_t)now.wall_ns - (uint64_t)since_ns : 0;
	waited_ns = waited_ns > backoff_ns ? waited_ns - backoff_ns : 0;
	queue_ready_backdate(t, (uint32_t)((waited_ns < max_ns ? waited_ns : max_ns) / NS_PER_MS));
}

int starve_get(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t *ret_waited_ms,
	       const char **ret_worker)
{
	const struct task *t = starve_watched(s) ? task_find(s, id.v) : NULL;
	const struct worker *w;

	if (t == NULL || t->state != DTSS_TASK_READY)
		return 0;
	w = t->ready.starved ? reserve_find(s, t) : NULL;
	*ret_waited_ms = starve_waited_ms(now, t);
	*ret_worker = w != NULL ? w->name->text : NULL;
	return 1;
}

void starve_set(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t waited_ms, const char *worker)
{
	struct task *t = task_find(s, id.v);
	struct worker *w = worker != NULL ? worker_find(s, worker) : NULL;

	if (t == NULL || t->state != DTSS_TASK_READY)
		return;
	queue_ready_backdate(t, (uint32_t)(waited_ms < DTSS_AGEING_MS_MAX ? waited_ms : DTSS_AGEING_MS_MAX));
	starve_due(s, now, t);
	task_arm(s, now, t);
	if (w != NULL && w->reserved_for == NULL && t->ready.starved)
		reserve_begin(s, w, t);
}
