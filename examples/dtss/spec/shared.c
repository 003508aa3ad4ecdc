/* SPDX-License-Identifier: MIT */
#include "dtss/spec/shared.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/json/json_container.h"
#include "common/os/libc.h"
#include "common/shared_env.h"
#include "dtss/files/files.h"
#include "dtss/spec/caller.h"
#include "dtss/view/view.h"

static int command_is(const struct cli *cli, unsigned flags)
{
	return cli->command && (cli->command->flags & flags) == flags;
}

/* Returns 1 if the variable applies to the task, 0 if not, or -1 after printing an error. */
static int is_default(const struct cli *cli, const json_t *task)
{
	const char *value = getenv("DTSS_SHARED");

	if (!value || !value[0] || strcmp(value, "0") == 0)
		return 0;
	if (strcmp(value, "1") == 0)
		return !cli->no_env && !json_object_get(task, "cwd") && !command_is(cli, COMMAND_DEPLOYS);
	say("DTSS_SHARED: expected 1 or 0, not \"%.64s\"", value);
	return -1;
}

/* shared_env also marks the task as shared, so it is never empty. Returns NULL after printing an error. */
static json_t *environment(const struct cli *cli)
{
	static json_t *kept; /* All tasks of a file refer to it, so it lives as long as the process. */
	const int captures = !cli->no_env && (command_is(cli, COMMAND_WRAPS) || command_is(cli, COMMAND_RUNS_WORKFLOW));

	if (!kept && captures)
		kept = shared_env_capture();
	else if (!kept && !(kept = json_pack("{s:o}", SHARED_ENV_UMASK,
					     json_sprintf("%03o", (unsigned)caller_strict_umask(cli)))))
		(void)out_of_memory();
	return kept;
}

int shared_resolve(const struct cli *cli, json_t *task, int is_own)
{
	const json_t *asked = json_object_get(task, "shared");
	const int is_asked = json_is_true(asked), wanted = asked ? is_asked : is_default(cli, task);
	const int is_fresh = json_task_has_image(task) || task_has_files(task) ||
			     (json_object_get(task, "cwd") && !task_text(task, "cwd")[0]);
	const int is_rehearsal = command_is(cli, COMMAND_LOCAL | COMMAND_RUNS_WORKFLOW); /* It has its own directory. */
	char *here;
	int rc;

	(void)json_object_del(task, "shared");
	if (is_fresh && is_asked && is_own) {
		say("%s%sa shared task runs in your directory, so it cannot have an image, uploads, artifacts or an empty cwd",
		    task_text(task, "name"), task_text(task, "name")[0] ? ": " : "");
		return -1;
	}
	if (wanted <= 0 || is_fresh || is_rehearsal)
		return wanted < 0 ? -1 : 0;
	if (json_object_set(task, "shared_env", environment(cli)) != 0)
		return -1;
	if (task_text(task, "cwd")[0] == '/')
		return 0;
	/* A schedule keeps its directory in here when its file is replaced. */
	here = json_object_get(task, "here") ? strdup(task_text(task, "here")) : current_directory();
	rc = caller_absolute(task, task_text(task, "cwd"), here);
	free(here);
	return rc;
}
