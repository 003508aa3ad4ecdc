/* SPDX-License-Identifier: MIT */
#include "core/task/warned.h"
#include "codec/task/warning.h"
#include "core/flow/flow.h"

/* S63: an array and a workflow run learn of a task's warnings in the batch in which that task finishes. */

uint64_t warned_attempts(const struct task *t)
{
	uint64_t set = 0;

	for (uint32_t i = 0; i < t->attempt_count; i++)
		if (t->tries->at[i].detail) {
			char text[OUTCOME_TEXT_SIZE];
			const struct dtss_typed_outcome o = attempt_outcome(&t->tries->at[i], text);

			for (size_t k = 0; k < o.warning_count; k++)
				set |= DTSS_WARNING_BIT(o.warnings[k].reason);
		}
	return set;
}

void warned_finish(struct dtss_sched *s, struct task *t)
{
	uint64_t set = warned_attempts(t);

	DTSS_ASSERT(dtss_task_state_terminal(t->state));
	if ((!set && !t->kin) || !sched_since(s, RULES_0_5))
		return;
	struct dtss_task_spec spec;
	const struct dtss_task_view view = { .state = t->state, .cause = t->cause, .spec = &spec };
	const struct record_links *links = &task_kin(t)->links;

	flow_peek(t, &spec);
	set |= warnings_of_task(&view, links);
	for (uint64_t own = set & ~links->array.warnings, i = 0; own != 0; own >>= 1, i++)
		s->attempt_stats.warnings[i] += own & 1;
	if (task_kin(t)->array && !array_own(t))
		t->kin->array->task->kin->links.array.warnings |= set;
	if (set && t->group && t->group->run && !(spec.allow & DTSS_WARNING_BIT(DTSS_WARNING_TASK_WARNINGS)))
		t->group->has_warnings = 1;
}
