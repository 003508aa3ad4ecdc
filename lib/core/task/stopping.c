/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * S22: a cancelled task is final at once, but its process may need time to exit. Until its attempt has ended or the lease has
 * expired, the task is stopping, and these still wait for it:
 *
 *      dependents that its cancellation satisfies      depend.c
 *      its retry                                       through a dependency of kind AFTER_STOPPED
 *      tasks that wait for its group                   group.stopping
 *      its array, and that array's next index          array.stopping
 *
 * A cancelled array is stopping until all of its indices have stopped.
 *
 * The retry can finish meanwhile without running: it is marked as succeeded, cancelled, skipped or dropped, or it expires. It
 * then stays in the engine, and its own dependents wait too (kin.stopping_try).
 *
 * Nothing here is stored; it follows from the records.
 */
static int stopping_has_work(const struct task *t)
{
	const struct array *a = array_own(t);

	return t->state == DTSS_TASK_CANCELLED && (a ? a->live || a->stopping : task_live(t) != NULL);
}

static void stopping_in_array(struct array *a, struct task *t)
{
	DTSS_ASSERT(!t->kin->stops_in);
	t->kin->stops_in = a->task->ready.id;
	a->stopping++;
}

/* Tasks are loaded in the order of their IDs, so the predecessor's state is already known then. */
static void stopping_inherit(const struct dtss_sched *s, struct task *t)
{
	const struct task *old = task_find(s, t->kin->retry_of);

	if (old && dtss_task_state_terminal(t->state) && sched_since(s, RULES_0_9))
		t->kin->stopping_try = task_stopping(old) ? old->ready.id : task_kin(old)->stopping_try;
}

static void stopping_release_retries(struct dtss_sched *s, const struct task *t)
{
	struct task *retry = task_find(s, kin_successor(s, t->ready.id));

	for (; retry && task_kin(retry)->stopping_try; retry = task_find(s, kin_successor(s, retry->ready.id))) {
		retry->kin->stopping_try = 0;
		depend_enqueue(s, retry);
	}
}

int stopping_defers(const struct task *t, uint32_t when)
{
	if (when == DTSS_AFTER_STARTED)
		return 0;
	/* An array with "each" has no link that a restart would restore, and a singleton waits for the earlier try itself. */
	return task_stopping(t) || (task_kin(t)->stopping_try && when != DTSS_AFTER_EACH && when != AFTER_SINGLE);
}

void stopping_begin(struct dtss_sched *s, struct task *t)
{
	if (task_kin(t)->retry_of)
		stopping_inherit(s, t);
	if (!sched_since(s, RULES_0_3) || !stopping_has_work(t))
		return;
	t->flags |= TASK_STOPPING;
	if (task_kin(t)->array && !array_own(t))
		stopping_in_array(t->kin->array, t);
	if (t->group) {
		t->group->stopping++;
		t->group->refs++;
		group_rest(s, t->group);
	}
}

void stopping_end(struct dtss_sched *s, struct task *t)
{
	if (!task_stopping(t) || stopping_has_work(t))
		return;
	t->flags &= (uint8_t)~TASK_STOPPING;
	depend_ended(s, t);
	stopping_release_retries(s, t);
	if (t->group) {
		t->group->stopping--;
		t->group->refs--;
		group_settle(s, t->group);
		group_rest(s, t->group);
	}
}

void stopping_attempt_ended(struct dtss_sched *s, struct task *t)
{
	struct array *a = task_kin(t)->stops_in ? array_find(s, t->kin->stops_in) : NULL;

	stopping_end(s, t);
	if (!a)
		return;
	DTSS_ASSERT(a->stopping > 0);
	t->kin->stops_in = 0;
	a->stopping--;
	array_changed(s, a);
}

/* An index that was retried after its array had succeeded or been replaced ran on its own. */
static int stopping_belongs(const struct array *a, const struct task *t)
{
	uint64_t successor = a->task->kin->links.successor;

	return !dtss_task_state_terminal(a->task->state) ||
	       (a->task->state == DTSS_TASK_CANCELLED && (!successor || successor > t->ready.id));
}

void stopping_join(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec)
{
	struct array *a = spec->array_of ? array_find(s, spec->array_of) : NULL;

	if (!sched_since(s, RULES_0_3) || t->state != DTSS_TASK_CANCELLED)
		return;
	t->group = group_find(s, group_of(spec));
	if (a && task_live(t) && stopping_belongs(a, t))
		stopping_in_array(a, t);
}

static uint64_t stopping_lineage(const struct task *t)
{
	const struct kin *k = task_kin(t);

	if (k->links.first)
		return k->links.first;
	return k->retry_of ? k->retry_of : t->ready.id;
}

/* The task that is stopping may be several retries back, if those in between were cancelled while they waited. */
struct task *stopping_predecessor(const struct dtss_sched *s, const struct task *t, int or_stopped)
{
	uint64_t first = stopping_lineage(t), below = task_kin(t)->retry_of + 1;
	struct dtss_task_query query = { .size = sizeof query, .states = 1u << DTSS_TASK_CANCELLED };
	struct ids_wanted wanted = { .states = query.states };
	struct task *other, *stopped = NULL;

	if (!sched_since(s, RULES_0_3) || !task_kin(t)->retry_of)
		return NULL;
	if (first == task_kin(t)->retry_of) {
		other = task_find(s, first);
		return other && other->state == DTSS_TASK_CANCELLED && (or_stopped || stopping_has_work(other)) ?
			       other :
			       NULL;
	}
	query_marks(&query, wanted.marks);
	while ((other = ids_seek_down(&s->tasks, &wanted, &below)) != NULL && other->ready.id >= first) {
		if (other->done || stopping_lineage(other) != first)
			continue;
		if (stopping_has_work(other))
			return other;
		stopped = other;
	}
	return or_stopped ? stopped : NULL;
}
