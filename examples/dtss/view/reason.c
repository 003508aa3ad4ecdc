/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss.h>
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

static const char *optional_text(const json_t *object, const char *name)
{
	return json_string_value(json_object_get(object, name));
}

static json_int_t optional_number(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static uint32_t cause_of(const json_t *object)
{
	const int cause = dtss_cause_parse(task_text(object, "cause"));

	return cause > 0 ? (uint32_t)cause : DTSS_CAUSE_NONE;
}

/* An event has no reason, and that of a newer scheduler may be unknown. The library then infers one from these members. */
static uint32_t infer(const json_t *object)
{
	const int is_event = json_object_get(object, "to") != NULL,
		  is_attempt = !is_event && json_object_get(object, "fence");
	const json_t *attempts = json_object_get(object, "attempts"), *labels = json_object_get(object, "labels");
	const json_t *last = is_attempt ? object : json_array_get(attempts, json_array_size(attempts) - 1);
	const int state = dtss_task_state_parse(task_text(object, is_event ? "to" : "state"));
	const struct dtss_pair label = { json_object_get(labels, DTSS_LABEL_MARKED) ? DTSS_LABEL_MARKED :
										      DTSS_LABEL_DROPPED,
					 "" };
	const struct dtss_task_spec spec = { .labels = &label,
					     .label_count = json_object_get(labels, label.name) != NULL,
					     .argc = json_array_size(json_object_get(object, "argv")),
					     .array = task_has_items(object) ? DTSS_ITEMS_ARRAY :
									       optional_text(object, "array"),
					     .array_of = (uint64_t)optional_number(object, "array_of"),
					     .run_if = task_condition(object),
					     .after_run = optional_text(object, "after_run"),
					     .check_every_ms = json_object_get(object, "check_every_ms") != NULL };
	struct dtss_attempt_view attempt = { .state = cause_of(last) ? DTSS_ATTEMPT_ENDED : DTSS_ATTEMPT_RUNNING,
					     .outcome = { cause_of(last), (int32_t)optional_number(last, "exit_code"),
							  0, (int32_t)optional_number(last, "err"),
							  optional_text(last, "detail") } };
	const struct dtss_task_view view = { .state = state > 0 ? (uint32_t)state : 0,
					     .cause = cause_of(object),
					     .spec = &spec,
					     .attempts = &attempt,
					     .attempt_count = last != NULL };
	const struct dtss_task_links links = { .size = sizeof links,
					       .retried_by = { (uint64_t)optional_number(object, "retried_by") },
					       .indices.count = json_object_get(object, "indices") != NULL,
					       .snoozes = json_object_get(object, "snoozes") != NULL };

	if (strcmp(task_text(last, "control"), "snooze") == 0)
		(void)dtss_outcome_set_control(&attempt.outcome, DTSS_CONTROL_SNOOZE,
					       (uint64_t)optional_number(last, "delay_ms"));
	if (is_attempt)
		return dtss_attempt_reason(&view, 0);
	return state > 0 ? dtss_task_reason(&view, &links) : DTSS_REASON_NONE;
}

uint32_t task_reason(const json_t *object)
{
	const uint32_t reason = dtss_reason_parse(task_text(object, "reason"));

	return reason != DTSS_REASON_NONE ? reason : infer(object);
}
