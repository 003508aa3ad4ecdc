/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "dtss/base/task_set.h"
#include "dtss/client/again.h"
#include "dtss/client/runs.h"
#include "dtss/files/files.h"
#include "dtss/output/parting.h"
#include "dtss/select/group.h"
#include "dtss/spec/affinity.h"
#include "dtss/spec/jobs.h"
#include "dtss/spec/needs.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/*
 * A workflow is submitted as a group of its own, whole or not at all. Its name and the key of the submit name the group and,
 * with theirs, the keys of its tasks; so the same once more finds what is there.
 */

#define GROUP_SIZE (DTSS_LABEL_VALUE_LEN_MAX + 1)

/* Such a limit is often meant for the whole workflow, and then the general error about "array" is misleading. */
static void explain_array_limit(const json_t *task, struct problem *p)
{
	const char *limit = task_number(task, "max_active") > 0 ? "max_active" : "max_failed";

	if (!task_is_array(task) && task_number(task, limit) > 0)
		(void)problem_set(p, DTSS_E_INVALID,
				  "%s limits the indices of one array, but this task is not an array; "
				  "set it only on tasks that have \"array:\", not at the top level",
				  limit);
}

/* Reports a problem with a member under the key that sets it, if the two have different names. */
static void tell_problem(const struct workflow *w, size_t task, const struct problem *p)
{
	static const char *const keys[][2] = {
		{ "run_if", "if" }, { "run_unless", "unless" }, { "give_up_ms", "give_up" }, { "after_when", "after" }
	};
	const char *name = task_text(json_array_get(w->tasks, task), "name");
	size_t i = 0;

	while (i < LENGTH(keys) && strcmp(p->field, keys[i][0]) != 0)
		i++;
	if (i < LENGTH(keys))
		(void)workflow_wrong(w, workflow_place(w, task, keys[i][1]), "%s: %s: expected %s", name, keys[i][1],
				     p->expected);
	else if (strcmp(p->field, "on_failure") == 0)
		(void)workflow_wrong(w, w->said[task], "%s", p->sentence);
	else
		(void)workflow_wrong(w, w->said[task], "%s: %s", name, p->sentence);
}

int workflow_check(const struct workflow *w)
{
	size_t count = json_array_size(w->tasks), wrong = 0;

	for (size_t i = 0; i < count && wrong < JOBS_TOLD_MAX; i++) {
		struct problem p;

		if (jobs_check(json_array_get(w->tasks, i), &p) == 0)
			continue;
		wrong++;
		explain_array_limit(json_array_get(w->tasks, i), &p);
		tell_problem(w, i, &p);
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
	for (size_t last = i - (size_t)w->has_last; last < i; last++)
		json_object_set_new(json_array_get(w->tasks, last), "after_group", json_string(group));
	return 0;
}

/* One that nobody else has, short enough to be typed. */
static int new_key(char key[WORKFLOW_KEY_LEN + 1])
{
	static const char letters[] = "abcdefghijkmnpqrstuvwxyz23456789"; /* 32, without those that look alike */

	unsigned char noise[WORKFLOW_KEY_LEN];

	if (getentropy(noise, sizeof noise) != 0)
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
		output_printf(stdout, "%s\n", group);
}

static void tell_refusal(const struct cli *cli, const struct call *call, const struct workflow *w)
{
	const char *member = "";
	const size_t i = call_rejected_task(call, &member);

	if (i < json_array_size(w->tasks) && strcmp(member, "affinity") != 0)
		(void)workflow_wrong(w, w->said[i], "%s: %s: %s", task_text(json_array_get(w->tasks, i), "name"),
				     member, call_field_message(call));
	else
		call_tell(cli, call);
}

static int post(struct cli *cli, struct call *call, const char *path, const json_t *value)
{
	char *body = json_dumps(value, JSON_COMPACT);
	int rc;

	if (!body)
		abort();
	call->unread = !cli->json && !cli->waited;
	call->quiet = 1;
	rc = call_persist(cli, call, "POST", path, body);
	call->quiet = 0;
	free(body);
	return rc;
}

static int post_run(struct cli *cli, struct call *call, const struct workflow *w)
{
	json_t *run = json_pack("{s:s,s:O}", "workflow", w->name, "tasks", w->tasks);
	int rc;

	(void)json_object_set_new(run, "parameters", workflow_parameters(w));
	rc = post(cli, call, "/runs", run);
	json_decref(run);
	return rc;
}

/* reserve is the number of bytes that will still be added to each task. */
static int prepare(const struct workflow *w, const char *key, size_t reserve, char group[GROUP_SIZE])
{
	size_t count = json_array_size(w->tasks);

	if (snprintf(group, GROUP_SIZE, "%s-%s", w->name, key) >= GROUP_SIZE) {
		say("%s: the group name, which is the workflow's name plus --key, is too long; shorten one of them",
		    w->path);
		return -1;
	}
	if (workflow_group(w, group) != 0) {
		say("%s: the workflow's name is not valid UTF-8; set \"name:\" in the file", w->path);
		return -1;
	}
	if (json_dumpb(w->tasks, NULL, 0, JSON_COMPACT) + count * reserve > HTTP_BODY_MAX)
		return workflow_too_big(w, w->said[count - 1]);
	return workflow_check(w);
}

int workflow_preview(const struct workflow *w, const char *key)
{
	char group[GROUP_SIZE];

	return prepare(w, key ? key : "XXXXXX", strlen(",\"here_env\":9007199254740992"), group);
}

int workflow_submit(struct cli *cli, struct call *call, struct workflow *w, const char *key)
{
	char group[GROUP_SIZE], own[WORKFLOW_KEY_LEN + 1];
	int rc;

	if ((!key && new_key(own) != 0) || prepare(w, key ? key : own, 0, group) != 0 || needs_refuse(cli) != 0 ||
	    affinity_request(cli, w->tasks) != 0 || uploads_resolve(cli, w->tasks, w->path, UPLOADS_SEND) != 0)
		return -1;
	parting_words("to resume, submit the same file with --key %s; tasks that were accepted are not duplicated",
		      key ? key : own);
	rc = post_run(cli, call, w);
	if (rc != 0 && runs_are_unavailable(call))
		rc = post(cli, call, "/tasks", w->tasks);
	if (rc != 0 && call->status)
		tell_refusal(cli, call, w);
	if (rc == 0)
		print_tasks(cli, json_object_get(call->json, "tasks"), group);
	if (rc == 0 && !w->has_last)
		rc = close_group(cli, call, group);
	parting_words("%s", "");
	return rc;
}
