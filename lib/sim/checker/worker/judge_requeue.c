/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S71: the command of a task with no_requeue starts again only after an outcome of its own. */

void judge_requeue_runs(struct sim *s, const struct sim_proc *p)
{
	const struct judge_fence *f = judge_fence(s, p->fence);
	struct judge_task *t = f && !f->is_condition && !s->judge.fork.on ? judge_task(s, p->task) : NULL;

	if (!t || !t->no_requeue)
		return;
	if (t->unfinished_run)
		sim_violate(s, "S71", "a command started again in spite of no_requeue", p->task, t->unfinished_run);
	t->unfinished_run = p->fence;
}

int judge_requeue_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o, const struct dtss_event *e,
			int is_vouched)
{
	const uint64_t now = s->judge.silence_ns;
	const int is_overdue = !now || !t->phase_ns || now >= t->phase_ns + judge_start_ms(s, t) * NS_PER_MS;
	uint64_t delay_ms;
	const int snoozes = dtss_outcome_control(o, &delay_ms) == DTSS_CONTROL_SNOOZE;

	if (!t->no_requeue || t->flow.needs_condition)
		return 0;
	if (o->cause < DTSS_CAUSE_REJECTED || (snoozes && (delay_ms > 0 || t->flow.every_ms))) {
		t->unfinished_run = 0;
		return 0;
	}
	if (o->err == JUDGE_DECLINED)
		return 0;
	if (o->cause == DTSS_CAUSE_REJECTED && t->live == DTSS_ATTEMPT_LEASED) /* The timeout may have come first. */
		return !is_vouched || (is_overdue && e->to == DTSS_TASK_FAILED);
	return t->live == DTSS_ATTEMPT_RUNNING || o->cause != DTSS_CAUSE_RELEASED || snoozes;
}
