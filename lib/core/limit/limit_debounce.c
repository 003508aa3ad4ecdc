/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "core/limit/limit.h"
#include "core/task/delay.h"

/*
 * S16: a debounce key has at most two tasks.
 *
 *      front       waits or runs. A new task replaces it while it waits, also in a retry backoff.
 *      successor   exists only if the front could not be replaced. It waits until the front has really ended.
 *
 * A front that has reached its maximum wait is not replaced any more. Its replacement would go to the end of the queue, so
 * steady submissions could postpone it for ever.
 *
 * The start time and the end of the maximum wait are stored in the task's record. The roles follow from the order of IDs.
 */
static struct limit_name debounce_name(const struct dtss_task_spec *spec, struct queue *q)
{
	const struct limit_name name = { LIMIT_DEBOUNCE, spec->debounce, spec->owner ? spec->owner : "", q };

	return name;
}

int debounce_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	const struct limit_name name = debounce_name(spec, t->queue);

	if (!kin_get(s, t))
		return DTSS_E_NOMEM;
	t->limits->debounce = limit_get(s, &name);
	return t->limits->debounce ? 0 : DTSS_E_NOMEM;
}

static int debounce_overdue(const struct task *t, struct dtss_time now)
{
	return !t->started_ns && (t->state == DTSS_TASK_READY || t->state == DTSS_TASK_DELAYED) &&
	       now.wall_ns >= (int64_t)t->kin->links.debounce_by && now.wall_ns >= t->not_before_ns;
}

/* Returns the task that a new one replaces, or NULL. */
static struct task *debounce_replaceable(const struct limit *l, struct dtss_time now)
{
	if (l->successor)
		return l->successor;
	return l->front && task_waits(l->front->state) && !debounce_overdue(l->front, now) ? l->front : NULL;
}

int debounce_replaces(const struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec)
{
	const struct limit_name name = debounce_name(spec, queue_find(s, spec->queue));
	const struct limit *l = limit_find(s, &name);

	return l && debounce_replaceable(l, now);
}

/* Returns a wall clock time from 1 to INT64_MAX. */
static uint64_t debounce_after(struct dtss_time now, uint64_t ms)
{
	uint64_t ns = (now.wall_ns > 0 ? (uint64_t)now.wall_ns : 0) + ms * NS_PER_MS;

	return ns < INT64_MAX ? ns : INT64_MAX;
}

static void debounce_enter(struct dtss_sched *s, struct task *t)
{
	struct limit *l = t->limits->debounce;

	DTSS_ASSERT(!l->successor);
	*(l->front ? &l->successor : &l->front) = t;
	if (t->not_before_ns < (int64_t)t->kin->links.debounce_at)
		t->not_before_ns = (int64_t)t->kin->links.debounce_at;
	limiter_refresh(s, &l->limiters[LIMITER_CONCURRENCY]);
}

void debounce_admit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct task *t)
{
	struct limit *l = t->limits->debounce;
	struct task *old = debounce_replaceable(l, now);
	struct record_links *links = &t->kin->links;

	links->debounce_at = debounce_after(now, spec->debounce_ms);
	links->debounce_by = debounce_after(now, spec->debounce_max_ms ? spec->debounce_max_ms :
									 spec->debounce_ms * DTSS_DEBOUNCE_MAX_FACTOR);
	if (old && !old->started_ns && old->kin->links.debounce_by < links->debounce_by)
		links->debounce_by = old->kin->links.debounce_by;
	if (links->debounce_at > links->debounce_by)
		links->debounce_at = links->debounce_by;
	if (sched_since(s, RULES_0_4) && (int64_t)links->debounce_at > now.wall_ns)
		delay_extend(t, now, links->debounce_at - (uint64_t)now.wall_ns);
	if (old)
		*(old == l->front ? &l->front : &l->successor) = NULL;
	t->limits->replaces = old;
	debounce_enter(s, t);
}

static void debounce_cancel(struct dtss_sched *s, struct dtss_time now, struct task *old, const struct task *by)
{
	DTSS_ASSERT(task_waits(old->state));
	old->kin->links.replaced_by = by->ready.id;
	task_move(s, now, old, DTSS_TASK_CANCELLED, DTSS_CAUSE_CANCEL);
}

/* This runs after all tasks of the submission are admitted, because they were prepared with the old task still waiting. */
void debounce_submitted(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct task *old = t->limits->replaces;

	t->limits->replaces = NULL;
	if (old)
		debounce_cancel(s, now, old, t);
}

/* A task that has run is not tried again once it has a successor, which has newer input. */
void debounce_attempt_ended(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	const struct limit *l = t->limits->debounce;

	if (l && l->successor && t->started_ns)
		debounce_cancel(s, now, t, l->successor);
}

int debounce_join(struct dtss_sched *s, struct task *t)
{
	const struct limit *l = t->limits->debounce;

	if (l->successor || (l->front && t->attempt_count))
		return DTSS_E_CORRUPT;
	t->queue->loaded = NULL; /* Its start time is no longer that of its specification. */
	debounce_enter(s, t);
	return 0;
}

void debounce_release(struct dtss_sched *s, struct task *t)
{
	struct limit *l = t->limits->debounce;

	if (l->front == t || l->successor == t) {
		l->front = l->front == t ? l->successor : l->front;
		l->successor = NULL;
		limiter_refresh(s, &l->limiters[LIMITER_CONCURRENCY]);
	}
	limit_put(s, l);
}
