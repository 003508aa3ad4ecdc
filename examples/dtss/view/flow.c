/* SPDX-License-Identifier: MIT */
#include "dtss/view/flow.h"

#include <string.h>
#include "dtss/view/view.h"

uint8_t task_after_when(const json_t *task, size_t i)
{
#define WHEN(name, value, text) text,
	static const char *const whens[] = { DTSS_AFTER_WHEN_MAP(WHEN) };
	const json_t *element = json_array_get(json_object_get(task, "after"), i);
	const char *listed = json_string_value(json_array_get(json_object_get(task, "after_when"), i));
	const char *word = listed ? listed : task_text(element, "when");
	uint8_t when = DTSS_AFTER_OK;

	for (uint8_t known = 0; word[0] && known < DTSS_AFTER_WHENS; known++)
		if (strcmp(word, whens[known]) == 0)
			return known;
	if (json_is_string(element))
		(void)json_after_split(json_string_value(element), &when);
	return when;
}

int task_has_items(const json_t *task)
{
	for (size_t i = 0; i < json_array_size(json_object_get(task, "after")); i++)
		if (task_after_when(task, i) == DTSS_AFTER_ITEMS)
			return task_number(task, "array_of") <= 0;
	return 0;
}

int task_is_array(const json_t *task)
{
	return json_object_get(task, "indices") ||
	       (json_object_get(task, "array") ? task_number(task, "array_of") <= 0 : task_has_items(task));
}

const char *task_condition(const json_t *task)
{
	return json_string_value(json_object_get(task, json_object_get(task, "run_if") ? "run_if" : "run_unless"));
}

/* ---- outcomes ---- */

int task_is_left_out(const json_t *task)
{
	return task_reason(task) == DTSS_REASON_LEFT_OUT;
}

int task_is_allowed_failure(const json_t *task)
{
	const int state = dtss_task_state_parse(task_text(task, "state"));
	const json_t *warning;
	size_t i;

	if (task_reason(task) == DTSS_REASON_INDEX_CANCELLED)
		return 0;
	/* data 0.9: a strict array had this warning instead of that reason. */
	json_array_foreach (json_object_get(task, "warnings"), i, warning)
		if (json_is_true(json_object_get(task, "strict")) &&
		    strcmp(task_text(warning, "code"), dtss_reason_code(DTSS_WARNING_CANCELLED_INDEX)) == 0)
			return 0;
	return json_is_true(json_object_get(task, "allow_failure")) &&
	       (state == DTSS_TASK_FAILED || state == DTSS_TASK_EXPIRED || state == DTSS_TASK_QUARANTINED);
}

int task_gave_up(const json_t *task)
{
	return task_reason(task) == DTSS_REASON_GAVE_UP;
}

int task_has_bad_items(const json_t *task)
{
	return task_reason(task) == DTSS_REASON_INVALID_ITEMS;
}

int task_is_sensing(const json_t *task)
{
	return task_reason(task) == DTSS_REASON_NOT_YET;
}

int task_is_suspended(const json_t *task)
{
	const uint32_t reason = task_reason(task);

	return reason == DTSS_REASON_SUSPENDED || reason == DTSS_REASON_SLEEPING ||
	       reason == DTSS_REASON_AWAITING_MESSAGE || reason == DTSS_REASON_AWAITING_JOBS;
}

const char *task_state_text(const json_t *task)
{
	if (task_is_allowed_failure(task))
		return task_gave_up(task) ? "gave up (allowed)" : "failed (allowed)";
	if (task_is_left_out(task))
		return "left out";
	if (task_gave_up(task))
		return "gave up";
	return task_text(task, "state");
}

const char *task_item(const json_t *task)
{
	return task_number(task, "array_of") > 0 ? task_text(json_object_get(task, "env"), "DTSS_ITEM") : "";
}
