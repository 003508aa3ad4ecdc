/* SPDX-License-Identifier: MIT */
#include "codec/outcome.h"
#include "codec/record.h"
#include "codec/task/warning.h"

uint64_t dtss_warning_bit(uint32_t reason)
{
	return reason - DTSS_WARNING_FIRST < 64 ? DTSS_WARNING_BIT(reason) & WARNINGS_KNOWN : 0;
}

/* data 0.9: the engine acts on these cases, so only the tasks that had finished before have the warnings. */
uint64_t warnings_of_flow(uint32_t state, const struct dtss_task_spec *spec, const struct record_links *links)
{
	const int gave_up = spec->max_failed != 0 &&
			    links->array.failed >= spec->max_failed; /* That cancels indices too. */
	const int has_cancelled = links->array.cancelled > 0 && !gave_up;
	uint64_t set = links->flow & FLOW_AFTER_FAILURE ? DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED) : 0;

	if (links->flow / FLOW_VERDICT == VERDICT_NO_RESULT)
		set |= DTSS_WARNING_BIT(DTSS_WARNING_NO_RESULT);
	if (state == DTSS_TASK_FAILED && spec->allow_failure && has_cancelled && !(links->flow & FLOW_INDEX_CANCELLED))
		set |= DTSS_WARNING_BIT(DTSS_WARNING_CANCELLED_INDEX);
	return set & ~spec->allow;
}

uint64_t warnings_of_task(const struct dtss_task_view *task, const struct record_links *links)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;
	uint64_t set = links->array.warnings;

	for (size_t i = 0; i < task->attempt_count; i++) {
		(void)outcome_unpack(&task->attempts[i].outcome, &o, text);
		for (size_t k = 0; k < o.warning_count; k++)
			set |= DTSS_WARNING_BIT(o.warnings[k].reason);
	}
	if (links->flow & FLOW_MANY_SUSPENSIONS)
		set |= DTSS_WARNING_BIT(DTSS_WARNING_MANY_SUSPENSIONS) & ~task->spec->allow;
	if (links->flow & FLOW_DROPPED_LOGS)
		set |= DTSS_WARNING_BIT(DTSS_WARNING_DROPPED_LOGS) & ~task->spec->allow;
	return set | warnings_of_flow(task->state, task->spec, links);
}
