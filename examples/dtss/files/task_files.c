/* SPDX-License-Identifier: MIT */
#include "dtss/files/files.h"

#include "common/bundle/manifest.h"
#include "dtss/view/view.h"
#include "dtss/workflow/workflow.h"

int task_has_files(const json_t *task)
{
	return json_object_get(task, "uploads") || json_object_get(task, "artifacts");
}

int task_notifies(const json_t *task)
{
	return json_object_get(task, "notify_run") != NULL;
}

json_t *files_fresh_tasks(const json_t *tasks)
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

json_t *files_checkable(const json_t *task)
{
	json_t *copy;

	if (!json_is_array(json_object_get(task, "uploads")))
		return json_incref((json_t *)task);
	copy = json_copy((json_t *)task);
	(void)json_object_set_new(copy, "uploads", json_sprintf("%0*d", DIGEST_LEN, 0));
	return copy;
}
