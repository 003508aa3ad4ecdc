/* SPDX-License-Identifier: MIT */
#include "dtssd/store/outbox_task.h"

#include "common/json/json_container.h"

/* The HTTP API requires a command. A row with a payload needs none, so it has a stand-in while it is checked. */
int outbox_task_read(struct outbox_task *task, const char *text, size_t len, int has_payload,
		     struct dtss_task_spec *ret_spec)
{
	int for_program, rc;

	task->json = json_read_text(&task->reader, text, len);
	if (!task->json)
		return task->reader.problem.code;
	if (json_object_get(task->json, "owner"))
		return problem_field(&task->reader.problem, DTSS_E_INVALID, "owner",
				     "none, because a row cannot choose its owner");
	for_program = has_payload && json_is_object(task->json) && !json_task_is_command(task->json);
	if (for_program && json_object_set_new(task->json, "argv", json_pack("[s]", "-")) != 0)
		return DTSS_E_NOMEM;
	rc = json_read_task(&task->reader, task->json, ret_spec);
	if (rc == 0 && for_program) {
		ret_spec->argv = NULL;
		ret_spec->argc = 0;
	}
	return rc;
}

void outbox_task_clear(struct outbox_task *task)
{
	json_reader_fini(&task->reader);
	json_decref(task->json);
	*task = (struct outbox_task){ .json = NULL };
}
