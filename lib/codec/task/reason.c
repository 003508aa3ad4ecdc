/* SPDX-License-Identifier: MIT */
#include "codec/task/reason.h"
#include <string.h>
#include <dtss/node.h>
#include <dtss/run.h>
#include <dtss/warning.h>
#include "base/check.h"
#include "codec/outcome.h"
#include "codec/prefetch.h"
#include "codec/schedule_record.h"
#include "codec/spec_flow.h"

/* Decides the reason for a task's state or an attempt's end. The node adds only a running attempt's wait for the storage,
 * and what a suspended task waits for. */

uint32_t dtss_attempt_reason(const struct dtss_task_view *task, size_t index)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;
	const struct dtss_attempt_view *attempt = &task->attempts[index];
	int needs_text;

	DTSS_ASSERT(index < task->attempt_count);
	if (attempt->state != DTSS_ATTEMPT_ENDED)
		return DTSS_REASON_NONE;
	if (index + 1 == task->attempt_count && task->state == DTSS_TASK_FAILED && task->cause == DTSS_CAUSE_RELEASED)
		return DTSS_REASON_RELEASED; /* With no_requeue, no wait follows an outage or a shutdown. */
	needs_text = attempt->outcome.cause == DTSS_CAUSE_START_FAILED ||
		     attempt->outcome.exit_code == DTSS_STRICT_EXIT_CODE;
	(void)outcome_unpack(&attempt->outcome, &o, needs_text ? text : NULL);
	if (o.warning_count > 0 && o.circumstance == DTSS_CIRCUMSTANCE_PERMANENT && task->spec->strict)
		return DTSS_REASON_STRICT;
	if (outcome_control(&o, NULL) == DTSS_CONTROL_SUSPEND)
		return DTSS_REASON_SUSPENDED;
	if (outcome_control(&o, NULL) == DTSS_CONTROL_SNOOZE) {
		if (spec_has_condition(task->spec) && o.delay_ms == 0)
			return DTSS_REASON_CONDITION_PASSED;
		return task->spec->check_every_ms != 0 ? DTSS_REASON_NOT_YET : DTSS_REASON_SNOOZED;
	}
	if (o.cause == DTSS_CAUSE_RELEASED && outcome_is_outage(o.circumstance))
		return o.circumstance == DTSS_CIRCUMSTANCE_STORAGE ? DTSS_REASON_WAITING_FOR_STORAGE :
								     DTSS_REASON_WAITING_FOR_SERVICE;
	if (o.cause != DTSS_CAUSE_EXIT || o.exit_code != 0)
		return outcome_lacks_program(&o) ? DTSS_REASON_NO_PROGRAM : o.cause;
	if (index + 1 == task->attempt_count && task->state == DTSS_TASK_SKIPPED && task->cause == DTSS_CAUSE_LEFT_OUT)
		return DTSS_REASON_LEFT_OUT;
	return DTSS_REASON_SUCCEEDED;
}

static uint32_t reason_of_last(const struct dtss_task_view *task)
{
	return task->attempt_count > 0 ? dtss_attempt_reason(task, task->attempt_count - 1) : DTSS_REASON_NONE;
}

static uint32_t reason_of_delay(const struct dtss_task_view *task)
{
	const uint32_t last = reason_of_last(task);

	if (last == DTSS_REASON_NONE)
		return DTSS_REASON_WAITING_FOR_TIME;
	if (last == DTSS_REASON_SUSPENDED)
		return last;
	return last >= DTSS_REASON_SNOOZED && last <= DTSS_REASON_WAITING_FOR_SERVICE ? last :
											DTSS_REASON_WAITING_FOR_RETRY;
}

static uint32_t reason_of_success(const struct dtss_task_view *task, const struct record_links *links)
{
	const uint64_t verdict = links->flow / FLOW_VERDICT;

	if (task->cause == DTSS_CAUSE_EXIT)
		return DTSS_REASON_SUCCEEDED;
	if (verdict != 0)
		return verdict == VERDICT_RUN_SUCCEEDED ? DTSS_REASON_RUN_SUCCEEDED : DTSS_REASON_NO_ITEMS;
	/* Only an array or a marked task succeeds without an attempt. A mark replaces an array that has not started. */
	if (links->array.count == 0 || slot_label(task->spec, DTSS_LABEL_MARKED) != NULL ||
	    (task->started_ns == 0 && links->successor != 0))
		return DTSS_REASON_MARKED;
	return DTSS_REASON_SUCCEEDED;
}

static uint32_t reason_of_failure(const struct dtss_task_view *task, const struct record_links *links)
{
	if (links->flow / FLOW_VERDICT == VERDICT_GAVE_UP)
		return DTSS_REASON_GAVE_UP;
	if (task->cause == DTSS_CAUSE_RULE)
		return links->flow / FLOW_VERDICT == VERDICT_NO_RESULT ? DTSS_REASON_STRICT : DTSS_REASON_INVALID_ITEMS;
	if (task->cause == DTSS_CAUSE_DEPENDENCY)
		return links->flow & FLOW_INDEX_CANCELLED ? DTSS_REASON_INDEX_CANCELLED : DTSS_REASON_INDICES_FAILED;
	if (task->cause == DTSS_CAUSE_START_FAILED && reason_of_last(task) == DTSS_REASON_NO_PROGRAM)
		return DTSS_REASON_NO_PROGRAM;
	if (task->cause == DTSS_CAUSE_EXIT && reason_of_last(task) == DTSS_REASON_STRICT)
		return DTSS_REASON_STRICT;
	return task->cause != DTSS_CAUSE_NONE ? task->cause : DTSS_REASON_EXIT;
}

uint32_t reason_of_task(const struct dtss_task_view *task, const struct record_links *links)
{
	switch (task->state) {
	case DTSS_TASK_HELD:
		return DTSS_REASON_HELD;
	case DTSS_TASK_DELAYED:
		return reason_of_delay(task);
	case DTSS_TASK_READY:
		return DTSS_REASON_WAITING_FOR_SLOT;
	case DTSS_TASK_LEASED:
		return prefetch_never_started(task) ? DTSS_REASON_WAITING_FOR_SLOT : DTSS_REASON_STARTING;
	case DTSS_TASK_RUNNING:
		return links->flow & FLOW_CONDITION && task->attempt_count > 0 ? DTSS_REASON_EVALUATING :
										 DTSS_REASON_RUNNING;
	case DTSS_TASK_SUCCEEDED:
		return reason_of_success(task, links);
	case DTSS_TASK_FAILED:
		return reason_of_failure(task, links);
	case DTSS_TASK_CANCELLED:
		if (task->cause == DTSS_CAUSE_DEPENDENCY)
			return DTSS_REASON_MAX_FAILED;
		if (links->cancelled_with != 0)
			return DTSS_REASON_PARENT_CANCELLED;
		return links->replaced_by != 0 ? DTSS_REASON_REPLACED : DTSS_REASON_CANCEL;
	case DTSS_TASK_SKIPPED:
		if (slot_label(task->spec, DTSS_LABEL_DROPPED) != NULL)
			return DTSS_REASON_DROPPED;
		if (task->cause == DTSS_CAUSE_NONE)
			return DTSS_REASON_NOT_NEEDED;
		return task->cause == DTSS_CAUSE_LEFT_OUT ? DTSS_REASON_LEFT_OUT : DTSS_REASON_DEPENDENCY;
	case DTSS_TASK_EXPIRED:
		return DTSS_REASON_DEADLINE;
	case DTSS_TASK_QUARANTINED:
		return task->cause == DTSS_CAUSE_LOST_MAX ? DTSS_REASON_LOST_MAX : DTSS_REASON_RULE;
	default:
		return DTSS_REASON_WAITING_FOR_DEPENDENCY;
	}
}

/* The public structures lack the verdict of a task's control flow, but the specification shows which one is likely. */
static uint32_t reason_infer(const struct dtss_task_view *task, const struct dtss_task_links *links)
{
	const struct dtss_task_spec *spec = task->spec;
	const int only_waited = task->attempt_count == 0 && spec_has_text(spec->after_run);
	const int has_checked = spec->check_every_ms != 0 && (!spec_has_condition(spec) || links->snoozes > 0);
	const int is_unmarked = slot_label(spec, DTSS_LABEL_MARKED) == NULL;
	const int is_whole_array = spec_has_text(spec->array) && spec->array_of == 0;
	struct record_links likely = { .array.count = links->indices.count };

	if (task->state == DTSS_TASK_SUCCEEDED && is_unmarked && links->retried_by.v != 0 &&
	    (only_waited || is_whole_array))
		return DTSS_REASON_SUCCEEDED; /* It may have been marked, or run again later. */
	if (task->cause == DTSS_CAUSE_TIMEOUT && (only_waited || has_checked))
		likely.flow = (uint64_t)VERDICT_GAVE_UP * FLOW_VERDICT;
	else if (is_unmarked && likely.array.count == 0 && is_whole_array)
		likely.flow = (uint64_t)VERDICT_ITEMS * FLOW_VERDICT;
	else if (is_unmarked && only_waited && !spec_is_command(spec))
		likely.flow = (uint64_t)VERDICT_RUN_SUCCEEDED * FLOW_VERDICT;
	return reason_of_task(task, &likely);
}

uint32_t dtss_task_reason(const struct dtss_task_view *task, const struct dtss_task_links *links)
{
	struct dtss_task_links known = { 0 };

	if (links != NULL)
		memcpy(&known, links, links->size < sizeof known ? links->size : sizeof known);
	return dtss_reason_code((uint32_t)known.reason)[0] != '\0' ? (uint32_t)known.reason :
								     reason_infer(task, &known);
}
