/* SPDX-License-Identifier: MIT */
#include "dtss/files/files.h"

#include "common/bundle/manifest.h"

int task_has_files(const json_t *task)
{
	return json_object_get(task, "uploads") || json_object_get(task, "artifacts");
}

int task_notifies(const json_t *task)
{
	return json_object_get(task, "notify_run") != NULL;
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
