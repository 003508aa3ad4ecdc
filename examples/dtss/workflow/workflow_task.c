/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/group_outcome.h"
#include "common/json/json_container.h"
#include "dtss/files/files.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/spec/shared.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"
#include "dtss/workflow/timing.h"

/* Combines the keys of a mapping into settings, and the settings of the file and of a task into a task. */

/* ---- the keys of one mapping ---- */

static int refuse_key(const struct workflow *w, const struct node *name, const struct node *value, unsigned scope)
{
	const struct workflow_key *key = workflow_key_find(name->text);
	char hint[SENTENCE_MAX];

	if (key && (key->scope == 0 || key->type == KEY_NAME))
		return workflow_wrong(w, name, "%s cannot be set %s; the workflow assigns it", name->text,
				      scope == KEY_IN_TASK ? "on a task" : "in the file");
	if (key && scope == KEY_IN_FILE)
		return workflow_wrong(w, name,
				      "%s cannot be set for the whole workflow; move it into a task under \"tasks:\"",
				      name->text);
	if (key)
		return workflow_wrong(w, name, "%s cannot be set on a task; move it to the top level", name->text);
	(void)workflow_key_hint(name->text, scope, hint, sizeof hint);
	for (size_t i = 0; hint[0] != ';' && timing_option(i); i++)
		if (workflow_key_equal(name->text, timing_option(i)->option.name))
			snprintf(hint, sizeof hint, "; move it under the top-level \"schedule:\"");
	if (node_is_empty(value) && !hint[0]) /* In {run: cp a, b c}, YAML ends the command at the comma. */
		snprintf(hint, sizeof hint, "; inside {}, put a string that contains a comma in quotes");
	return workflow_wrong(w, name, "unknown key \"%s\"%s", name->text, hint);
}

/* Lists of these members are merged. */
static int is_set(const char *member)
{
	return strcmp(member, "tags") == 0 || strcmp(member, "secrets") == 0 || strcmp(member, "volumes") == 0 ||
	       strcmp(member, "prefer_tags") == 0 || strcmp(member, "avoid_tags") == 0 ||
	       strcmp(member, "uploads") == 0 || strcmp(member, "artifacts") == 0 || strcmp(member, "allow") == 0;
}

/* A secret or a volume may be named only once. Tags keep their duplicates, which are part of what an idempotency key stands for. */
static void merge_set(const char *member, json_t *earlier, json_t *items)
{
	json_t *item;
	size_t i;

	json_array_foreach (items, i, item) {
		size_t at = strcmp(member, "tags") == 0 ? SIZE_MAX : 0;

		while (at < json_array_size(earlier) && !json_equal(json_array_get(earlier, at), item))
			at++;
		if (at >= json_array_size(earlier))
			json_array_append(earlier, item);
	}
}

static const char *combine_pairs(json_t *earlier, json_t *pairs)
{
	const char *name, *conflict = NULL;
	json_t *value;

	json_object_foreach (pairs, name, value) {
		if (!json_object_get(earlier, name))
			json_object_set(earlier, name, value);
		else if (!json_equal(json_object_get(earlier, name), value))
			conflict = name;
	}
	return conflict;
}

/*
 * Adds the members of one key to those of the earlier keys. Several keys can set one member, as timeout and timeout_ms do.
 * Returns the name of a member that would get two values, or NULL.
 */
static const char *combine(json_t *settings, json_t *members)
{
	int is_second = json_object_get(settings, "argv") || json_object_get(settings, SETTING_SCRIPT);
	const char *name, *conflict = NULL;
	json_t *value;

	json_object_foreach (members, name, value) {
		json_t *earlier = json_object_get(settings, name);

		if (is_second && (strcmp(name, "argv") == 0 || strcmp(name, SETTING_SCRIPT) == 0))
			conflict = "the command";
		else if (!earlier)
			json_object_set(settings, name, value);
		else if (json_is_object(earlier) && json_is_object(value))
			conflict = combine_pairs(earlier, value);
		else if (is_set(name))
			merge_set(name, earlier, value);
		else if (!json_equal(earlier, value))
			conflict = name;
	}
	return conflict;
}

static int read_former_name(struct workflow *w, const struct node *value)
{
	if (!value->text[0] || w->renamed_from)
		return workflow_wrong(w, value, "renamed_from: expected one former name of the workflow");
	w->renamed_from = parameters_text(w, value, TEXT_VALUE);
	if (w->renamed_from && strcmp(json_string_value(w->renamed_from), w->name) == 0)
		return workflow_wrong(w, value,
				      "renamed_from: the workflow is still named %s; rename the file, or set \"name:\"",
				      w->name);
	return w->renamed_from ? 0 : -1;
}

static int read_key(struct workflow *w, const struct node *map, size_t i, unsigned scope, json_t *settings)
{
	const struct node *name = map->items[i], *value = map->items[i + 1];
	const struct workflow_key *key = workflow_key_find(name->text);
	const char *conflict;
	json_t *members;
	int rc;

	if (!key || !(key->scope & scope))
		return refuse_key(w, name, value, scope);
	if (strcmp(key->name, "cwd") == 0 && value->kind == NODE_TEXT && value->text[0] == '~')
		return workflow_wrong(w, value, "cwd: ~ is not expanded; write the absolute path");
	if (flow_check_value(w, key, value) != 0)
		return -1;
	if (node_is_absent(value))
		return 0;
	if (key->type == KEY_FORMER && scope == KEY_IN_FILE)
		return read_former_name(w, value);
	members = json_object();
	rc = workflow_value(w, key, value, members);
	if (rc == 0 && json_object_get(json_object_get(members, "labels"), DTSS_LABEL_GROUP))
		rc = workflow_wrong(w, value, "the label " DTSS_LABEL_GROUP " cannot be set; the workflow assigns it");
	conflict = rc == 0 ? combine(settings, members) : NULL;
	if (conflict && i < map->own && key->type == KEY_COMMAND && tree_get(map, "until"))
		rc = workflow_wrong(w, name,
				    "until takes the place of run; move \"run:\" into a task that depends on this one");
	else if (conflict && i < map->own) /* A key from "<<" gives way. */
		rc = workflow_wrong(
			w, name, "%s conflicts with an earlier key that sets the same value (%s); remove one of them",
			name->text, conflict);
	json_decref(members);
	return rc;
}

json_t *task_settings_read(struct workflow *w, const struct node *map, unsigned scope)
{
	json_t *settings = json_object();

	for (size_t i = 0; i < map->count; i += 2) {
		if (scope == KEY_IN_FILE && workflow_key_is_extension(map->items[i]->text))
			continue;
		if (read_key(w, map, i, scope, settings) != 0) {
			json_decref(settings);
			return NULL;
		}
	}
	return settings;
}

/* ---- defaults ---- */

/* Mappings and the lists of is_set() are merged, and anything else is replaced. The result shares no list or mapping with the defaults. */
json_t *task_settings_merge(const json_t *defaults, const json_t *own)
{
	json_t *merged = json_object(), *value;
	const char *name;

	json_object_foreach ((json_t *)defaults, name, value)
		json_object_set_new(merged, name,
				    json_is_object(value) || json_is_array(value) ? json_copy(value) :
										    json_incref(value));
	json_object_foreach ((json_t *)own, name, value) {
		json_t *inherited = json_object_get(merged, name);

		if (json_is_object(inherited) && json_is_object(value))
			json_object_update(inherited, value);
		else if (inherited && is_set(name))
			merge_set(name, inherited, value);
		else
			json_object_set(merged, name, value);
	}
	return merged;
}

/* ---- a task ---- */

/* Of two commands, the first counts: the other one comes from a merge key. */
static const struct node *command_node(const struct node *definition)
{
	for (size_t i = 0; definition->kind == NODE_MAP && i < definition->count; i += 2) {
		const struct workflow_key *key = workflow_key_find(definition->items[i]->text);

		if (key->type == KEY_COMMAND && !node_is_absent(definition->items[i + 1]))
			return definition->items[i + 1];
	}
	return definition;
}

static json_t *own_settings(struct workflow *w, const struct node *definition)
{
	json_t *own;

	if (node_is_absent(definition)) {
		(void)workflow_wrong(
			w, definition,
			"the task has no command; write one after its name, or \"run:\" indented below it");
		return NULL;
	}
	if (definition->kind == NODE_MAP)
		return task_settings_read(w, definition, KEY_IN_TASK);
	own = json_object();
	if (workflow_value(w, workflow_key_find("run"), definition, own) == 0)
		return own;
	json_decref(own);
	return NULL;
}

static int has_command(const json_t *own)
{
	return json_object_get(own, SETTING_SCRIPT) || json_object_get(own, "argv") || json_task_has_image(own);
}

static int check_command(const struct workflow *w, const struct node *definition, const json_t *own)
{
	const char *script = json_string_value(json_object_get(own, SETTING_SCRIPT));

	/* An inherited image does not count, because its command would silently run in place of a forgotten "run:". */
	if (!has_command(own) && !json_object_get(own, "after_run"))
		return workflow_wrong(w, definition, "the task has no command; add \"run:\"");
	if (task_condition(own) && !script_has_shebang(task_condition(own)))
		return 0; /* The condition uses the shell. */
	if (json_object_get(own, SETTING_SHELL) && !script && !json_object_get(own, "argv"))
		return workflow_wrong(
			w, tree_get(definition, "shell"),
			"shell has no effect, because the task has no \"run:\"; add one, or remove shell");
	if (json_object_get(own, SETTING_SHELL) && (!script || script_has_shebang(script)))
		return workflow_wrong(
			w, tree_get(definition, "shell"), "shell has no effect, because %s; remove one of the two",
			script ? "the script starts with #!" : "a command that is a list runs without a shell");
	return 0;
}

static const char *const container_options[] = { "entrypoint", "pull", "network", "volumes" };

/* A container does not get the submitter's directory or environment. A host task does not inherit the container options. */
static void choose_container_or_host(const struct workflow *w, const json_t *own, json_t *task)
{
	const char *name;
	json_t *value;

	if (json_task_has_image(task) && has_command(own)) {
		json_object_foreach (w->caller, name, value)
			if ((strncmp(name, "here", strlen("here")) == 0 || strcmp(name, "cwd") == 0) &&
			    json_object_get(task, name) == value)
				(void)json_object_del(task, name);
		return;
	}
	(void)json_object_del(task, "image");
	for (size_t i = 0; i < sizeof container_options / sizeof container_options[0]; i++)
		if (!json_object_get(own, container_options[i]))
			(void)json_object_del(task, container_options[i]);
}

static void drop_callers_value(const struct workflow *w, json_t *task, const char *member)
{
	if (json_object_get(task, member) == json_object_get(w->caller, member))
		(void)json_object_del(task, member);
}

/* Only a command inherits files and secrets, and a task with files does not inherit --cwd. */
static void inherit_files(const struct workflow *w, const json_t *own, json_t *task)
{
	if (!has_command(own) && !json_object_get(own, "secrets"))
		(void)json_object_del(task, "secrets");
	if (!has_command(own) && !task_has_files(own)) {
		(void)json_object_del(task, "uploads");
		(void)json_object_del(task, "artifacts");
	}
	if (task_has_files(task))
		drop_callers_value(w, task, "cwd");
}

void workflow_detach_tasks(const struct workflow *w, int keeps_env)
{
	json_t *fresh = workflow_fresh_tasks(w->tasks), *task;
	size_t i;

	json_array_foreach (w->tasks, i, task) {
		if (!json_object_get(fresh, json_string_value(json_object_get(task, "name"))) || task_notifies(task))
			continue;
		drop_callers_value(w, task, "here");
		drop_callers_value(w, task, "here_boot");
		drop_callers_value(w, task, "here_host");
		if (!keeps_env)
			drop_callers_value(w, task, "here_env");
	}
	json_decref(fresh);
}

static int has_key(const struct workflow *w, size_t task, const char *key)
{
	return workflow_place(w, task, key) != w->said[task];
}

int workflow_share_tasks(const struct workflow *w, const struct cli *cli)
{
	json_t *fresh = workflow_fresh_tasks(w->tasks), *task;
	int rc = 0;

	for (size_t i = 0; rc == 0 && (task = json_array_get(w->tasks, i)); i++) {
		const int is_own = has_key(w, i, "shared");

		/* A task that receives artifacts expects them in its directory. */
		if (!is_own && (!json_object_get(task, "argv") || json_object_get(fresh, task_text(task, "name"))))
			(void)json_object_del(task, "shared");
		else
			rc = shared_resolve(cli, task, is_own);
	}
	json_decref(fresh);
	return rc;
}

void task_settings_narrow(const struct workflow *w, const json_t *defaults)
{
	/* A member, and the keys of which a task needs one to use it. */
	static const char *const needs[][3] = { { "max_active", "array", "for_each" },
						{ "max_failed", "array", "for_each" },
						{ "debounce_ms", "debounce", "debounce" },
						{ "debounce_max_ms", "debounce", "debounce" } };

	for (size_t k = 0; k < LENGTH(needs); k++) {
		int is_used = 0;

		for (size_t i = 0; i < json_array_size(w->tasks); i++)
			is_used |= has_key(w, i, needs[k][1]) || has_key(w, i, needs[k][2]);
		for (size_t i = 0; is_used && i < json_array_size(w->tasks); i++) {
			json_t *task = json_array_get(w->tasks, i);

			if (!has_key(w, i, needs[k][1]) && !has_key(w, i, needs[k][2]) &&
			    json_object_get(task, needs[k][0]) == json_object_get(defaults, needs[k][0]))
				(void)json_object_del(task, needs[k][0]);
		}
	}
}

int task_settings_check_used(const struct workflow *w, const json_t *defaults)
{
	for (size_t i = 0; i < json_array_size(w->tasks); i++)
		if (json_task_has_image(json_array_get(w->tasks, i)))
			return 0;
	for (size_t i = 0; i < sizeof container_options / sizeof container_options[0]; i++) {
		const struct node *at = tree_get(w->tree.top, container_options[i]);

		if (json_object_get(defaults, container_options[i]))
			return workflow_wrong(w, at ? at : w->tree.top,
					      "%s applies only to containers, but no task has an image; add \"image:\"",
					      container_options[i]);
	}
	return 0;
}

/* A final task must run even if the workflow is cancelled before it starts, so it inherits nothing that could prevent that. */
static int make_final(struct workflow *w, const struct node *definition, const json_t *own, json_t *task)
{
	static const char *const obstacles[] = { "start_deadline_ms", "hold", "awaits", "max_active", "max_failed" };
	const json_t *dependency;
	int conditional = json_integer_value(json_object_get(own, "start_deadline_ms")) > 0;
	size_t i;

	if (json_object_get(own, "after_group"))
		return workflow_wrong(w, definition,
				      "after_group cannot be set on this task, which waits for its own group");
	for (i = 0; i < sizeof obstacles / sizeof obstacles[0]; i++)
		if (!json_object_get(own, obstacles[i]) &&
		    !(json_object_get(own, "array") && strstr(obstacles[i], "max_")))
			(void)json_object_del(task, obstacles[i]);
	json_array_foreach (json_object_get(own, "after"), i, dependency)
		conditional |= strncmp(json_string_value(dependency), "any:", strlen("any:")) != 0;
	if (conditional && strcmp(json_string_value(json_object_get(task, "name")), "on_failure") != 0)
		workflow_refuse(
			w, definition, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
			"%s may not run, because it has its own start_deadline or a dependency without the prefix \"any:\"; "
			"remove the deadline, or add the prefix",
			json_string_value(json_object_get(task, "name")));
	return 0;
}

/* The outcome of the group alone decides whether a failure handler runs, so it inherits no other condition. */
static int make_handler(const json_t *own, json_t *task)
{
	static const char *const conditions[] = { "after", "array", "singleton", "debounce" };

	for (size_t i = 0; i < LENGTH(conditions); i++)
		if (!json_object_get(own, conditions[i]))
			(void)json_object_del(task, conditions[i]);
	json_object_set_new(task, "after_group", json_string("own")); /* Valid until workflow_group() knows the name. */
	return json_object_set_new(task, "on_failure", json_true());
}

/* Only a worker with this tag provides the group's outcome. The tag is part of the task that an idempotency key identifies. */
static void require_outcome(const struct workflow *w, json_t *task)
{
	const struct node *handler = tree_get(w->tree.top, "on_failure");
	char *text = json_dumps(task, JSON_COMPACT);

	if ((handler && !node_is_absent(handler)) || (text && strstr(text, GROUP_OUTCOME_PREFIX))) {
		json_t *tags = json_pack("[s]", DTSS_TAG_RELEASE_3); /* The old array is shared with other tasks. */

		(void)json_array_extend(tags, json_object_get(task, "tags"));
		json_object_set_new(task, "tags", tags);
	}
	free(text);
}

/* Turns the members that exist only in settings into members of a task. */
static int resolve(struct workflow *w, const struct node *definition, json_t *task)
{
	json_t *script = json_object_get(task, SETTING_SCRIPT), *worker = json_object_get(task, SETTING_WORKER);
	const json_t *shell = json_object_get(task, SETTING_SHELL);
	json_t *argv = script ? script_command(w, command_node(definition), shell) : NULL;
	const int has_default_shell = script && !shell && !script_has_shebang(json_string_value(script));

	if (script && !argv)
		return -1;
	if (argv)
		json_object_set_new(task, "argv", argv);
	if (has_default_shell && !json_object_get(task, "check_every_ms")) /* A sensor is a condition. */
		json_object_set_new(task, "checked_shell", json_true());
	if (worker && json_array_extend(json_object_get(task, "tags"), worker) != 0)
		json_object_set(task, "tags", worker);
	(void)json_object_del(task, SETTING_SCRIPT);
	(void)json_object_del(task, SETTING_SHELL);
	(void)json_object_del(task, SETTING_WORKER);
	if (argv && json_task_bypass_entrypoint(task) != 0)
		tree_out_of_memory();
	return parameters_export(w, command_node(definition), task);
}

int workflow_add_task(struct workflow *w, const char *name, const struct node *definition, const json_t *defaults,
		      int is_final)
{
	json_t *own = own_settings(w, definition), *task;
	int rc = own ? check_command(w, definition, own) : -1;

	if (rc != 0) {
		json_decref(own);
		return -1;
	}
	task = task_settings_merge(defaults, own);
	choose_container_or_host(w, own, task);
	inherit_files(w, own, task);
	(void)json_object_update(json_object_get(task, "env"), w->env);
	w->said[json_array_size(w->tasks)] = definition;
	json_array_append_new(w->tasks, task);
	json_object_set_new(task, "name", json_string(name));
	parameters_check_hidden(w, definition, task);
	rc = flow_resolve(w, definition, command_node(definition), is_final, task);
	if (rc == 0)
		rc = resolve(w, definition, task);
	if (rc == 0 && is_final)
		rc = make_final(w, definition, own, task);
	if (rc == 0 && is_final && strcmp(name, "on_failure") == 0)
		rc = make_handler(own, task);
	else if (rc == 0 && is_final)
		require_outcome(w, task);
	workflow_assign_refusals(w, task);
	json_decref(own);
	w->bytes += json_dumpb(task, NULL, 0, JSON_COMPACT);
	return rc == 0 && w->bytes > HTTP_BODY_MAX ? workflow_too_big(w, definition) : rc;
}
