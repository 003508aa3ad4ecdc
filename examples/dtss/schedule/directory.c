/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/directory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/json/json_container.h"
#include "common/json/json_schedule.h"
#include "common/os/libc.h"
#include "dtss/files/files.h"
#include "dtss/schedule/schedules.h"
#include "dtss/spec/caller.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/spec/shared.h"
#include "dtss/view/view.h"
#include "dtss/workflow/workflow.h"

/*
 * A workflow's tasks can have a "cwd" from the file, so the value of --cwd is also stored in "here". The lack of
 * fingerprints tells it from the directory in which the schedule was added.
 */
static const char *const place_members[] = { "here", "here_boot", "here_host", "here_env" };
#define PLACE_MEMBERS (sizeof place_members / sizeof place_members[0])

void schedule_directory_forget(json_t *task)
{
	for (size_t i = 0; i < PLACE_MEMBERS; i++)
		json_object_del(task, place_members[i]);
	json_object_del(task, "shared_env");
}

static const json_t *first_host_task(const json_t *definition)
{
	json_t *fresh = workflow_fresh_tasks(json_object_get(definition, "tasks"));
	const json_t *found = NULL;

	for (size_t i = 0; !found && i < json_schedule_task_count(definition); i++) {
		const json_t *task = json_schedule_task(definition, i);

		if (json_object_get(task, "argv") && !json_task_has_image(task) &&
		    (task_notifies(task) ||
		     (!task_has_files(task) && !json_object_get(fresh, task_text(task, "name")))))
			found = task;
	}
	json_decref(fresh);
	return found;
}

/* Returns the value of an earlier --cwd, or NULL. */
static json_t *chosen_directory(const json_t *definition, const json_t *task)
{
	if (!json_object_get(definition, "tasks"))
		return json_object_get(task, "cwd");
	return json_object_get(task, "here_env") ? NULL : json_object_get(task, "here");
}

static int keep(struct cli *cli, const json_t *definition, const json_t *old)
{
	json_t *chosen = chosen_directory(definition, old);
	const char *here = task_text(old, "here");
	char *current = current_directory();
	const int is_current = current && strcmp(current, here) == 0;

	free(current);
	if (chosen)
		return json_object_set(cli->task, "cwd", chosen);
	if (here[0] && !is_current)
		say("keeping the schedule's working directory %s; add --cwd DIR to change it", here);
	for (size_t i = 0; i < PLACE_MEMBERS; i++)
		if (json_object_get(old, place_members[i]) &&
		    json_object_set(cli->task, place_members[i], json_object_get(old, place_members[i])) != 0)
			return -1;
	return caller_umask(cli, cli->task);
}

int schedule_directory_choose(struct cli *cli, const json_t *definition)
{
	const json_t *old = first_host_task(definition);
	int rc;

	if (json_object_get(cli->unset, "cwd"))
		return 0;
	if (!old || json_object_get(cli->task, "cwd") || json_task_has_image(cli->task))
		rc = schedule_place(cli);
	else if ((rc = keep(cli, definition, old)) == 0 && !cli->file && json_object_get(cli->task, "shared"))
		rc = shared_resolve(cli, cli->task, 1);
	if (rc == 0 && cli->file && json_object_get(cli->task, "cwd"))
		rc = json_object_set(cli->task, "here", json_object_get(cli->task, "cwd"));
	return rc;
}

int schedule_directory_check(const struct cli *cli, const json_t *tasks)
{
	const json_t *cwd = json_object_get(cli->task, "cwd"), *task;
	size_t i;

	if (!cwd || !json_object_get(cli->given, "cwd"))
		return 0;
	json_array_foreach (tasks, i, task)
		if (json_equal(json_object_get(task, "cwd"), cwd))
			return 0;
	say("--cwd has no effect, because every task gets its \"cwd:\" from the file or runs in a container, "
	    "or has uploads or artifacts");
	return -1;
}

void schedule_directory_show(const json_t *schedule)
{
	json_t *shown = json_object();

	for (size_t i = 0; i < json_schedule_task_count(schedule); i++) {
		const json_t *task = json_schedule_task(schedule, i);
		const char *path = task_text(task, json_object_get(task, "cwd") ? "cwd" : "here");

		if (!path[0] || json_object_get(shown, path) || json_task_has_image(task) ||
		    json_object_get(json_object_get(schedule, "task"), "cwd"))
			continue;
		output_printf(stdout, "%-18s%s\n", "directory", path);
		(void)json_object_set_new(shown, path, json_true());
	}
	json_decref(shown);
}
