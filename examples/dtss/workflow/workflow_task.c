/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/workflow.h"

#include <stdio.h>
#include <string.h>
#include "common/nearest.h"

/*
 * A task of a workflow has the members of the API, as their table describes them, and the options of dtss run, which take
 * words as people say them:
 *
 *	timeout_ms: 5000     retry: {attempts_max: 3}     tags: [gpu]
 *	timeout: 5s          retries: 2                   tag: gpu        mem: 8G
 */
static json_t *refuse(const struct workflow *w, const struct node *at, const char *expected)
{
	if (at->kind == NODE_TEXT && strlen(at->text) < 40)
		(void)workflow_wrong(w, at, "expected %s, not \"%s\"", expected, at->text);
	else
		(void)workflow_wrong(w, at, "expected %s", expected);
	return NULL;
}

static int is_empty(const struct node *n)
{
	return n->kind == NODE_TEXT && !n->quoted && n->text[0] == '\0';
}

/* ---- values of --set ---- */

/* They fill a word that is nothing but "$NAME", as a whole. NULL: told. */
static const char *filled(const struct workflow *w, const struct node *n, const json_t *set)
{
	const char *name = n->text + 1;
	struct nearest near = { name, NULL, 0 };
	const char *known;
	json_t *value;

	if (n->text[0] != '$' || !name[0])
		return n->text;
	if (name[0] == '$')
		return name;
	if (strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789") < strlen(name))
		return n->text;
	value = json_object_get(set, name);
	if (value)
		return json_string_value(value);
	json_object_foreach ((json_t *)set, known, value)
		nearest_try(&near, known);
	(void)workflow_wrong(w, n,
			     "unknown parameter %s%s%s%s; declare it under \"set:\", use a shell command to read an "
			     "environment variable, or write $%s for the literal text",
			     name, near.best ? " (did you mean " : "", near.best ? near.best : "",
			     near.best ? "?)" : "", n->text);
	return NULL;
}

static json_t *text_of(const struct workflow *w, const struct node *n, const json_t *set)
{
	const char *text = n->kind != NODE_TEXT ? NULL : set ? filled(w, n, set) : n->text;

	return text ? json_string(text) : n->kind != NODE_TEXT ? refuse(w, n, "a string") : NULL;
}

/* ---- by the schema of a field ---- */

static json_t *convert(const struct workflow *w, const struct node *n, const json_t *schema,
		       const struct json_shape *of, const json_t *set);

static json_t *integer_of(const struct workflow *w, const struct node *n)
{
	const char *digits = n->kind == NODE_TEXT ? n->text + (n->text[0] == '-') : "";
	char *end = NULL;
	json_int_t number = strtoll(n->kind == NODE_TEXT ? n->text : "", &end, 10);

	if (!digits[0] || *end || strspn(digits, "0123456789") < strlen(digits))
		return refuse(w, n, "an integer, such as 10");
	return json_integer(number);
}

static json_t *truth_of(const struct workflow *w, const struct node *n)
{
	static const char *const words[] = { "false", "true", "no", "yes", "off", "on" };

	for (size_t i = 0; n->kind == NODE_TEXT && i < sizeof words / sizeof words[0]; i++)
		if (strcasecmp(n->text, words[i]) == 0)
			return json_boolean(i % 2);
	return refuse(w, n, "true or false");
}

static json_t *list_of(const struct workflow *w, const struct node *n, const json_t *schema,
		       const struct json_shape *of, const json_t *set)
{
	const json_t *items = json_object_get(schema, "items");
	json_t *list = json_array();

	for (size_t i = 0; i < (n->kind == NODE_LIST ? n->count : 1); i++) {
		json_t *one = convert(w, n->kind == NODE_LIST ? n->items[i] : n, items, of, set);

		if (!one || json_array_append_new(list, one) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

/* The members of another object, as its own table has them. */
static json_t *member_of(const struct workflow *w, const struct node *key, const struct node *value,
			 const struct json_shape *of)
{
	struct nearest near = { key->text, NULL, 0 };

	for (size_t i = 0; i < of->count; i++) {
		json_t *schema, *converted;

		if (strcmp(of->fields[i].name, key->text) != 0) {
			nearest_try(&near, of->fields[i].name);
			continue;
		}
		schema = of->fields[i].kind->describe(&of->fields[i]);
		converted = convert(w, value, schema, of->fields[i].of, NULL);
		json_decref(schema);
		return converted;
	}
	(void)workflow_wrong(w, key, "unknown key \"%s\"%s%s%s", key->text, near.best ? " (did you mean " : "",
			     near.best ? near.best : "", near.best ? "?)" : "");
	return NULL;
}

static json_t *map_of(const struct workflow *w, const struct node *n, const json_t *schema, const struct json_shape *of,
		      const json_t *set)
{
	const json_t *each = json_object_get(schema, "additionalProperties");
	json_t *map = json_object();

	for (size_t i = 0; n->kind == NODE_MAP && i < n->count; i += 2) {
		const struct node *key = n->items[i], *value = n->items[i + 1];
		json_t *one = json_is_object(each) ? convert(w, value, each, NULL, set) : member_of(w, key, value, of);

		if (!one || json_object_set_new(map, key->text, one) != 0) {
			json_decref(map);
			return NULL;
		}
	}
	if (n->kind == NODE_MAP)
		return map;
	json_decref(map);
	return refuse(w, n, "a mapping, such as {name: value}");
}

static json_t *convert(const struct workflow *w, const struct node *n, const json_t *schema,
		       const struct json_shape *of, const json_t *set)
{
	const char *type = json_string_value(json_object_get(schema, "type"));

	if (json_object_get(schema, "$ref") || (type && strcmp(type, "object") == 0))
		return map_of(w, n, schema, of, set);
	if (!type || strcmp(type, "string") == 0)
		return text_of(w, n, set);
	if (strcmp(type, "array") == 0)
		return list_of(w, n, schema, of, set);
	return strcmp(type, "boolean") == 0 ? truth_of(w, n) : integer_of(w, n);
}

/* ---- members ---- */

static int put(json_t *task, const char *name, json_t *value)
{
	json_t *there = json_object_get(task, name);
	int rc;

	if (!value)
		return -1;
	if (!json_is_object(there) && !json_is_array(there))
		return json_object_set_new(task, name, value);
	/* What holds for all tasks is completed by what one says. */
	rc = json_is_object(there) ? json_object_update(there, value) : json_array_extend(there, value);
	json_decref(value);
	return rc;
}

/* Other tools take a list for commands that run one after another, or for the members of a task. */
static int check_list(const struct workflow *w, const struct node *value)
{
	const struct node *first = value->kind == NODE_LIST && value->count > 0 ? value->items[0] : NULL;

	if (first && first->kind == NODE_MAP)
		return workflow_wrong(w, first,
				      "expected a program name; remove the \"- \" before keys such as \"run:\"");
	if (first && first->kind == NODE_TEXT && !first->quoted && strchr(first->text, ' '))
		return workflow_wrong(
			w, first,
			"a list must be one program and its arguments; "
			"write several commands as lines below \"run: |\", or put \"%s\" in quotes if it is the "
			"name of a program",
			first->text);
	return 0;
}

/* A text is for the shell; a list is a program and its arguments, which nobody takes apart. */
static int put_command(const struct workflow *w, const struct node *value, const json_t *set, json_t *task)
{
	json_t *argv;

	if (check_list(w, value) != 0)
		return -1;
	argv = value->kind == NODE_TEXT ? json_pack("[s,s,s]", "/bin/sh", "-c", value->text) : json_array();
	for (size_t i = 0; value->kind == NODE_LIST && i < value->count; i++)
		if (json_array_append_new(argv, text_of(w, value->items[i], set)) != 0)
			break;
	if (json_array_size(argv) == (value->kind == NODE_TEXT ? 3 : value->count) && json_array_size(argv) > 0)
		return json_object_set_new(task, "argv", argv);
	json_decref(argv);
	if (value->kind == NODE_MAP || value->count == 0)
		(void)refuse(w, value, "a shell command, or a list of a program and its arguments");
	return -1;
}

/* "as_here": its names are those of options too. */
static int is_option(const struct json_field *field, const char *name)
{
	const char *option = field->option.name;

	while (option && *option && (*option == *name || (*option == '-' && *name == '_')))
		option++, name++;
	return option && !*option && !*name;
}

static int put_option(const struct workflow *w, const struct json_field *field, const struct node *value, json_t *task)
{
	struct problem p = { 0 };
	json_t *truth;

	if (!field->option.value) {
		truth = truth_of(w, value);
		return truth && json_is_true(truth) ? json_object_set_new(task, field->name, truth) : truth ? 0 : -1;
	}
	for (size_t i = 0; i < (value->kind == NODE_LIST ? value->count : 1); i++) {
		const struct node *one = value->kind == NODE_LIST ? value->items[i] : value;

		if (one->kind != NODE_TEXT)
			return refuse(w, one, field->option.value) ? 0 : -1;
		if ((field->take ? field->take : field->kind->take)(&p, task, field, one->text) != 0)
			return workflow_wrong(w, one, "%s", p.sentence);
	}
	return 0;
}

static const struct json_field *find(const struct json_shape *shape, const char *name, int option, struct nearest *near)
{
	for (size_t i = 0; i < shape->count; i++) {
		const struct json_field *field = &shape->fields[i];

		if (option ? is_option(field, name) : strcmp(field->name, name) == 0)
			return field;
		if (near && !(field->flags & JSON_CALLED))
			nearest_try(near, option && field->option.name ? field->option.name : field->name);
	}
	return NULL;
}

/* The nearest word is looked for only now, since that costs more than reading a task. */
static int refuse_member(const struct workflow *w, const struct node *key, const struct node *value)
{
	struct nearest near = { key->text, NULL, 0 };

	nearest_try(&near, tree_get(w->tree.top, key->text) == value ? "finally" : "run");
	(void)find(&json_task, key->text, 0, &near);
	(void)find(&json_task, key->text, 1, &near);
	(void)find(&json_task_asked, key->text, 1, &near);
	if (is_empty(value) && !near.best) /* {run: cp a, b c}: YAML ends the command at the comma */
		return workflow_wrong(w, key,
				      "unknown key \"%s\"; inside {}, put a string that contains a comma in quotes",
				      key->text);
	return workflow_wrong(w, key, "unknown key \"%s\"%s%s%s", key->text, near.best ? " (did you mean " : "",
			      near.best ? near.best : "", near.best ? "?)" : "");
}

/* The names stay as they are written until all tasks are known: workflow_after.c. */
static int put_after(const struct workflow *w, const struct node *value, json_t *task)
{
	for (size_t i = 0; i < value->count; i++)
		if (value->kind == NODE_MAP || value->items[i]->kind != NODE_TEXT)
			return workflow_wrong(
				w, value->items[i],
				"after: expected task names such as load or notok:load, with no space after the colon");
	return put(task, "after", list_of(w, value, NULL, NULL, NULL));
}

int workflow_member(const struct workflow *w, const struct node *key, const struct node *value, const json_t *set,
		    json_t *task)
{
	const struct json_field *field, *option;
	json_t *schema, *converted;

	if (strcmp(key->text, "run") == 0 || strcmp(key->text, "argv") == 0)
		return is_empty(value) ? 0 : put_command(w, value, set, task);
	if (strcmp(key->text, "after") == 0)
		return is_empty(value) ? 0 : put_after(w, value, task);
	field = find(&json_task, key->text, 0, NULL);
	option = find(&json_task, key->text, 1, NULL);
	option = option ? option : find(&json_task_asked, key->text, 1, NULL);
	if (!field && !option)
		return refuse_member(w, key, value);
	if (is_empty(value))
		return 0;
	if (option && (value->kind != NODE_MAP || !field))
		return put_option(w, option, value, task);
	schema = field->kind->describe(field);
	converted = convert(w, value, schema, field->of, strcmp(key->text, "env") == 0 ? set : NULL);
	json_decref(schema);
	return put(task, key->text, converted);
}

int workflow_task(const struct workflow *w, const struct node *said, const json_t *set, json_t *task)
{
	if (is_empty(said))
		return workflow_wrong(
			w, said, "the task has no command; write one after its name, or \"run:\" indented below it");
	if (said->kind != NODE_MAP)
		return put_command(w, said, set, task);
	for (size_t i = 0; i < said->count; i += 2) {
		const char *key = said->items[i]->text;

		if (strcmp(key, "name") == 0 || strcmp(key, "key") == 0 || strcmp(key, "group") == 0)
			return workflow_wrong(w, said->items[i], "%s cannot be set on a task; the workflow assigns it",
					      key);
		if (workflow_member(w, said->items[i], said->items[i + 1], set, task) != 0)
			return -1;
	}
	return json_object_get(task, "argv") ? 0 : workflow_wrong(w, said, "the task has no command; add \"run:\"");
}
