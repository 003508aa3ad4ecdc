/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/* Makes room for the cancellation, and begins the task's cascade. An error changes nothing. */
static int cancel_prepare(struct dtss_sched *s, struct dtss_time now, struct task *t, uint64_t ancestor)
{
	if (ancestor && !kin_get(s, t))
		return DTSS_E_NOMEM;
	if (!cascade_is_needed(t))
		return batch_reserve(s, 2, 2 * BATCH_BYTES);
	return batch_reserve(s, 3, 3 * BATCH_BYTES) != 0 ? DTSS_E_NOMEM : cascade_begin_for(s, now, t);
}

/* The task is cancelled at once. Its attempt keeps slot and fence until it is reported ended or its lease expires. */
static int cancel_apply(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t ancestor,
			int *ret_stopping)
{
	struct task *t = task_any(s, id.v);
	struct attempt *a;
	int stopping = 0;

	DTSS_ASSERT(t == NULL || !t->done || dtss_task_state_terminal(t->state));
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!t) {
		const int has_finished = id.v > 0 && id.v < s->meta.next_task && id.v >> DTSS_CELL_SHIFT == s->cfg.cell;

		return sched_refuse(s, DTSS_E_NOT_FOUND, has_finished ? DTSS_REASON_TASK_FINISHED : DTSS_REASON_NONE,
				    "id", "the ID of an unfinished task");
	}
	if (dtss_task_state_terminal(t->state))
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_TASK_FINISHED, "state", "a task that has not ended");
	if (cancel_prepare(s, now, t, ancestor) != 0)
		return DTSS_E_NOMEM;
	if (ancestor)
		t->kin->links.cancelled_with = ancestor;
	a = task_live(t);
	if (a) {
		a->state = DTSS_ATTEMPT_STOPPING;
		batch_mark_task(s, t, MARK_ATTEMPT);
		stopping = a->sent;
	}
	task_move(s, now, t, DTSS_TASK_CANCELLED, DTSS_CAUSE_CANCEL);
	if (stopping) {
		action_stop(s, a->worker, t->ready.id, a->fence, DTSS_CAUSE_CANCEL); /* rests on that move */
	} else if (a) {
		/* the worker was never told about it */
		struct dtss_typed_outcome o = { .cause = DTSS_CAUSE_CANCEL };

		attempt_end(s, now, t, &o, NULL);
	}
	if (ret_stopping)
		*ret_stopping = stopping;
	DTSS_ASSERT(t->state == DTSS_TASK_CANCELLED);
	return 0;
}

int dtss_sched_cancel(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, int *ret_stopping)
{
	return cancel_apply(s, now, id, 0, ret_stopping);
}

int cascade_cancel(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t ancestor)
{
	return cancel_apply(s, now, id, ancestor, NULL);
}
