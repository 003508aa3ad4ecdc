/* SPDX-License-Identifier: MIT */
#include "core/engine.h"
#include "base/sentence.h"

int explain_gate(const struct dtss_sched *s, const struct task *t, struct dtss_explanation *e, struct sentence *out)
{
	enum array_gate gate = array_gate(s, t);
	const struct task *array;

	if (gate == GATE_OPEN && (!task_kin(t)->gated || dispatch_head(s, t->lane->requirement)))
		return 0;
	array = t->kin->array->task;
	e->why = array->state == DTSS_TASK_HELD ? DTSS_WHY_HELD : DTSS_WHY_DEPENDENCY;
	e->task.v = array->ready.id;
	e->count = 1;
	sentence_add(out, "array ");
	sentence_number(out, array->ready.id);
	if (gate == GATE_NOT_RUNNING) {
		sentence_add(out, " is ");
		sentence_add(out, dtss_task_state_name(array->state));
		sentence_add(out, ", so this index cannot start");
	} else if (gate == GATE_MAX_FAILED) {
		sentence_add(out, " has reached max_failed, so this index starts only if the failed ones are retried");
	} else {
		sentence_add(out, gate == GATE_OPEN ?
					  " starts another index first" :
					  " has reached max_active, so this index waits for another one to end");
	}
	return 1;
}
