/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "sim/checker/judge_impl.h"

/* Tracks changed priorities, so that the checks of each grant (S21) and each view (S26) use them. */

void judge_priority_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_task *t = judge_task(s, id);
	const struct judge_task *old = t->retry_of && spec->name[0] == 'j' ? judge_task(s, t->retry_of) : NULL;
	int32_t inherited;

	t->priority = spec->priority;
	if (!old)
		return;
	inherited = old->said_priority ? old->said_priority : old->priority;
	if (t->priority != inherited && (abs(inherited) == SIM_NEW_PRIORITY || abs(t->priority) == SIM_NEW_PRIORITY))
		sim_violate(s, "S21", "a retry does not have the changed priority of its original", id, t->retry_of);
}

void judge_priority_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);
	const int32_t asked = client_priority_of(t->array_of ? t->array_of : e->task);

	SOMETIMES(s, SIM_PROBE_PRIORITY_CHANGED);
	if (t->state > (t->array || t->array_of ? DTSS_TASK_RUNNING : DTSS_TASK_READY))
		sim_violate(s, "S21", "the priority of a task that does not wait was changed", e->task, t->state);
	/* The index of an array that follows another may rank one higher. */
	if (t->said_priority != asked && (!t->array_of || t->said_priority != asked + 1))
		sim_violate(s, "S21", "a task got a priority that no client requested", e->task, 0);
	if (t->priority == t->said_priority)
		return;
	t->former_priority = t->priority;
	t->priority = t->said_priority;
	t->priority_seq = e->seq;
}

void judge_priority_replied(struct sim *s, uint64_t id, int32_t result)
{
	if (result == 0 && judge_task(s, id)->priority != client_priority_of(id))
		sim_violate(s, "S1", "an acknowledged priority is not stored", id, 0);
}
