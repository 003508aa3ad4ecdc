/* SPDX-License-Identifier: MIT */
#include "core/engine.h"
#include "core/mail/mailbox.h"

/* Hold and release: works before leasing only. Dependencies and backoffs go on meanwhile. */
static int hold_find(struct dtss_sched *s, dtss_task_id id, struct task **ret_task)
{
	struct task *t = task_any(s, id.v);

	DTSS_ASSERT(t == NULL || t->ready.id == id.v);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!t)
		return sched_problem(s, DTSS_E_NOT_FOUND, "id", "the ID of an unfinished task", 0);
	if (batch_reserve(s, 2, 2 * BATCH_BYTES) != 0 || !kin_get(s, t))
		return DTSS_E_NOMEM;
	*ret_task = t;
	DTSS_ASSERT(!t->done || dtss_task_state_terminal(t->state));
	return 0;
}

/* A retry starts in the hold state that was requested last, so the record keeps it after the task has finished. */
static void hold_remember(const struct dtss_sched *s, struct task *t, enum task_news request)
{
	if (sched_since(s, RULES_0_3))
		t->kin->links.hold = request;
}

int dtss_sched_hold(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t;
	int error = hold_find(s, id, &t);

	if (error)
		return error;
	if (t->state == DTSS_TASK_RUNNING && array_own(t)) /* no further index begins */
		task_move(s, now, t, DTSS_TASK_DELAYED, DTSS_CAUSE_NONE);
	if (t->state == DTSS_TASK_RUNNING)
		return sched_problem(s, DTSS_E_STATE, "state", "blocked, delayed or ready; it has already started", 0);
	if (t->state == DTSS_TASK_LEASED)
		return sched_problem(s, DTSS_E_STATE, "state",
				     "blocked, delayed or ready; its worker may have started it", 0);
	if (!dtss_task_edge(t->state, DTSS_TASK_HELD))
		return sched_problem(s, DTSS_E_STATE, "state", "blocked, delayed or ready", 0);
	hold_remember(s, t, TASK_NEWS_HELD);
	task_move(s, now, t, DTSS_TASK_HELD, DTSS_CAUSE_NONE);
	return 0;
}

int dtss_sched_release(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t;
	int error = hold_find(s, id, &t);

	if (error)
		return error;
	if (t->state == DTSS_TASK_DELAYED)
		return sched_problem(s, DTSS_E_STATE, "state", "held; to end its delay or backoff, promote it", 0);
	if (t->state != DTSS_TASK_HELD)
		return sched_problem(s, DTSS_E_STATE, "state", "held", 0);
	hold_remember(s, t, TASK_NEWS_RELEASED);
	suspend_release(s, now, t);
	if (task_blocked(t))
		task_move(s, now, t, DTSS_TASK_BLOCKED, DTSS_CAUSE_NONE);
	else
		task_ready_or_delayed(s, now, t, DTSS_CAUSE_NONE);
	return 0;
}
