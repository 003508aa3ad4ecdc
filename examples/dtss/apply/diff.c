/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "common/names.h"
#include "dtss/output/span.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/view/view.h"
#include "dtss/workflow/workflow.h"

/* The differences between two definitions. They end up in CI logs, so a value is printed only if it cannot be confidential. */
#define PREFIX_SIZE (DTSS_NAME_LEN_MAX + 16)

typedef void difference_fn(const char *prefix, const char *name, json_t *before, json_t *after);

static void compare(const char *prefix, json_t *before, json_t *after, difference_fn *print)
{
	const char *name;
	json_t *value;

	json_object_foreach (after, name, value)
		if (!json_equal(json_object_get(before, name), value))
			print(prefix, name, json_object_get(before, name), value);
	json_object_foreach (before, name, value)
		if (!json_object_get(after, name))
			print(prefix, name, value, NULL);
}

static void print_name(const char *prefix, const char *name, json_t *before, json_t *after)
{
	const char *change = "changed";

	if (!before)
		change = "added";
	else if (!after)
		change = "removed";
	output_printf(stdout, "  %s%s: %s\n", prefix, name, change);
}

static void print_values(const char *prefix, const char *name, json_t *before, json_t *after)
{
	char *from = json_dumps(before, JSON_ENCODE_ANY), *to = json_dumps(after, JSON_ENCODE_ANY);

	output_printf(stdout, "  %s%s: %s -> %s\n", prefix, name, from ? from : "none", to ? to : "none");
	free(from);
	free(to);
}

static json_t *command_text(json_t *argv)
{
	json_t *task = json_pack("{s:O*}", "argv", argv);
	char text[COMMAND_TEXT_MAX];

	task_command(task, text, sizeof text);
	json_decref(task);
	return argv ? json_string(text) : NULL;
}

static json_t *duration_value(const json_t *ms)
{
	char text[32];

	span_text(json_integer_value(ms) * 1000000, text, sizeof text);
	return ms ? json_string(text) : NULL;
}

/* Releases both texts. They can be equal, because long commands are cut and durations are rounded. */
static void print_texts(const char *prefix, const char *name, json_t *from, json_t *to)
{
	(json_equal(from, to) ? print_name : print_values)(prefix, name, from, to);
	json_decref(from);
	json_decref(to);
}

static int is_public(const char *name, const json_t *value)
{
	static const char *const names[] = { "after",     "after_when", "after_run", "array", "artifacts",
					     "cwd",       "here",       "image",     "owner", "queue",
					     "resources", "tags",       "user" };

	return names_include(names, LENGTH(names), name) || json_is_number(value) || json_is_boolean(value);
}

static int has_public_members(const char *name)
{
	return is_public(name, NULL) || strcmp(name, "retry") == 0;
}

static void print_plain_member(const char *prefix, const char *name, json_t *before, json_t *after)
{
	const char *label = strcmp(name, "here") == 0 ? "directory" : name;

	if (strncmp(name, "here_", strlen("here_")) == 0)
		return; /* Fingerprints mean nothing to a reader. */
	if (is_public(name, after ? after : before))
		print_values(prefix, label, before, after);
	else
		print_name(prefix, label, before, after);
}

static void print_task_member(const char *prefix, const char *name, json_t *before, json_t *after)
{
	const json_t *value = after ? after : before;
	char inner[2 * PREFIX_SIZE];

	snprintf(inner, sizeof inner, "%s%s.", prefix, name);
	if (strcmp(name, "argv") == 0)
		print_texts(prefix, "command", command_text(before), command_text(after));
	else if (strcmp(name, "run_if") == 0 || strcmp(name, "run_unless") == 0)
		print_values(prefix, name + strlen("run_"), before, after);
	else if (strcmp(name, "give_up_ms") == 0)
		print_texts(prefix, "give_up", duration_value(before), duration_value(after));
	else if (strcmp(name, "check_every_ms") == 0)
		print_texts(prefix, "every", duration_value(before), duration_value(after));
	else if (json_is_object(value))
		compare(inner, before, after, has_public_members(name) ? print_values : print_name);
	else
		print_plain_member(prefix, name, before, after);
}

static void print_task(const char *prefix, const char *name, json_t *before, json_t *after)
{
	char inner[PREFIX_SIZE];

	snprintf(inner, sizeof inner, "%s%s: ", prefix, name);
	if (before && after)
		compare(inner, before, after, print_task_member);
	else
		print_name(prefix, name, before, after);
}

static json_t *by_name(const json_t *list)
{
	json_t *object = json_object(), *item;
	size_t i;

	json_array_foreach (list, i, item)
		(void)json_object_set(object, task_text(item, "name"), item);
	return object;
}

static void print_member(const char *prefix, const char *name, json_t *before, json_t *after)
{
	json_t *from = by_name(before), *to = by_name(after);

	if (strcmp(name, "tasks") == 0)
		compare("task ", from, to, print_task);
	else if (strcmp(name, "parameters") == 0)
		compare("parameter ", from, to, print_name);
	else if (strcmp(name, "source") == 0 || strcmp(name, "task") == 0)
		print_name(prefix, name, before, after);
	else
		print_values(prefix, name, before, after);
	json_decref(from);
	json_decref(to);
}

void apply_print_differences(json_t *before, json_t *after)
{
	compare("", before, after, print_member);
}

void apply_print_directories(const json_t *definition)
{
	json_t *shown = json_object(), *fresh = workflow_fresh_tasks(json_object_get(definition, "tasks")), *task;
	size_t i;

	json_array_foreach (json_object_get(definition, "tasks"), i, task) {
		const char *path = task_text(task, "cwd");

		if (json_task_has_image(task))
			path = "containers";
		else if (json_object_get(fresh, task_text(task, "name")))
			path = "fresh directories with their files";
		else if (!path[0])
			path = "empty temporary directories; set \"cwd:\" to choose one";
		if (json_task_is_command(task) && !json_object_get(shown, path)) {
			output_printf(stdout, "  tasks run in %s\n", path);
			(void)json_object_set_new(shown, path, json_true());
		}
	}
	json_decref(shown);
	json_decref(fresh);
}
