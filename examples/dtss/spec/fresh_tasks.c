/* SPDX-License-Identifier: MIT */
#include "dtss/spec/fresh_tasks.h"

#include "common/json/json.h"
#include "dtss/base/member.h"
#include "dtss/files/files.h"

const char *workflow_awaited(const json_t *element)
{
	uint8_t when;

	if (json_is_object(element))
		return json_string_value(json_object_get(element, "task"));
	return json_is_string(element) ? json_after_split(json_string_value(element), &when) : "";
}

json_t *workflow_fresh_tasks(const json_t *tasks)
{
	json_t *fresh = json_object(), *producers = json_object(), *task, *element;
	size_t i, k;

	json_array_foreach (tasks, i, task) {
		if (!task_has_files(task))
			continue;
		(void)json_object_set(fresh, task_text(task, "name"), json_boolean(json_object_get(task, "uploads")));
		(void)json_object_set(producers, task_text(task, "name"), json_object_get(task, "artifacts"));
	}
	json_array_foreach (json_object_size(producers) > 0 ? tasks : NULL, i, task)
		json_array_foreach (json_object_get(task, "after"), k, element)
			if (!task_text(task, "cwd")[0] && json_object_get(producers, workflow_awaited(element)))
				(void)json_object_set(fresh, task_text(task, "name"), json_true());
	json_decref(producers);
	return fresh;
}
