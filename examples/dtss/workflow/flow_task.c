/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <string.h>
#include "common/json/json_container.h"

/* Checks the keys of dtss_flow(7) in one task, and turns them into members. The library checks how those combine. */

#define EVERY_MS_DEFAULT 60000
#define BLANKS " \t\r\n"

/* Returns the value of a key in either spelling, or NULL. */
static const struct node *given(const struct node *definition, const char *name)
{
	for (size_t i = 0; definition->kind == NODE_MAP && i < definition->count; i += 2)
		if (workflow_key_equal(definition->items[i]->text, name) && !node_is_absent(definition->items[i + 1]))
			return definition->items[i + 1];
	return NULL;
}

const struct node *workflow_place(const struct workflow *w, size_t task, const char *key)
{
	const struct node *value = given(w->said[task], key);

	return value ? value : w->said[task];
}

/* A task whose "if:" was left blank must not run unconditionally. */
int flow_check_value(const struct workflow *w, const struct workflow_key *key, const struct node *value)
{
	static const char *const keys[] = { "if",    "unless", "join",    "for_each",     "after_run",
					    "until", "every",  "give_up", "allow_failure" };

	if (value->count > 0 || value->text[strspn(value->text, BLANKS)] || value->kind == NODE_NULL)
		return 0;
	for (size_t i = 0; i < LENGTH(keys); i++)
		if (strcmp(key->name, keys[i]) == 0)
			return workflow_wrong(w, value, "%s is empty; give it a value, or remove the key", key->name);
	return 0;
}

/* ---- scripts ---- */

/* Recognizes the expressions of GitHub Actions, GitLab CI and Argo, such as always() or $BRANCH == main. */
static int check_expression(const struct workflow *w, const struct node *script, const char *key)
{
	static const char *const starts[] = {
		"{{",          "\"{{",    "'{{",    "always()", "success()", "failure()",
		"cancelled()", "github.", "needs.", "inputs.",  "contains(", "startsWith("
	};
	const char *first = script->text + strspn(script->text, BLANKS "!"), *second = first + strcspn(first, " \n");
	int found = strstr(first, "${{") || strncmp(second, " == ", 4) == 0 || strncmp(second, " != ", 4) == 0;

	for (size_t i = 0; i < LENGTH(starts); i++)
		found |= strncmp(first, starts[i], strlen(starts[i])) == 0;
	if (!found)
		return 0;
	return workflow_wrong(w, script,
			      "%s: expected a shell command, not an expression; parameters are environment variables, "
			      "as in %s: test \"$mode\" = full",
			      key, key);
}

static int resolve_condition(struct workflow *w, const struct node *definition, const char *key, json_t *task)
{
	const char *member = strcmp(key, "if") == 0 ? "run_if" : "run_unless";
	const struct node *script = given(definition, key);
	const json_t *value = json_object_get(task, member);
	json_t *argv, *check;
	int rc;

	if (!script)
		return 0;
	if (json_is_boolean(value))
		return json_object_set_new(task, member, json_string(json_is_true(value) ? "true" : "false"));
	if (check_expression(w, script, key) != 0)
		return -1;
	argv = script_command(w, script, json_object_get(task, SETTING_SHELL));
	if (!argv)
		return -1;
	json_object_set_new(task, member, script_for_sh(argv));
	check = json_pack("{s:o, s:O*}", "argv", argv, "env", json_object_get(task, "env"));
	rc = parameters_export(w, script, check);
	json_decref(check);
	return rc;
}

/* ---- combinations ---- */

static int check_final(const struct workflow *w, const struct node *definition, const char *name)
{
	static const char *const waits[] = { "join", "for_each", "after_run" };
	const struct node *at;

	for (size_t i = 0; i < LENGTH(waits); i++)
		if ((at = given(definition, waits[i])))
			return workflow_wrong(w, at,
					      "%s cannot have %s, which could keep it from running; "
					      "move that work into a task under \"tasks:\"",
					      name, waits[i]);
	return 0;
}

/* The library cannot see these mistakes, because it gets members instead of keys, and allows tasks without a command. */
static int check_keys(const struct workflow *w, const struct node *definition, int is_sensor, int has_command)
{
	static const char *const commanding[] = { "if", "unless", "array", "for_each" };
	const struct node *at;

	if ((at = given(definition, "every")) && !is_sensor)
		return workflow_wrong(
			w, at,
			"every is the pause between the checks of a sensor; write \"until:\" in place of \"run:\"");
	if ((at = given(definition, "for_each")) && given(definition, "array"))
		return workflow_wrong(
			w, at,
			"for_each cannot be combined with array, because the items decide the indices; remove one of them");
	for (size_t i = 0; !has_command && i < LENGTH(commanding); i++)
		if ((at = given(definition, commanding[i])))
			return workflow_wrong(w, at, "if, unless, for_each and array need a command; add \"run:\"");
	return 0;
}

static void add_dependencies(json_t *task, const char *key, const char *when)
{
	json_t *name;
	size_t i;

	json_array_foreach (json_object_get(task, key), i, name) {
		if (!json_object_get(task, "after"))
			json_object_set_new(task, "after", json_array());
		json_array_append_new(json_object_get(task, "after"),
				      json_pack("{s:O, s:s}", "task", name, "when", when));
	}
	(void)json_object_del(task, key);
}

int flow_resolve(struct workflow *w, const struct node *definition, const struct node *command, int is_final,
		 json_t *task)
{
	const int is_sensor = command == given(definition, "until");
	const int has_command = command != definition || json_task_has_image(task);

	if (is_final && check_final(w, definition, json_string_value(json_object_get(task, "name"))) != 0)
		return -1;
	if (check_keys(w, definition, is_sensor, has_command) != 0)
		return -1;
	if (is_sensor && check_expression(w, command, "until") != 0)
		return -1;
	if (resolve_condition(w, definition, "if", task) != 0 || resolve_condition(w, definition, "unless", task) != 0)
		return -1;
	if (is_sensor && !json_object_get(task, "check_every_ms"))
		json_object_set_new(task, "check_every_ms", json_integer(EVERY_MS_DEFAULT));
	add_dependencies(task, "join", "join");
	add_dependencies(task, "for_each", "items");
	return 0;
}
