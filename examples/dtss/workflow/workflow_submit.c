/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/workflow.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include "dtss/client/again.h"
#include "dtss/workflow/group.h"
#include "dtss/run/jobs.h"
#include "dtss/run/parting.h"
#include "dtss/tasks/task_set.h"
#include "dtss/tasks/view.h"

/*
 * A workflow is submitted as a group of its own, whole or not at all. Its name and the key of the submit name the group and,
 * with theirs, the keys of its tasks; so the same once more finds what is there.
 */

int workflow_check(const struct workflow *w)
{
	size_t count = json_array_size(w->tasks), wrong = 0;

	for (size_t i = 0; i < count && wrong < JOBS_TOLD_MAX; i++) {
		const char *name = json_string_value(json_object_get(json_array_get(w->tasks, i), "name"));
		struct problem p;

		if (jobs_check(json_array_get(w->tasks, i), &p) == 0)
			continue;
		wrong++;
		(void)workflow_wrong(w, w->said[i], "%s: %s", name, p.sentence);
	}
	return wrong > 0 ? -1 : 0;
}

int workflow_group(const struct workflow *w, const char *group)
{
	json_t *task, *labels;
	size_t i;

	json_array_foreach (w->tasks, i, task) {
		if (!json_object_get(task, "labels"))
			json_object_set_new(task, "labels", json_object());
		labels = json_object_get(task, "labels");
		if (json_object_set_new(labels, DTSS_LABEL_GROUP, json_string(group)) != 0 ||
		    json_object_set_new(task, "key", json_sprintf("%s/%s", group, task_text(task, "name"))) != 0)
			return -1;
	}
	if (w->has_last)
		json_object_set_new(json_array_get(w->tasks, i - 1), "after_group", json_string(group));
	return 0;
}

/* One that nobody else has, short enough to be typed. */
static int new_key(char key[WORKFLOW_KEY_LEN + 1])
{
	static const char letters[] = "abcdefghijkmnpqrstuvwxyz23456789"; /* 32, without those that look alike */

	unsigned char noise[WORKFLOW_KEY_LEN];

	if (getrandom(noise, sizeof noise, 0) != sizeof noise)
		return -1;
	for (size_t i = 0; i < WORKFLOW_KEY_LEN; i++)
		key[i] = letters[noise[i] % 32];
	key[WORKFLOW_KEY_LEN] = '\0';
	return 0;
}

/* What waits for all others has closed it already. */
static int close_group(struct cli *cli, struct call *call, const char *group)
{
	char path[CALL_PATH_MAX];

	return group_path(path, group, "/close") == 0 ? call_persist(cli, call, "POST", path, NULL) : -1;
}

static void print_tasks(struct cli *cli, const json_t *tasks, const char *group)
{
	json_t *task;
	size_t i;

	json_array_foreach (tasks, i, task) {
		if (cli->json)
			print_json(task);
		if (cli->waited)
			task_set_add(cli->waited, task_number(task, "id"), 0);
	}
	if (!cli->json)
		puts(group);
}

/* The scheduler names a task that it refuses by its place in the request, as in "[3].after: ...". */
static void tell_refusal(const struct cli *cli, const struct call *call, const struct workflow *w)
{
	const char *error = task_text(call->json, "error");
	char *end = NULL;
	size_t i = error[0] == '[' ? strtoul(error + 1, &end, 10) : SIZE_MAX;

	if (i < json_array_size(w->tasks) && strncmp(end, "].", 2) == 0)
		(void)workflow_wrong(w, w->said[i], "%s: %s", task_text(json_array_get(w->tasks, i), "name"), end + 2);
	else
		call_tell(cli, call);
}

int workflow_submit(struct cli *cli, struct call *call, struct workflow *w, const char *key)
{
	char group[DTSS_LABEL_VALUE_LEN_MAX + 1], own[WORKFLOW_KEY_LEN + 1];
	char *body;
	int rc = workflow_check(w);

	if (rc == 0 && !key && new_key(own) != 0)
		return -1;
	if (rc == 0 && snprintf(group, sizeof group, "%s-%s", w->name, key ? key : own) >= (int)sizeof group) {
		say("%s: the workflow's name and key are too long for a group name", w->path);
		rc = -1;
	}
	if (rc != 0 || workflow_group(w, group) != 0)
		return -1;
	parting_words("to resume, submit the same file with --key %s; tasks that were accepted are not duplicated",
		      key ? key : own);
	body = json_dumps(w->tasks, JSON_COMPACT);
	call->unread = !cli->json && !cli->waited;
	call->quiet = 1;
	rc = body ? call_persist(cli, call, "POST", "/tasks", body) : -1;
	call->quiet = 0;
	free(body);
	if (rc != 0 && call->status)
		tell_refusal(cli, call, w);
	if (rc == 0)
		print_tasks(cli, json_object_get(call->json, "tasks"), group);
	if (rc == 0 && !w->has_last)
		rc = close_group(cli, call, group);
	parting_words("%s", "");
	return rc;
}
