/* SPDX-License-Identifier: MIT */
#include "core/task/delay.h"
#include "core/task/unique.h"

/*
 * A promotion is stored as a wait that has just ended, so it needs no field of its own, and a later hold and release does not
 * bring the wait back. A backoff is shortened. A delay is moved back instead, because it replaces the start time of the
 * specification only if it is at least as long; see delay_start_time().
 */
static void promote_end_wait(struct dtss_time now, struct task *t)
{
	struct tries *r = t->tries;

	if (t->attempt_count) {
		r->due_wait_ns -= lead_left(r->due_since_ns, r->due_wait_ns, now.wall_ns);
		r->due_wait_ns += r->due_wait_ns == 0; /* A record's wait of 0 means that there is none. */
	} else {
		if (t->not_before_ns > t->created_ns)
			delay_extend(t, now, (uint64_t)t->not_before_ns - (uint64_t)t->created_ns);
		r->due_since_ns = (int64_t)((uint64_t)now.wall_ns - r->due_wait_ns);
	}
	r->due_ns = now.mono_ns;
}

int dtss_sched_promote(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t = task_any(s, id.v);

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!t)
		return sched_problem(s, DTSS_E_NOT_FOUND, "id", "the ID of an unfinished task", 0);
	if (t->state == DTSS_TASK_HELD)
		return sched_problem(s, DTSS_E_STATE, "state", "delayed; release it first", 0);
	if (t->state != DTSS_TASK_DELAYED)
		return sched_problem(s, DTSS_E_STATE, "state", "delayed", 0);
	if (unique_is_overtaken(s, t))
		return sched_problem(s, DTSS_E_STATE, "state",
				     "delayed, and not behind another task with its unique key; promote that one", 0);
	if (batch_reserve(s, 1, BATCH_BYTES) != 0 || attempt_reserve(s, t, 1) != 0)
		return DTSS_E_NOMEM;
	promote_end_wait(now, t);
	wheel_cancel(&s->wheel, &t->timer);
	task_due(s, now, t);
	DTSS_ASSERT(t->state != DTSS_TASK_DELAYED);
	return 0;
}
