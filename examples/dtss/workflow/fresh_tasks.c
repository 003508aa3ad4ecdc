/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/workflow.h"

#include "dtss/base/member.h"
#include "dtss/files/files.h"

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
