/* SPDX-License-Identifier: MIT */
#include "core/dispatch/comeback.h"
#include "core/dispatch/decline.h"
#include "core/flow/flow.h"
#include "core/task/snooze.h"

#define TURN_OF_THIS_LEADER (UINT64_C(1) << 63) /* It is greater than any turn that comeback_lead() derives. */

struct ready_place comeback_place(const struct ready_item *item)
{
	const struct tries *r = ((const struct task *)item)->tries;

	return (struct ready_place){ r->back_after, r->back_turn, item->id };
}

/*
 * A condition that lets its task run is stored as a first snooze of 1 ms, but the task has not had its turn yet. A manual retry
 * may inherit the condition's verdict, so the count of snoozes alone does not tell.
 */
static int has_just_passed_condition(const struct task *t)
{
	return flow_of(t) & FLOW_PASSED && t->kin->links.snoozes == 1 && t->tries->due_wait_ns <= NS_PER_MS;
}

static int has_come_back(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	uint32_t cause;

	if (t->state != DTSS_TASK_READY || !t->attempt_count || !t->tries->due_wait_ns || !sched_since(s, RULES_0_6))
		return 0;
	if (snooze_was_last(t))
		return !has_just_passed_condition(t);
	if (decline_was_last(t))
		return decline_goes_to_back(s, now, t);
	cause = t->tries->at[t->attempt_count - 1].cause;
	return cause != DTSS_CAUSE_LOST && cause != DTSS_CAUSE_RELEASED && cause != DTSS_CAUSE_REJECTED &&
	       cause != DTSS_CAUSE_CANCEL;
}

void comeback_begin(const struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	DTSS_ASSERT(!t->ready.queued);
	if (!has_come_back(s, now, t))
		return;
	t->ready.came_back = 1;
	t->tries->back_after = s->meta.next_task - 1;
	t->tries->back_turn = TURN_OF_THIS_LEADER + s->meta.seq;
}

/* An index is created late, but its ID was reserved when its array was submitted. */
static int64_t id_issued_ns(const struct task *t)
{
	const struct kin *k = task_kin(t);

	return k->array && !k->retry_of ? k->array->task->created_ns : t->created_ns;
}

/* A finished index is no longer joined to its array, so the search looks only at unfinished tasks. */
static const struct task *first_unfinished(const struct dtss_sched *s, uint64_t low, uint64_t high)
{
	const struct task *t;

	while ((t = ids_first_between(&s->tasks, low, high)) != NULL && dtss_task_state_terminal(t->state))
		low = t->ready.id + 1;
	return t;
}

/* Returns the lowest ID from low on that was issued after a time, by bisection, or else the next ID to be issued. */
static uint64_t first_id_since(const struct dtss_sched *s, uint64_t low, int64_t wall_ns)
{
	uint64_t high = s->meta.next_task, first = high;

	while (low < high) {
		const uint64_t middle = low + (high - low) / 2;
		const struct task *t = first_unfinished(s, middle, high);

		if (t && id_issued_ns(t) <= wall_ns) {
			low = t->ready.id + 1;
		} else {
			high = middle;
			first = t ? t->ready.id : first;
		}
	}
	return first;
}

void comeback_lead(const struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	int64_t due_ns;

	DTSS_ASSERT(!t->ready.queued);
	if (!has_come_back(s, now, t))
		return;
	due_ns = (int64_t)((uint64_t)t->tries->due_since_ns + t->tries->due_wait_ns);
	t->ready.came_back = 1;
	t->tries->back_after = first_id_since(s, t->ready.id + 1, due_ns) - 1;
	t->tries->back_turn = due_ns > 0 ? (uint64_t)due_ns : 1;
}
