/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/limit/caps.h"

/*
 * Changes the priority of a task. A SPEC record is written only once, and idempotency keys compare it, so the new priority goes
 * into the TASK record. Views of the task show it in place of the submitted one, which is how a retry inherits it.
 */

/* A ready task keeps its waiting time. It gives up its reservations, because its former rank has earned them. */
static void priority_requeue(struct dtss_sched *s, struct task *t, int32_t priority)
{
	const uint8_t aged = t->ready.aged, starved = t->ready.starved;

	dispatch_unqueue(s, t);
	starve_end(s, t);
	t->ready.priority = priority;
	dispatch_queue(s, t);
	starve_mark(s, t, aged, starved);
	if (t->kin->array) /* Another index may be the best one now. */
		array_gate_update(s, t->kin->array);
}

static void priority_apply(struct dtss_sched *s, struct dtss_time now, struct task *t, int32_t priority)
{
	struct dtss_event e = { .type = DTSS_EVENT_PRIORITY, .task = t->ready.id, .from = t->state, .to = t->state };

	DTSS_ASSERT(t->kin != NULL);
	DTSS_ASSERT(!dtss_task_state_terminal(t->state));
	if (t->state == DTSS_TASK_READY && t->ready.priority != priority)
		priority_requeue(s, t, priority);
	t->ready.priority = priority;
	t->kin->links.priority = (uint64_t)(priority + RECORD_PRIORITY_BIAS);
	batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &e);
}

int priority_set(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, int32_t priority)
{
	struct task *t = task_any(s, id.v);
	const struct array *a = t ? array_own(t) : NULL;
	const size_t count = 1 + (a ? (size_t)a->live : 0);

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!t || dtss_task_state_terminal(t->state))
		return sched_problem(s, DTSS_E_NOT_FOUND, "id", "the ID of an unfinished task", 0);
	if (!a && !task_waits(t->state))
		return sched_problem(s, DTSS_E_STATE, "state", "blocked, held, delayed or ready", 0);
	if (caps_check_priority(s, t->queue, priority) != 0)
		return DTSS_E_INVALID;
	if (batch_reserve(s, count, count * BATCH_TASK_BYTES) != 0 || !kin_get(s, t))
		return DTSS_E_NOMEM;
	priority_apply(s, now, t, priority);
	/* A running or prefetched index is included, because it may have to wait again. */
	for (struct task *index = a ? a->first : NULL; index; index = index->kin->behind)
		priority_apply(s, now, index, array_index_priority(s, a));
	return 0;
}
