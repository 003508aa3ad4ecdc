/* SPDX-License-Identifier: MIT */
#include "dtss/spec/plain.h"

#include <dtss.h>
#include "dtss/files/files.h"

char *task_plain(struct cli *cli, const struct call *call)
{
	int fewer = 0;

	if (call_reason(call) != DTSS_REASON_UNKNOWN_FIELD || task_has_files(cli->task) ||
	    json_object_get(cli->task, "shared_env"))
		return NULL;
	for (size_t i = 0; i < json_task.count; i++)
		fewer |= (json_task.fields[i].flags & JSON_CALLED) &&
			 json_object_del(cli->task, json_task.fields[i].name) == 0;
	return fewer ? json_dumps(cli->task, JSON_COMPACT) : NULL;
}
