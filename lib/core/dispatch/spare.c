/* SPDX-License-Identifier: MIT */
#include "core/dispatch/spare.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/fair.h"

/*
 * S13: a notification must not wait behind the tasks that it reports. If no worker has a free slot, it goes to a full worker
 * that has DTSS_TAG_SPARE_SLOT and no other notification. Notifications have requirements of their own, so no other task
 * is ahead of them in their line. A single slot is a way to make tasks exclusive, so only an urgent notification exceeds it.
 */
void spare_refresh(struct dtss_sched *s, struct worker *w)
{
	const uint8_t was_open = w->spare.is_open;

	w->spare.is_open = w->spare.is_offered && w->spare.notices == 0 && w->entry.for_task && !w->isolated &&
			   w->max_tasks > 0 && worker_used(w) <= w->max_tasks;
	if (w->spare.is_open && !was_open)
		dispatch_improved(s, w);
}

int spare_takes(const struct worker *w, const struct task *t)
{
	struct pool_entry idle;

	if (!w->spare.is_open || !t->lane->requirement->pool.is_notice)
		return 0;
	if (w->max_tasks == 1 && !t->lane->requirement->pool.is_urgent)
		return 0;
	idle = w->entry;
	idle.used = 0;
	return pool_fits(&idle, &t->lane->requirement->pool) && !reserve_blocks(w, t);
}

static int spare_before(const struct task *t, const struct worker *a, const struct worker *b)
{
	const enum avoid_rank rank_a = avoid_worker_rank(t, a), rank_b = avoid_worker_rank(t, b);

	return rank_a != rank_b ? rank_a < rank_b : a->entry.stamp < b->entry.stamp; /* S21 */
}

struct worker *spare_place(const struct dtss_sched *s, const struct task *t)
{
	struct worker *best = NULL;

	for (struct worker *w = s->first_worker; w && t->lane->requirement->pool.is_notice; w = w->next)
		if (spare_takes(w, t) && (!best || spare_before(t, w, best)))
			best = w;
	return best;
}
