/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/refusal.h"
#include "dtss/view/view.h"
#include "dtss/workflow/timing.h"
#include "dtss/workflow/typography.h"

/* The structure of a workflow file, and the messages about it. */

/* ---- messages ---- */

/* A character that only looks like a space or a quote is the likely cause of any error on its line. */
static int report(const struct workflow *w, size_t line, const char *message)
{
	const char *start = typography_line(w->text, line);
	const char *found = typography_in_text(start, strcspn(start, "\r\n"));

	if (found && strstr(message, strchr(found, '('))) /* The message already has the code point. */
		found = NULL;
	say("%s:%zu: %s%s%s", w->path, line, message, found ? "; note that this line contains a " : "",
	    found ? found : "");
	return -1;
}

int workflow_wrong(const struct workflow *w, const struct node *at, const char *fmt, ...)
{
	char message[SENTENCE_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(message, sizeof message, fmt, ap);
	va_end(ap);
	return report(w, at->line, message);
}

int workflow_too_big(const struct workflow *w, const struct node *at)
{
	return workflow_wrong(w, at,
			      "the tasks take more than %d MiB with the defaults and parameters copied into each; "
			      "use \"array:\", move shared values into a file, or split the workflow",
			      HTTP_BODY_MAX >> 20);
}

void workflow_refuse(struct workflow *w, const struct node *at, uint32_t code, const char *fmt, ...)
{
	char message[SENTENCE_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(message, sizeof message, fmt, ap);
	va_end(ap);
	if (!json_object_get(w->suspected, message))
		json_object_set_new_nocheck(w->suspected, message, json_pack("[I,i]", (json_int_t)at->line, (int)code));
}

void workflow_assign_refusals(struct workflow *w, const json_t *task)
{
	const char *message;
	json_t *noted;

	json_object_foreach (w->suspected, message, noted) {
		const uint32_t code = (uint32_t)json_integer_value(json_array_get(noted, 1));
		const int is_allowed = code != REFUSE_ALWAYS && json_lists(task, "allow", dtss_reason_code(code));

		if (!is_allowed && !json_object_get(w->refusals, message))
			json_object_set_nocheck(w->refusals, message, noted);
	}
	json_object_clear(w->suspected);
}

/* Returns -1 if the file is refused. */
static int print_refusals(const struct workflow *w)
{
	const char *message;
	json_t *noted;
	int count = 0;

	refusal_name_workflow(w->name, task_text(json_array_get(w->tasks, 0), "name"));
	json_object_foreach (w->refusals, message, noted) {
		const uint32_t code = (uint32_t)json_integer_value(json_array_get(noted, 1));
		char hint[96] = "";

		/* Some commands that read workflows lack the option --allow. */
		if (code != REFUSE_ALWAYS)
			snprintf(hint, sizeof hint, " (if this is intended, add \"allow: [%s]\")",
				 dtss_reason_code(code));
		if (refuse_request(NULL, REFUSE_ALWAYS, "%s:%lld: %s%s", w->path,
				   (long long)json_integer_value(json_array_get(noted, 0)), message, hint) == 0)
			return 0; /* The request is a repetition. */
		if (++count == JOBS_TOLD_MAX)
			break;
	}
	return count > 0 ? -1 : 0;
}

/* ---- workflows and plain JSON tasks ---- */

/* Searches the first JSON object without parsing it, so that a workflow with a syntax error is reported as a workflow. */
static int has_tasks_key(const char *text)
{
	size_t depth = 0;

	for (const char *at = text; *at; at++) {
		const char *key = *at == '"' ? "\"tasks\"" : "tasks";

		if (depth == 1 && strncasecmp(at, key, strlen(key)) == 0 &&
		    at[strlen(key) + strspn(at + strlen(key), " \t\r\n")] == ':')
			return 1;
		if (*at == '"') {
			for (at++; *at && *at != '"'; at++)
				at += at[0] == '\\' && at[1];
			if (!*at)
				break;
		} else if (*at == '{' || *at == '[') {
			depth++;
		} else if ((*at == '}' || *at == ']') && --depth == 0) {
			break;
		}
	}
	return 0;
}

int workflow_is(const char *text)
{
	text = tree_skip_comments(text);
	if (text[0] != '{')
		return text[0] != '[' && text[0] != '\0';
	return has_tasks_key(text) ||
	       strncmp(tree_skip_comments(text + 1), "\xE2\x80", 2) == 0; /* typographic quotes */
}

/* ---- the file ---- */

#define EXAMPLE "for example tasks: {build: make, test: {run: make test, after: build}}"

/* Returns the definition of the final task of this key, or NULL. An empty one is probably an indentation mistake. */
static const struct node *final_task(const struct workflow *w, const struct workflow_key *key)
{
	const struct node *task = key->type == KEY_FINAL_TASK ? tree_get(w->tree.top, key->name) : NULL;

	return task && (node_is_empty(task) || !node_is_absent(task)) ? task : NULL;
}

static size_t final_count(const struct workflow *w)
{
	size_t count = 0;

	for (const struct workflow_key *key = workflow_keys(); key->name; key++)
		count += final_task(w, key) != NULL;
	return count;
}

/* The outline is checked first: without "tasks:", the name of a task would be reported as an unknown key. */
static int check_shape(const struct workflow *w)
{
	const struct node *top = w->tree.top ? w->tree.top : &(struct node){ .line = 1 };
	const struct node *tasks = top->kind == NODE_LIST ? top : tree_get(top, "tasks");

	if (top->kind == NODE_TEXT)
		return workflow_wrong(w, top,
				      "expected \"tasks:\" followed by named tasks, such as \"build: make\"; "
				      "for a file with one shell command per line, use --lines");
	for (size_t i = 0; !tasks && i < top->count; i += 2) {
		char hint[SENTENCE_MAX];

		if (strcmp(workflow_key_hint(top->items[i]->text, KEY_IN_FILE, hint, sizeof hint), "tasks") == 0)
			return workflow_wrong(w, top->items[i], "unknown key \"%s\"%s; " EXAMPLE, top->items[i]->text,
					      hint);
	}
	if (!tasks)
		return workflow_wrong(w, top, "missing \"tasks:\" with the tasks indented below it; " EXAMPLE);
	if (tasks->kind != NODE_MAP || tasks->count == 0)
		return workflow_wrong(
			w, tasks, "tasks: expected a mapping of task names to commands%s; " EXAMPLE,
			tasks->kind == NODE_LIST ?
				", not a list (write \"build:\" instead of \"- build:\" or \"- name: build\")" :
				", indented below \"tasks:\"");
	if (tasks->count / 2 + final_count(w) > DTSS_SUBMIT_MANY_MAX)
		return workflow_wrong(w, tasks,
				      "a workflow can have at most %d tasks; use \"array:\" to run one task many times",
				      DTSS_SUBMIT_MANY_MAX);
	return 0;
}

static int read_task(struct workflow *w, const struct node *name, const struct node *definition, const json_t *defaults)
{
	const struct workflow_key *key = workflow_key_find(name->text);
	json_t *checked;

	if (key && key->type == KEY_FINAL_TASK) /* As an ordinary task, it would run while the others still work. */
		return workflow_wrong(w, definition,
				      "\"%s\" must be at the same level as \"tasks\"; remove its indentation",
				      name->text);
	checked = parameters_text(w, name, TEXT_KEY);
	if (!checked)
		return -1;
	json_decref(checked);
	return workflow_add_task(w, name->text, definition, defaults, 0);
}

static int read_tasks(struct workflow *w, const json_t *base)
{
	const struct node *tasks = tree_get(w->tree.top, "tasks");
	json_t *own = task_settings_read(w, w->tree.top, KEY_IN_FILE), *defaults = task_settings_merge(base, own);
	int rc = own ? 0 : -1;

	w->defaults = defaults;
	workflow_assign_refusals(w, defaults);
	w->has_last = (int)final_count(w);
	w->said = calloc(tasks->count / 2 + (size_t)w->has_last, sizeof *w->said);
	if (!w->said)
		tree_out_of_memory();
	for (size_t i = 0; rc == 0 && i < tasks->count; i += 2)
		rc = read_task(w, tasks->items[i], tasks->items[i + 1], defaults);
	for (const struct workflow_key *key = workflow_keys(); rc == 0 && key->name; key++)
		if (final_task(w, key))
			rc = workflow_add_task(w, key->name, final_task(w, key), defaults, 1);
	if (rc == 0)
		task_settings_narrow(w, defaults);
	if (rc == 0)
		rc = task_settings_check_used(w, own);
	json_decref(own);
	return rc;
}

/* The default for "/srv/jobs/etl.yaml" is "etl". */
static int read_name(struct workflow *w)
{
	const struct node *name = tree_get(w->tree.top, "name");
	const char *slash = strrchr(w->path, '/'), *base = slash ? slash + 1 : w->path;
	size_t len = strcspn(base, ".");
	json_t *text = NULL;

	if (name && !node_is_absent(name)) {
		if (name->kind != NODE_TEXT)
			return workflow_wrong(w, name, "name: expected a string, not a list or a mapping");
		text = parameters_text(w, name, TEXT_VALUE);
		if (!text)
			return -1;
	}
	w->name = json_string_length(text) > 0 ? strdup(json_string_value(text)) :
		  len > 0                      ? strndup(base, len) :
						 strdup("workflow");
	json_decref(text);
	return 0;
}

/* A description is prose, so it can mention a parameter without using it. */
static int read_description(struct workflow *w)
{
	const struct node *n = tree_get(w->tree.top, "description");
	size_t len = n ? strlen(n->text) : 0;

	if (!n || node_is_absent(n))
		return 0;
	while (len > 0 && n->text[len - 1] == '\n')
		len--;
	if (n->kind != NODE_TEXT || len > DTSS_DESCRIPTION_LEN_MAX)
		return workflow_wrong(w, n, "description: expected a string of at most %d bytes",
				      DTSS_DESCRIPTION_LEN_MAX);
	w->description = len > 0 ? json_stringn(n->text, len) : NULL;
	return 0;
}

static json_malloc_t json_allocate;

/* A failed allocation would otherwise drop a member of a task unnoticed. */
static void *allocate_or_exit(size_t size)
{
	void *block = json_allocate(size);

	if (!block)
		tree_out_of_memory();
	return block;
}

static int read_file(struct cli *cli, const char *path, char *text, size_t len, struct workflow *w)
{
	const int runs_once = cli->command && cli->command->flags & COMMAND_RUNS_WORKFLOW;

	*w = (struct workflow){ .path = path,
				.text = text,
				.is_deployed = cli->command && cli->command->flags & COMMAND_DEPLOYS,
				.tasks = json_array(),
				.ordered = json_array(),
				.parameters = json_object(),
				.exported = json_object(),
				.fixed = json_object(),
				.saved = json_object_get(cli->set, "saved"),
				.caller = cli->task,
				.env = json_object_get(cli->task, "env"),
				.given = json_object_get(cli->set, "set"),
				.suspected = json_object(),
				.refusals = json_object() };
	if (tree_parse(&w->tree, text, len) != 0)
		return report(w, w->tree.line, w->tree.problem);
	if (check_shape(w) != 0 ||
	    parameters_read(w, tree_get(w->tree.top, "set"), json_object_get(cli->set, "set")) != 0 ||
	    read_name(w) != 0 || read_description(w) != 0 || timing_read(w) != 0 || read_tasks(w, cli->task) != 0 ||
	    workflow_share_tasks(w, cli) != 0 || workflow_after(w) != 0)
		return -1;
	if (runs_once && trigger_supply(w, !cli->no_env) != 0)
		return -1;
	workflow_detach_tasks(w, runs_once);
	if (!runs_once)
		parameters_check_size(w);
	workflow_assign_refusals(w, w->defaults);
	return print_refusals(w);
}

int workflow_read(struct cli *cli, const char *path, char *text, size_t len, struct workflow *w)
{
	json_free_t release;
	int rc;

	json_get_alloc_funcs(&json_allocate, &release);
	json_set_alloc_funcs(allocate_or_exit, release);
	rc = read_file(cli, path, text, len, w);
	json_set_alloc_funcs(json_allocate, release);
	return rc;
}

void workflow_fini(struct workflow *w)
{
	json_decref(w->tasks);
	json_decref(w->description);
	json_decref(w->renamed_from);
	json_decref(w->schedule);
	json_decref(w->ordered);
	json_decref(w->parameters);
	json_decref(w->exported);
	json_decref(w->fixed);
	json_decref(w->defaults);
	json_decref(w->suspected);
	json_decref(w->refusals);
	tree_fini(&w->tree);
	free((void *)w->said);
	free((char *)w->name);
	free(w->text);
	*w = (struct workflow){ 0 };
}
