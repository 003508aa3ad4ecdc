/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/flow.h"

#include <stdio.h>
#include <string.h>
#include "dtss/tasks/view.h"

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
