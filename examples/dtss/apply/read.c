/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "common/text_file.h"
#include "dtss/schedule/schedules.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/view/view.h"
#include "dtss/workflow/reader.h"
#include "dtss/workflow/workflow.h"

/* Turns one file into a definition that does not depend on the checkout or on this machine. */

static int is_relative(const char *command)
{
	return command && (strncmp(command, "./", 2) == 0 || strncmp(command, "../", 3) == 0);
}

/* A temporary directory is empty, so a command that starts with a relative path is certain to fail there. */
static int needs_directory(const json_t *task)
{
	const json_t *argv = json_object_get(task, "argv");

	return is_relative(json_string_value(json_array_get(argv, script_position(argv)))) ||
	       is_relative(task_text(task, "run_if")) || is_relative(task_text(task, "run_unless"));
}

static int check_directories(const struct workflow *w, const json_t *fresh)
{
	const json_t *task;
	size_t i;

	json_array_foreach (w->tasks, i, task) {
		const char *cwd = task_text(task, "cwd"), *name = task_text(task, "name");

		if (cwd[0] && cwd[0] != '/')
			return workflow_wrong(w, w->said[i],
					      "%s: cwd must be an absolute path on the worker, not \"%.64s\"", name,
					      cwd);
		if (!cwd[0] && !json_task_has_image(task) && !json_is_true(json_object_get(fresh, name)) &&
		    needs_directory(task))
			return workflow_wrong(
				w, w->said[i],
				"%s: the command has a relative path, but would run in an empty temporary directory; "
				"set \"cwd:\" to the directory that has your programs on the worker, or send them with \"uploads:\"",
				name);
	}
	return 0;
}

static int define(struct deployment *d, const struct cli *cli, const struct workflow *w)
{
	json_t *definition, *fresh;
	int rc;

	if (!w->schedule)
		return workflow_wrong(w, w->tree.top,
				      "missing \"schedule:\"; add one, such as schedule: {cron: \"30 2 * * *\"}, "
				      "or {on_signal: NAME} for a workflow that runs on demand");
	if (json_object_get(d->paths, w->name)) {
		say("%s: %s also defines the schedule %s; give one of them another \"name:\"", w->path,
		    task_text(d->paths, w->name), w->name);
		return -1;
	}
	definition = json_pack("{s:s}", "project", d->project);
	if (json_object_set_new_nocheck(d->wanted, w->name, definition) != 0 ||
	    json_object_set_new_nocheck(d->paths, w->name, json_string_nocheck(w->path)) != 0)
		return out_of_memory();
	fresh = workflow_fresh_tasks(w->tasks);
	rc = check_directories(w, fresh);
	json_decref(fresh);
	if (rc != 0 || schedule_define(cli, w, definition) != 0)
		return -1;
	if (schedule_lacks_watcher(definition))
		return workflow_wrong(w, tree_get(w->tree.top, "schedule"),
				      "on_file and @reboot need a worker to watch; name it with a top-level \"on:\"");
	if (schedule_bind(definition) != 0)
		return workflow_wrong(w, tree_get(w->tree.top, "schedule"), "the schedule's trigger cannot be used");
	return 0;
}

/* Returns the part of cli->set that the file declares. */
static json_t *own_parameters(struct deployment *d, const struct node *top)
{
	const struct node *declared = top ? tree_get(top, "set") : NULL;
	json_t *set = json_object(), *own = json_object(), *value;
	const char *name;

	json_object_foreach (declared ? json_object_get(d->cli->set, "set") : NULL, name, value) {
		if (!tree_get(declared, name))
			continue;
		if (json_object_set(own, name, value) != 0 || json_object_set(set, "set", own) != 0)
			tree_out_of_memory();
		(void)json_object_del(d->unused, name);
	}
	json_decref(own);
	return set;
}

static int skip(struct deployment *d, const char *path, const struct node *name)
{
	const char *slash = strrchr(path, '/'), *base = slash ? slash + 1 : path;
	char stem[DTSS_NAME_LEN_MAX + 1];

	snprintf(stem, sizeof stem, "%.*s", (int)strcspn(base, "."), base);
	if (json_object_set_new_nocheck(d->skipped, stem, json_string_nocheck(path)) != 0 ||
	    (name && name->kind == NODE_TEXT &&
	     json_object_set_new_nocheck(d->skipped, name->text, json_string_nocheck(path)) != 0))
		return out_of_memory();
	return 0;
}

static int has_line_with_prefix(const char *text, const char *prefix)
{
	for (const char *at = text; (at = strstr(at, prefix)); at++)
		if (at == text || at[-1] == '\n' || at[-1] == '\r')
			return 1;
	return 0;
}

/* A syntax error must not turn a workflow into data. */
static int resembles_workflow(const char *path)
{
	char head[65536];
	const char *start;

	if (file_head(path, head, sizeof head) <= 0)
		return 0;
	start = head + byte_order_mark_len(head, strlen(head));
	return has_line_with_prefix(start, "tasks:") && has_line_with_prefix(start, "schedule:");
}

int apply_read(struct deployment *d, const char *path, enum apply_mode mode)
{
	struct cli cli = *d->cli;
	struct problem p = { 0 };
	struct workflow w = { 0 };
	struct tree tree = { 0 };
	const struct node *top;
	char *text;
	size_t len;
	int rc = 0;

	if (mode == APPLY_REST && apply_is_uploaded(d, path) && !resembles_workflow(path))
		return skip(d, path, NULL);
	if (text_file_read(path, TREE_BYTES_MAX, &text, &len, &p) != 0) {
		if (mode == APPLY_SCHEDULED)
			return 0;
		say("%s", p.sentence);
		return -1;
	}
	/* An empty or malformed file may be a damaged workflow, so the reader gets to reject it. */
	top = tree_parse(&tree, text, len) == 0 ? tree.top : NULL;
	cli.set = own_parameters(d, top);
	if (mode == APPLY_SCHEDULED && !(top && tree_get(top, "tasks") && tree_get(top, "schedule"))) {
		free(text);
	} else if (mode == APPLY_OPERAND || !top || top->count == 0 || tree_get(top, "tasks") ||
		   tree_get(top, "schedule")) {
		rc = workflow_read(&cli, path, text, len, &w) == 0 && define(d, &cli, &w) == 0 ? 1 : -1;
	} else {
		say("%s: skipped, because it has neither \"tasks:\" nor \"schedule:\"", path);
		rc = skip(d, path, tree_get(top, "name"));
		free(text);
	}
	workflow_fini(&w);
	json_decref(cli.set);
	tree_fini(&tree);
	return rc;
}
