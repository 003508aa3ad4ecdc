/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/dispatch/avoid.h"

/* A ready task may be forbidden to start although a worker has room. Dispatch checks this when the task is next in line. */

int gate_closed(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	(void)now;
	if (barrier_selects(s, t) || (avoid_applies(s, t) && avoid_awaited(s, t)))
		return 1;
	if (fair_hides(t->queue, t->lane->requirement))
		return 1;
	if (t->kin != NULL && array_gate(s, t) != GATE_OPEN) /* S35 */
		return 1;
	if (t->limits == NULL)
		return 0;
	return limit_closed(t) || (s->fair.starved && limit_kept(s, t)); /* S16, L4 */
}

int gate_divert(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	(void)now;
	DTSS_ASSERT(!fair_hides(t->queue, t->lane->requirement));
	if (barrier_divert(s, t))
		return 0;
	if (avoid_applies(s, t) && avoid_awaited(s, t))
		return avoid_divert(s, t);
	if (array_gate(s, t) == GATE_OPEN)
		return limit_divert(s, t);
	array_gate_divert(s, t);
	return 0;
}
