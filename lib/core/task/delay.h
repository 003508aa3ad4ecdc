/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_DELAY_H
#define DTSS_CORE_DELAY_H

#include "core/engine.h"

/*
 * P11: a delay and a debounce period are durations. They are timed and stored like a retry backoff.
 * The task keeps the equivalent start time too, for display.
 */

/*
 * Makes a new task wait for at least that long. Its tries must have been reserved. Even a wait of 0 is recorded, so that an
 * engine that loads the task reserves them too.
 */
static inline void delay_extend(struct task *t, struct dtss_time now, uint64_t wait_ns)
{
	if (wait_ns < t->tries->due_wait_ns)
		return;
	t->tries->due_since_ns = now.wall_ns;
	t->tries->due_wait_ns = wait_ns;
	t->tries->due_ns = now.mono_ns + wait_ns;
}

/* Returns the wall clock time that the task still depends on, or 0 if that time has been reached or its delay covers it. */
static inline int64_t delay_start_time(const struct dtss_sched *s, const struct task *t)
{
	if (!t->not_before_ns || !sched_since(s, RULES_0_4))
		return t->not_before_ns;
	if (t->attempt_count || t->not_before_ns <= t->created_ns)
		return 0;
	return (uint64_t)t->not_before_ns - (uint64_t)t->created_ns > task_tries(t)->due_wait_ns ? t->not_before_ns : 0;
}

#endif
