/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_PREFETCH_H
#define DTSS_CORE_PREFETCH_H

#include "codec/prefetch.h"
#include "core/engine.h"

/* Returns 1 if the attempt was granted without a free slot, and its worker has not reported a start. */
static inline int prefetch_unstarted(const struct attempt *a)
{
	return !a->started_ns && attempt_circumstance(a) == DTSS_CIRCUMSTANCE_PREFETCHED;
}

/*
 * Returns 1 if the task's only attempt was returned unstarted. The next attempt overwrites it, unless it was counted (data 0.3).
 */
static inline int prefetch_returned(const struct task *t)
{
	return t->attempt_count == 1 && !t->free_count && prefetch_unstarted(t->tries->at) &&
	       t->tries->at->cause == DTSS_CAUSE_RELEASED;
}

/* Like prefetch_returned(), and also 1 if the attempt was lost or rejected before its start was reported. */
static inline int prefetch_void(const struct dtss_sched *s, const struct task *t)
{
	if (t->attempt_count != 1 || t->free_count || t->lost_count)
		return 0;
	if (!prefetch_unstarted(t->tries->at) || t->tries->at->state != DTSS_ATTEMPT_ENDED)
		return 0;
	return t->tries->at->cause == DTSS_CAUSE_RELEASED || sched_since(s, RULES_0_5);
}

/* Returns how many attempts the worker's speed and distance justify, running ones included. Its maximum applies too. */
uint64_t prefetch_window(const struct worker *w);

/* Returns 1 if the next tick must review the worker's prefetched attempts, or may add some. */
static inline int prefetch_active(const struct worker *w)
{
	return w->prefetch.count > 0 || (w->prefetch.max > 0 && prefetch_window(w) > w->max_tasks);
}

void prefetch_visit(struct dtss_sched *s, struct worker *w); /* Lists an active worker for prefetch_run(). */
/* Ends each dispatch, and empties that list. With a budget of 0 it does nothing else. DTSS_E_NOMEM. */
int prefetch_run(struct dtss_sched *s, struct dtss_time now, size_t *budget);
/* The unstarted attempt has got a slot, and is an ordinary attempt from now on. */
void prefetch_started(struct dtss_sched *s, struct dtss_time now, struct task *t);
/* The task's last attempt, prefetched or not, has ended on w. duration_ms is the worker's measurement, or 0. */
void prefetch_ended(const struct dtss_sched *s, struct dtss_time now, struct worker *w, const struct task *t,
		    uint64_t duration_ms);
/* Starts to measure the worker's lag with this grant, unless an earlier grant is being timed. */
void prefetch_granted(const struct dtss_sched *s, struct dtss_time now, struct worker *w, uint64_t fence);
/* Completes that measurement if the heartbeat confirms the timed grant. */
void prefetch_confirmed(struct dtss_time now, struct worker *w, const struct dtss_heartbeat *hb);
/* Closes the window. It reopens with new successes, and widens only as later grants are confirmed. */
void prefetch_close_window(struct worker *w);

#endif
