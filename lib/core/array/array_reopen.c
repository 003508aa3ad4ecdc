/* SPDX-License-Identifier: MIT */
#include "core/engine.h"
#include "core/deps/retry.h"

/*
 * An end is final, so an array that has ended cannot count the retry of one of its indices. The driver first retries the
 * array as a continuation, which has the same counts and makes no indices, and the retry of the index joins that:
 *
 *      42 failed, 9 of 10 ── retry_of ── 53 running, 9 of 10 ──► succeeded, 10 of 10
 *      42[7] failed ──────── retry_of ── 64, array_of 53 ─────┘
 *
 * To waiters, dependents, keys and groups, 53 is a retry of 42 like any other.
 */
int reopen_prepare(struct dtss_sched *s, const struct array *a)
{
	DTSS_ASSERT(a->origin != 0);
	DTSS_ASSERT(a->task->state == DTSS_TASK_NEW);
	if (a->origin > a->task->kin->retry_of)
		return sched_problem(s, DTSS_E_INVALID, "labels",
				     "no label named " DTSS_LABEL_CONTINUES " (reserved for the scheduler)", 0);
	/* Without room for the index, it would only fail again. */
	if (s->task_count + 2 > s->cfg.tasks_max && !a->task->kin->exceeds)
		return sched_refuse(s, DTSS_E_FULL, DTSS_REASON_TOO_MANY_TASKS, "tasks", "fewer unfinished tasks");
	return 0;
}

void reopen_admit(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct record_array *far)
{
	const struct array *a = array_own(t);

	if (!a || !a->origin || far->count != t->kin->links.array.count)
		return;
	DTSS_ASSERT(t->marks != 0);
	DTSS_ASSERT(a->live == 0);
	t->kin->links.array = *far;
	if (t->state == DTSS_TASK_DELAYED) /* It leaves its place in the queue to the index. */
		array_begin(s, now, t);
}

struct array *array_find(const struct dtss_sched *s, uint64_t id)
{
	const struct task *t = task_find(s, id);

	DTSS_ASSERT(id > 0);
	return t ? array_own(t) : NULL;
}

/* Arrays that follow the origin ask the origin how an index ended, so the origin keeps it. */
void reopen_index_ended(struct dtss_sched *s, const struct array *a, struct task *t)
{
	struct array *origin = array_find(s, a->origin);

	DTSS_ASSERT(dtss_task_state_terminal(t->state));
	if (!origin)
		return;
	if (t->state != DTSS_TASK_SUCCEEDED)
		array_keep(origin, t);
	follow_tell(s, origin);
	wheel_set(&s->wheel, &origin->task->timer, 0);
}

int retry_array_open(const struct dtss_sched *s, dtss_task_id id, uint64_t origin)
{
	const struct array *a = array_of(s, id.v);

	DTSS_ASSERT(origin > 0);
	return a && (id.v == origin || a->origin == origin);
}
