/* SPDX-License-Identifier: MIT */
#include "dtss/run/dry_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "dtss/client/refusal.h"
#include "dtss/files/files.h"
#include "dtss/run/complete.h"
#include "dtss/select/group.h"
#include "dtss/spec/caller.h"
#include "dtss/spec/jobs.h"
#include "dtss/view/view.h"
#include "dtss/workflow/workflow.h"

/* ---- one task ---- */

/* Prints an array of strings in full, quoted for a shell. Steals the array. */
static void print_words(json_t *words)
{
	json_t *command = json_pack("{s:o}", "argv", words);
	size_t cap = 4 * json_dumpb(command, NULL, 0, JSON_COMPACT) + 1; /* A byte becomes at most four. */
	char *text = malloc(cap);

	if (!text)
		abort();
	task_command(command, text, cap);
	fputs(text, stdout);
	free(text);
	json_decref(command);
}

static void print_value(json_t *value)
{
	if (json_is_string(value))
		print_words(json_pack("[O]", value));
	else
		(void)json_dumpf(value, stdout, JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
}

static void print_pairs(const char *member, json_t *pairs)
{
	const char *name;
	json_t *value;

	json_object_foreach (pairs, name, value) {
		printf("  %s: ", member);
		print_words(json_pack("[s]", name));
		putchar('=');
		print_value(value);
		putchar('\n');
	}
}

/* A dependency is shown as it is typed, as in notok:load. */
static void print_list(const char *member, const json_t *list)
{
	json_t *item;
	size_t i;

	json_array_foreach (list, i, item) {
		const char *when = task_text(item, "when");

		printf("  %s: ", member);
		if (when[0] && strcmp(when, "ok") != 0)
			printf("%s:", when);
		print_value(json_object_get(item, "task") ? json_object_get(item, "task") : item);
		putchar('\n');
	}
}

static void print_member(const char *member, json_t *value)
{
	if (strcmp(member, "shared_env") == 0) {
		printf("  %s: %zu variables\n", member, json_object_size(value));
	} else if (json_is_object(value)) {
		print_pairs(member, value);
	} else if (json_is_array(value)) {
		print_list(member, value);
	} else {
		printf("  %s: ", strcmp(member, "here") == 0 ? "directory" : member);
		print_value(value);
		putchar('\n');
	}
}

static void print_task(const struct cli *cli, json_t *task, size_t number)
{
	const char *member;
	json_t *value;

	if (cli->json) {
		print_json(task);
		return;
	}
	if (task_text(task, "name")[0])
		print_value(json_object_get(task, "name"));
	else
		printf("task %zu", number);
	fputs("\n  command: ", stdout);
	if (json_array_size(json_object_get(task, "argv")) > 0)
		print_words(json_incref(json_object_get(task, "argv")));
	else
		fputs(json_task_has_image(task) ? "(the image's own)" : "(none)", stdout);
	putchar('\n');
	print_pairs("env", json_object_get(task, "env"));
	json_object_foreach (task, member, value)
		if (strcmp(member, "name") != 0 && strcmp(member, "argv") != 0 && strcmp(member, "env") != 0 &&
		    strncmp(member, "here_", strlen("here_")) != 0) /* Fingerprints mean nothing to a reader. */
			print_member(member, value);
}

/* ---- the dependencies that the scheduler would refuse ---- */

static int refuse_task(void *tasks, size_t task, uint32_t reason, const char *message)
{
	return refuse_at(json_array_get(tasks, task), reason, "", message);
}

/* Steals an array of checked tasks. Returns -1 after printing a refusal. */
static int check_graph(json_t *tasks)
{
	const size_t count = json_array_size(tasks);
	struct json_reader r = { 0 };
	struct dtss_task_spec *specs = json_reader_alloc(&r, count, sizeof *specs);
	struct dtss_graph_node *nodes = json_reader_alloc(&r, count, sizeof *nodes);
	int rc = specs && nodes ? 0 : out_of_memory();

	if (rc == 0 && json_read_tasks(&r, tasks, specs) == 0)
		rc = dtss_graph_warn(specs, count, 0, nodes, refuse_task, tasks);
	json_reader_fini(&r);
	json_decref(tasks);
	return rc;
}

/* ---- the ways to submit ---- */

/* Takes over the text. Without a key, the group's name is random, so the members that depend on it are left out. */
static int show_workflow(struct cli *cli, char *text, size_t len, const char *key)
{
	struct workflow w;
	int rc = workflow_read(cli, strcmp(cli->file, "-") == 0 ? "stdin" : cli->file, text, len, &w);
	json_t *task;
	size_t i;

	if (rc == 0)
		rc = workflow_preview(&w, key);
	if (rc == 0)
		rc = uploads_resolve(cli, w.tasks, w.path, UPLOADS_CHECK);
	if (rc == 0 && !cli->json)
		workflow_print_heading(&w, "#");
	json_array_foreach (rc == 0 ? w.tasks : NULL, i, task) {
		int is_final = !cli->json && group_is_last(task);

		if (is_final)
			(void)json_object_del(task, "after_group");
		if (!key && !cli->json) {
			(void)json_object_del(task, "key");
			(void)json_object_del(json_object_get(task, "labels"), DTSS_LABEL_GROUP);
		}
		print_task(cli, task, i + 1);
		if (is_final)
			puts("  after: all other tasks");
	}
	workflow_fini(&w);
	return rc;
}

static int show_jobs(struct cli *cli, char *text, size_t len, const char *key)
{
	struct jobs jobs = { 0 };
	int rc = jobs_read(cli, &jobs, text, len);

	if (rc == 0)
		rc = uploads_resolve(cli, cli->task, NULL, UPLOADS_CHECK);
	if (rc == 0 && key)
		rc = jobs_give_keys(&jobs, key);
	if (rc == 0 && !jobs.lines)
		rc = check_graph(json_incref(jobs.tasks));
	for (size_t i = 0; rc == 0 && i < jobs.count; i++) {
		json_t *task = jobs_task(&jobs, i);

		if (!task)
			abort();
		if (jobs.lines && json_object_get(task, "after"))
			rc = check_graph(json_pack("[o]", files_checkable(task)));
		if (rc == 0)
			print_task(cli, task, i + 1);
		json_decref(task);
	}
	jobs_fini(&jobs);
	free(text);
	return rc;
}

static int show_file(struct cli *cli)
{
	json_t *key = json_incref(json_object_get(cli->task, "key"));
	char *text = NULL;
	size_t len = 0;
	int rc = jobs_text(cli, &text, &len), is_workflow = rc == 0 && cli->file && workflow_is(text);

	(void)json_object_del(cli->task, "key");
	if (rc == 0 && !is_workflow)
		rc = submit_check_set(cli);
	if (rc == 0 && (is_workflow || cli->lines))
		rc = caller_place(cli);
	if (rc == 0)
		rc = (is_workflow ? show_workflow : show_jobs)(cli, text, len, json_string_value(key));
	else
		free(text);
	json_decref(key);
	return rc;
}

static int show_command(struct cli *cli)
{
	int has_key = json_object_get(cli->task, "key") != NULL;
	struct problem p;
	char *body = NULL;

	if (caller_place(cli) != 0 || task_complete(cli, &body) != 0)
		return -1;
	free(body);
	if (!has_key)
		(void)json_object_del(cli->task, "key");
	if (jobs_check(cli->task, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	if (check_graph(json_pack("[o]", files_checkable(cli->task))) != 0)
		return -1;
	print_task(cli, cli->task, 1);
	return 0;
}

int submit_has_command(const struct cli *cli)
{
	return cli->operand_count > 0 || (json_task_has_image(cli->task) && !cli->file && !cli->lines);
}

int submit_check_set(const struct cli *cli)
{
	if (cli->file && json_object_get(cli->task, "env")) {
		say("--env does not apply to a file of JSON tasks; give each task the member \"env\"");
		return -1;
	}
	if (json_object_size(cli->set) == 0)
		return 0;
	say("--set only applies to a workflow file; use --env to set an environment variable");
	return -1;
}

int submit_dry_run(struct cli *cli)
{
	int rc;

	if (cli->wait || cli->on)
		return options_refuse("dtss submit", "--dry-run cannot be combined with %s, which needs a scheduler",
				      cli->wait ? "--wait" : "--on-each");
	rc = submit_has_command(cli) ? show_command(cli) : show_file(cli);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
