/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/client/schedule_path.h"
#include "dtss/select/indices.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"

/* 0: told. */
static json_int_t last_of_schedule(struct cli *cli, const char *name)
{
	char *path = schedule_path(name, "");
	struct call call = { .quiet = 1 };
	int rc = path ? call_ask(cli, &call, "GET", path, NULL) : -1;
	json_int_t id = rc == 0 ? task_number(call.json, "last_task") : 0;

	if (rc == 0 && task_text(call.json, "last_group")[0]) {
		say("schedule %s runs a workflow, so its name does not select a single task; select its last "
		    "run with --group %s",
		    name, task_text(call.json, "last_group"));
		id = 0;
	} else if (rc == 0 && id <= 0)
		say("schedule %s has not run yet", name);
	else if (call.status == 404 && cli->command->flags & COMMAND_TAKES_RUN)
		say("\"%.64s\" is not a task ID, a run or a schedule; see dtss ls and dtss runs", name);
	else if (call.status == 404)
		say("\"%.64s\" is not a task ID or the name of a schedule; select tasks with --name or --group", name);
	else if (rc != 0 && call.status)
		call_tell(cli, &call);
	if (rc == 0 && cli->command->flags & COMMAND_EXPLAINS)
		(void)schedule_warn_unwatched(cli, call.json, 1);
	free(path);
	call_fini(&call);
	return id > 0 ? id : 0;
}

json_int_t operand_id(struct cli *cli, const char *text)
{
	size_t digits = strspn(text, "0123456789");
	json_int_t id = digits > 0 && digits < 16 && !text[digits] ? atoll(text) : 0;

	if (id >= 1 && id <= DTSS_TASK_ID_MAX)
		return id;
	id = indices_id(cli, text, 0);
	if (id >= 0)
		return id;
	if (text[0] && text[digits] && !(cli->command->flags & (COMMAND_CHANGES_TASKS | COMMAND_NEEDS_ID)))
		return last_of_schedule(cli, text);
	say("invalid task ID \"%.64s\": expected a positive integer", text);
	return 0;
}
