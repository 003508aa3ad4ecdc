/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/schedule/directory.h"
#include "dtss/schedule/saved_parameters.h"
#include "dtss/select/group.h"
#include "dtss/spec/jobs.h"
#include "dtss/view/view.h"
#include "dtss/workflow/timing.h"

/* Schedules that run a workflow. The file is read here, once; the scheduler stores the resulting list of tasks. */

/* ---- options ---- */

static int has_task_options(const struct cli *cli)
{
	const char *option;
	json_t *value, *object;

	json_object_foreach (cli->unset, option, value)
		if (strcmp(option, "cwd") != 0 && cli->table->field(cli, option, &object) && object == cli->task)
			return 1;
	json_object_foreach (cli->task, option, value)
		if (strcmp(option, "name") != 0 && strcmp(option, "cwd") != 0 &&
		    (!cli->file || (strcmp(option, "strict") != 0 && strcmp(option, "allow") != 0)))
			return 1;
	return 0;
}

int schedule_check_options(const struct cli *cli, int has_workflow, int has_command)
{
	const char *program = cli->program;

	if ((json_object_size(cli->set) > 0 || cli->defaults) && !cli->file)
		return options_refuse(program,
				      "--set requires --file, because parameters are applied when the file is read");
	if (!has_workflow)
		return CLI_OK;
	if (has_command)
		return options_refuse(program, "specify either a command or --file, not both");
	if (json_object_get(cli->schedule, "each"))
		return options_refuse(program, "--on-each requires a command, not a workflow");
	if (json_object_get(cli->task, "queue"))
		return options_refuse(program,
				      "--queue does not apply to a workflow; set \"queue:\" in the workflow file");
	if (!cli->file && (json_object_get(cli->task, "cwd") || json_object_get(cli->unset, "cwd")))
		return options_refuse(program, "--cwd requires --file, because it is applied when the file is read");
	if (has_task_options(cli))
		return options_refuse(
			program, "task options, such as --retries, --timeout and --env, do not apply to a workflow; "
				 "set them in the workflow file");
	return CLI_OK;
}

/* ---- the file ---- */

/* Returns why the task cannot be part of every run, or NULL. */
static const char *find_obstacle(const json_t *task, const char *schedule)
{
	if (json_object_get(task, "not_before") && task_text(task, "not_before")[0] != '+') /* not a delay */
		return "a fixed start time cannot be used in a scheduled workflow, "
		       "because it would be the same for every run";
	if (json_object_get(task, "after_group") && strcmp(task_text(task, "after_group"), schedule) != 0)
		return "after_group cannot be used in a scheduled workflow, because it would be the same for every run";
	return NULL;
}

/* The schedule's name stands for the group of each run. The scheduler adds the label, and runs need no keys. */
static int make_template(const struct workflow *w, const char *schedule)
{
	json_t *task;
	size_t i;

	if (json_array_size(w->tasks) > DTSS_SCHEDULE_TASKS_MAX) {
		say("%s: a scheduled workflow can have at most %d tasks, not %zu; use \"array:\" to run one task many times",
		    w->path, DTSS_SCHEDULE_TASKS_MAX, json_array_size(w->tasks));
		return -1;
	}
	if (workflow_check(w) != 0 || workflow_group(w, schedule) != 0)
		return -1;
	json_array_foreach (w->tasks, i, task) {
		const char *obstacle = find_obstacle(task, schedule);

		if (obstacle)
			return workflow_wrong(w, w->said[i], "%s: %s", task_text(task, "name"), obstacle);
		json_object_del(task, "key");
		json_object_del(json_object_get(task, "labels"), DTSS_LABEL_GROUP);
	}
	return 0;
}

static void describe(json_t *definition, const struct workflow *w, size_t len)
{
	if (len > DTSS_WORKFLOW_SOURCE_MAX || json_object_set_new(definition, "source", json_string(w->text)) != 0)
		say("%s: warning: the schedule does not keep the text of this file, because it %s", w->path,
		    len > DTSS_WORKFLOW_SOURCE_MAX ? "exceeds 512 KiB" : "is not valid UTF-8");
	(void)json_object_set_new(definition, "parameters", workflow_parameters(w));
	(void)json_object_set(definition, "description", w->description);
}

/* The file's schedule is complete. An option that overrode a part of it would be lost with the next version of the file. */
static int take_timing(const struct cli *cli, const struct workflow *w, json_t *definition)
{
	const struct json_field *field;

	for (size_t i = 0; (field = timing_option(i)); i++) {
		if (json_object_get(cli->given, field->option.name))
			return workflow_wrong(w, tree_get(w->tree.top, "schedule"),
					      "the file has its own schedule; set %s there instead of using --%s",
					      field->option.name, field->option.name);
		(void)json_object_del(definition, field->name);
	}
	return json_object_update(definition, w->schedule) == 0 ? 0 : out_of_memory();
}

int schedule_define(const struct cli *cli, const struct workflow *w, json_t *definition)
{
	if (!json_object_get(definition, "name") &&
	    json_object_set_new(definition, "name", json_string(w->name)) != 0) {
		say("%s: the workflow's name is not valid UTF-8; set \"name:\" in the file", w->path);
		return -1;
	}
	if ((w->schedule && take_timing(cli, w, definition) != 0) ||
	    make_template(w, task_text(definition, "name")) != 0 || schedule_directory_check(cli, w->tasks) != 0 ||
	    saved_parameters_store(cli, w) != 0)
		return -1;
	(void)json_object_set(definition, "renamed_from", w->renamed_from);
	describe(definition, w, strlen(w->text));
	json_object_del(definition, "task");
	return json_object_set(definition, "tasks", w->tasks);
}

int schedule_take_workflow(struct cli *cli, json_t *definition)
{
	struct workflow w = { 0 };
	char *text = NULL;
	size_t len = 0;
	int rc;

	if (saved_parameters_load(cli, definition) != 0 || jobs_text(cli, &text, &len) != 0)
		return -1;
	rc = workflow_read(cli, strcmp(cli->file, "-") == 0 ? "stdin" : cli->file, text, len, &w);
	if (rc == 0)
		rc = schedule_define(cli, &w, definition);
	workflow_fini(&w);
	return rc;
}

/* ---- the stored source and parameters ---- */

static int ask_workflow(const struct cli *cli, struct call *call, const char *name)
{
	char *path = schedule_path(name, "/workflow");
	const int rc = path ? call_ask(cli, call, "GET", path, NULL) : -1;

	free(path);
	return rc;
}

void schedule_keep_source(const struct cli *cli, json_t *definition)
{
	struct call call = { .quiet = 1 };

	if (ask_workflow(cli, &call, task_text(definition, "name")) == 0) { /* Each may be absent. */
		(void)json_object_set(definition, "source", json_object_get(call.json, "source"));
		(void)json_object_set(definition, "parameters", json_object_get(call.json, "parameters"));
		(void)json_object_set(definition, "description", json_object_get(call.json, "description"));
		(void)json_object_set(definition, "commit", json_object_get(call.json, "commit"));
	}
	call_fini(&call);
}

void schedule_add_origin(const struct cli *cli, json_t *view)
{
	static const char *const members[] = { "description", "project", "commit" };
	struct call call = { .quiet = 1, .advisory = 1 };

	if (json_object_get(view, "tasks") && ask_workflow(cli, &call, task_text(view, "name")) == 0)
		for (size_t i = 0; i < LENGTH(members); i++)
			(void)json_object_set(view, members[i], json_object_get(call.json, members[i]));
	call_fini(&call);
}

/* A dry run fires nothing, so the scheduler does not see its overrides. */
static int check_overrides(const struct cli *cli, const json_t *parameters)
{
	const char *name;
	json_t *value;

	json_object_foreach (json_object_get(cli->set, "set"), name, value) {
		const json_t *found = NULL;

		for (size_t i = 0; i < json_array_size(parameters); i++)
			if (strcmp(task_text(json_array_get(parameters, i), "name"), name) == 0)
				found = json_array_get(parameters, i);
		if (!found || json_is_true(json_object_get(found, "fixed"))) {
			say("--set: the schedule has no parameter %s that can be overridden; see dtss_runs(7)", name);
			return -1;
		}
	}
	return 0;
}

/* The request for the workflow fails if the scheduler has no parameters, and so would ignore their new values. */
int schedule_overrides(const struct cli *cli, const char *name, char **ret_body)
{
	struct call call = { .quiet = 1 };
	int rc;

	*ret_body = NULL;
	if (json_object_size(cli->set) == 0)
		return 0;
	rc = ask_workflow(cli, &call, name) == 0 ? 0 : call_tell_quiet(cli, &call);
	if (rc == 0 && cli->dry_run)
		rc = check_overrides(cli, json_object_get(call.json, "parameters"));
	call_fini(&call);
	if (rc != 0)
		return -1;
	*ret_body = json_dumps(cli->set, JSON_COMPACT);
	return *ret_body ? 0 : out_of_memory();
}

/* ---- queued runs ---- */

static size_t count_runs(const struct cli *cli, const char *name, const char *state)
{
	struct call call = { .quiet = 1, .advisory = 1 };
	json_t *runs = json_array();
	size_t count;

	(void)runs_list(cli, &call, &(struct runs_query){ .schedule = name, .states = state }, runs);
	count = json_array_size(runs);
	json_decref(runs);
	call_fini(&call);
	return count;
}

size_t schedule_count_queued(const struct cli *cli, const char *name)
{
	return count_runs(cli, name, "queued");
}

void schedule_note_queued(const struct cli *cli, const json_t *before, const json_t *after)
{
	const json_t *tasks = json_object_get(before, "tasks");
	const char *name = task_text(after, "name");
	const int has_changed = tasks && !json_equal(tasks, json_object_get(after, "tasks"));
	const size_t count = has_changed ? schedule_count_queued(cli, name) : 0;
	const size_t active = has_changed ? count_runs(cli, name, "running") : 0;

	if (active > 0)
		say("schedule %s: %zu active %s the old definition, also for tasks that have not started; to restart "
		    "with the new one, use `dtss cancel RUN` and, once it has stopped, `dtss rerun RUN --latest`",
		    name, active, active == 1 ? "run keeps" : "runs keep");
	if (count > 0)
		say("schedule %s: %zu queued %s the old definition; to use the new one, stop a backfill with "
		    "`dtss schedule backfill %s --cancel` and repeat it, or use `dtss cancel RUN` and `dtss rerun RUN --failed --latest`",
		    name, count, count == 1 ? "run keeps" : "runs keep", name);
}

/* ---- the schedule's name as an operand ---- */

/* These commands do not use cli->schedule, so it can own the new operand. */
static void replace_by_last_run(struct cli *cli, char **operand)
{
	char *path = schedule_path(*operand, "");
	json_t *runs = json_array();
	struct call call = { .quiet = 1 };

	if (path && call_ask(cli, &call, "GET", path, NULL) == 0) {
		const char *group = task_text(call.json, "last_group");

		if (!group[0] && json_object_get(call.json, "tasks") &&
		    runs_list(cli, &call, &(struct runs_query){ .schedule = *operand, .limit = 1 }, runs) == 0)
			group = task_text(json_array_get(runs, 0), "name"); /* It has not run since its rename. */
		if (group[0] && (json_object_get(cli->schedule, group) ||
				 json_object_set_new(cli->schedule, group, json_string(group)) == 0))
			*operand = (char *)task_text(cli->schedule, group);
	}
	json_decref(runs);
	free(path);
	call_fini(&call);
}

void schedule_select_last_run(struct cli *cli)
{
	if (!(cli->command->flags & COMMAND_LAST_RUN))
		return;
	for (int i = 0; i < cli->operand_count; i++) {
		const char *text = cli->operands[i];

		if (text[strspn(text, "0123456789[]")])
			replace_by_last_run(cli, &cli->operands[i]);
	}
}

/* ---- output ---- */

void schedule_print_run(const json_t *schedule)
{
	if (task_text(schedule, "last_group")[0])
		output_printf(stdout, "%s\n", task_text(schedule, "last_group"));
	else
		printf("%lld\n", (long long)task_number(schedule, "last_task"));
}

void schedule_command_text(const json_t *schedule, char *buf, size_t cap)
{
	const size_t count = json_array_size(json_object_get(schedule, "tasks"));

	if (count == 0)
		task_command(json_object_get(schedule, "task"), buf, cap);
	else
		snprintf(buf, cap, "workflow of %zu %s", count, count == 1 ? "task" : "tasks");
}

/* The first state that a task is in decides. A task is skipped because of a failure, or as its condition intends. */
void schedule_run_outcome(const struct cli *cli, const char *group, char *buf, size_t cap)
{
	static const char *const outcomes[][2] = {
		{ "running", "running" },     { "leased", "running" },      { "ready", "ready" },
		{ "delayed", "delayed" },     { "held", "held" },           { "blocked", "blocked" },
		{ "failed", "failed" },       { "expired", "failed" },      { "quarantined", "failed" },
		{ "cancelled", "cancelled" }, { "succeeded", "succeeded" },
	};
	struct call call = { .quiet = 1 };
	char path[CALL_PATH_MAX];

	buf[0] = '\0';
	if (group_path(path, group, "") == 0 && call_ask(cli, &call, "GET", path, NULL) == 0)
		for (size_t i = 0; !buf[0] && i < sizeof outcomes / sizeof outcomes[0]; i++)
			if (task_number(json_object_get(call.json, "tasks"), outcomes[i][0]) > 0)
				snprintf(buf, cap, "%s", outcomes[i][1]);
	call_fini(&call);
}
