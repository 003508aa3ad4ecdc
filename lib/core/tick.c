/* SPDX-License-Identifier: MIT */
#include "core/dispatch/pause.h"
#include "core/engine.h"

/* Timers are embedded in their owners; the callback-free way back is by who can own one. */
static int tick_fire(struct dtss_sched *s, struct dtss_time now, struct timer *t)
{
	int error;

	if (t == &s->key_timer) {
		error = batch_reserve(s, 1, BATCH_BYTES);
		if (!error && s->key_head)
			key_forget(s, now, s->key_head);
	} else if (t->owner == TIMER_TASK) {
		struct task *task = (struct task *)(void *)((char *)t - offsetof(struct task, timer));

		error = batch_reserve(s, 1, BATCH_BYTES);
		if (!error && array_own(task) && !task_waits(task->state))
			error = array_step(s, now, task);
		else if (!error)
			task_due(s, now, task);
	} else if (t->owner == TIMER_YOUNG) {
		error = 0;
		young_expire(s, now, (struct worker *)(void *)((char *)t - offsetof(struct worker, young_timer)));
	} else {
		struct worker *w = (struct worker *)(void *)((char *)t - offsetof(struct worker, timer));

		error = batch_reserve(s, 1, worker_record_bound(w));
		if (!error)
			worker_due(s, now, w);
	}
	if (error)
		wheel_set(&s->wheel, t, t->due_ns); /* as it was: due */
	return error;
}

/* Updating the dependents of a cancelled task may begin another cascade, which must also be swept before dispatch. */
static int tick_resolve(struct dtss_sched *s, struct dtss_time now, size_t *budget)
{
	int error;

	do {
		error = cascade_sweep(s, now, budget);
		if (!error)
			error = depend_resolve(s, now, budget);
	} while (!error && *budget && cascade_is_sweeping(s));
	return error;
}

int dtss_sched_tick(struct dtss_sched *s, struct dtss_time now)
{
	size_t budget = DTSS_STEP_MAX;
	struct timer *t;
	int error = 0, is_paused;

	DTSS_ASSERT(s->task_count <= s->meta.next_task);
	DTSS_ASSERT(s->ring.released <= s->ring.count);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (s->leaving)
		return 0;
	s->due_at_once = 0;
	wall_follow(s, now);
	error = absence_tick(s, now);
	while (budget && !error && (t = wheel_pop(&s->wheel, now.mono_ns)) != NULL) {
		error = tick_fire(s, now, t);
		budget -= !error;
	}
	s->limits.now_ns = now.mono_ns;
	if (!error && s->limits.heap_count)
		error = limits_tick(s, now, &budget);
	if (!error)
		error = tick_resolve(s, now, &budget);
	if (!error)
		error = groups_tell(s, now, &budget);
	barrier_tick(s, now, &budget);
	is_paused = pause_reasons(s) != 0;
	if (!error && !is_paused)
		error = dispatch_run(s, now, &budget);
	/* what was done before memory ran out stands; the rest is due at once */
	if (error || !budget || s->starting || depend_pending(s) || (!is_paused && dispatch_pending(s)))
		s->due_at_once = 1;
	s->broken_ticks += error != 0;
	DTSS_ASSERT(budget <= DTSS_STEP_MAX);
	return budget == DTSS_STEP_MAX ? error : 0;
}

int depend_pending(const struct dtss_sched *s)
{
	return s->resolving_head != NULL || s->ending != NULL;
}

uint64_t dtss_sched_next_ns(const struct dtss_sched *s)
{
	uint64_t next_ns;

	if (!s->epoch || s->leaving)
		return DTSS_NEVER;
	if (s->due_at_once)
		return 0;
	next_ns = wheel_next(&s->wheel);
	if (barrier_next_ns(s) < next_ns)
		next_ns = barrier_next_ns(s);
	return s->limits.heap_count && limits_next_ns(s) < next_ns ? limits_next_ns(s) : next_ns;
}
