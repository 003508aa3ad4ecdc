/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "common/units.h"

/* Converts the value of a key by the key's type. Every part of a value is either used or rejected. */

#define SHOWN_MAX 40 /* A longer value would hide the rest of an error message. */

static const char *const kind_names[] = { [NODE_LIST] = "a list", [NODE_MAP] = "a mapping", [NODE_NULL] = "null" };

static json_t *refuse(const struct workflow *w, const struct node *at, const char *expected)
{
	if (at->kind != NODE_TEXT)
		(void)workflow_wrong(w, at, "expected %s, not %s", expected, kind_names[at->kind]);
	else if (strlen(at->text) < SHOWN_MAX)
		(void)workflow_wrong(w, at, "expected %s, not \"%s\"", expected, at->text);
	else
		(void)workflow_wrong(w, at, "expected %s", expected);
	return NULL;
}

/* A single value can stand for a list of one. */
static size_t item_count(const struct node *n)
{
	return n->kind == NODE_LIST ? n->count : 1;
}

static const struct node *item_at(const struct node *n, size_t i)
{
	return n->kind == NODE_LIST ? n->items[i] : n;
}

/* Stops a value that no task could hold before it takes memory. The exact limit of each member is checked later. */
static int check_count(const struct workflow *w, const struct node *n, const char *name, size_t most)
{
	size_t count = n->kind == NODE_MAP ? n->count / 2 : n->count;

	return count <= most ?
		       0 :
		       workflow_wrong(w, n, "%s: a task cannot hold more than %zu items here, but there are %zu", name,
				      most, count);
}

/* Steals the item. Frees the list and returns NULL if there is no item. */
static json_t *append(json_t *list, json_t *item)
{
	if (item && json_array_append_new(list, item) == 0)
		return list;
	json_decref(list);
	return NULL;
}

/* ---- scalars ---- */

static json_t *string_of(struct workflow *w, const struct node *n, enum text_use use)
{
	if (n->kind != NODE_TEXT || (use != TEXT_WORD && node_is_absent(n)))
		return refuse(w, n, n->kind == NODE_TEXT ? "a value (put null in quotes if it is a name)" : "a string");
	return parameters_text(w, n, use);
}

static json_t *parse_truth(const char *text)
{
	static const char *const words[] = { "false", "true", "no", "yes", "off", "on" };

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		if (strcasecmp(text, words[i]) == 0)
			return json_boolean(i % 2);
	return NULL;
}

static json_t *parse_integer(const char *text)
{
	const char *digits = text + (text[0] == '-');
	json_int_t number;

	errno = 0;
	number = strtoll(text, NULL, 10);
	return errno == 0 && digits[0] && !digits[strspn(digits, "0123456789")] ? json_integer(number) : NULL;
}

static json_t *parse_number(const char *text)
{
	json_t *number = parse_integer(text);

	if (!number && text[0] >= '0' && text[0] <= '9')
		number = json_loads(text, JSON_DECODE_ANY, NULL);
	return number;
}

static json_t *scalar_of(struct workflow *w, const struct node *n, json_t *(*parse)(const char *), const char *expected)
{
	json_t *text = n->kind == NODE_TEXT ? parameters_text(w, n, TEXT_VALUE) : refuse(w, n, expected), *value;
	struct node shown = *n;

	if (!text)
		return NULL;
	shown.text = json_string_value(text);
	value = parse(shown.text);
	if (!value)
		refuse(w, &shown, expected);
	json_decref(text);
	return value;
}

/* ---- members, by their schemas in the HTTP API ---- */

static json_t *member_of(struct workflow *w, const struct node *n, const struct json_field *field);
static json_t *convert(struct workflow *w, const struct node *n, const json_t *schema, const struct json_field *field);

static json_t *field_of(struct workflow *w, const struct node *key, const struct node *value,
			const struct json_shape *shape)
{
	struct nearest near = { key->text, NULL, 0 };

	for (size_t i = 0; i < shape->count; i++)
		if (strcmp(shape->fields[i].name, key->text) == 0)
			return node_is_absent(value) ? json_null() : member_of(w, value, &shape->fields[i]);
	for (size_t i = 0; i < shape->count; i++)
		nearest_try(&near, shape->fields[i].name);
	(void)workflow_wrong(w, key, "unknown key \"%s\"%s%s%s", key->text, near.best ? " (did you mean " : "",
			     near.best ? near.best : "", near.best ? "?)" : "");
	return NULL;
}

/* A pair whose name the user chooses, as in env. In YAML, its string is kept as written even if it is empty. */
static json_t *pair_of(struct workflow *w, const struct node *key, const struct node *value, const json_t *schema,
		       const struct json_field *field)
{
	const char *type = json_string_value(json_object_get(schema, "type"));
	int is_text = value->kind == NODE_TEXT && type && strcmp(type, "string") == 0;
	json_t *name;

	if (strstr(key->text, "${{") && value->kind == NODE_TEXT &&
	    (strcmp(field->name, "concurrency") == 0 || strcmp(field->name, "rate") == 0)) {
		(void)workflow_wrong(w, key,
				     "parameters are not substituted in the key of a mapping; write %s: \"%s=%s\"",
				     field->name, key->text, value->text);
		return NULL;
	}
	name = parameters_text(w, key, TEXT_KEY);
	if (!name)
		return NULL;
	json_decref(name);
	if (value->kind == NODE_LIST || value->kind == NODE_MAP) {
		(void)workflow_wrong(w, value, "%s: expected one value for %s, not %s", field->name, key->text,
				     value->kind == NODE_LIST ? "a list" : "a mapping");
		return NULL;
	}
	if (!is_text)
		return node_is_absent(value) ? json_null() : convert(w, value, schema, field);
	if (node_is_absent(value) && !node_is_empty(value))
		workflow_refuse(w, value, DTSS_WARNING_LITERAL_VALUE,
				"%s is set to the text \"%s\"; put it in quotes if that is intended", key->text,
				value->text);
	return parameters_text(w, value, strcmp(field->name, "env") == 0 ? TEXT_WORD : TEXT_VALUE);
}

/* Kubernetes has units in these two amounts. */
static int check_amounts(struct workflow *w, const struct node *resources)
{
	static const char *const keys[][3] = { { "memory", "bytes", "mem: 1G" },
					       { "cpu", "thousandths of a CPU", "cpus: 0.5" } };

	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		const struct node *value = tree_get(resources, keys[i][0]);

		if (value && value->kind == NODE_TEXT && !node_is_absent(value) && !strchr(value->text, '$') &&
		    strpbrk(value->text, ".kKmMgGtT"))
			return workflow_wrong(
				w, value,
				"resources.%s: expected an integer in %s, not \"%.32s\"; or use a task key such as %s",
				keys[i][0], keys[i][1], value->text, keys[i][2]);
	}
	return 0;
}

static json_t *map_of(struct workflow *w, const struct node *n, const json_t *schema, const struct json_field *field)
{
	const json_t *each = json_object_get(schema, "additionalProperties");
	json_t *map;

	if (n->kind != NODE_MAP && strcmp(field->name, "retry") == 0) {
		(void)workflow_wrong(w, n,
				     "retry: expected a mapping, such as {attempts_max: 4}; "
				     "to set only the number of retries, write \"retries: 3\"");
		return NULL;
	}
	if (n->kind != NODE_MAP)
		return refuse(w, n, "a mapping, such as {name: value}");
	if (check_count(w, n, field->name, DTSS_ENV_MAX) != 0)
		return NULL;
	if (strcmp(field->name, "resources") == 0 && check_amounts(w, n) != 0)
		return NULL;
	map = json_object();
	for (size_t i = 0; i < n->count; i += 2) {
		const struct node *key = n->items[i], *value = n->items[i + 1];
		json_t *one = json_is_object(each) ? pair_of(w, key, value, each, field) :
						     field_of(w, key, value, field->of);

		if (!one) {
			json_decref(map);
			return NULL;
		}
		if (!json_is_null(one))
			json_object_set_new(map, key->text, one);
	}
	return map;
}

static json_t *convert(struct workflow *w, const struct node *n, const json_t *schema, const struct json_field *field)
{
	const char *type = json_string_value(json_object_get(schema, "type"));
	json_t *list;

	if (json_object_get(schema, "$ref") || (type && strcmp(type, "object") == 0))
		return map_of(w, n, schema, field);
	if (!type || strcmp(type, "string") == 0)
		return string_of(w, n, TEXT_VALUE);
	if (strcmp(type, "boolean") == 0)
		return scalar_of(w, n, parse_truth, "true or false");
	if (strcmp(type, "integer") == 0)
		return scalar_of(w, n, parse_integer, "an integer, such as 10");
	if (strcmp(type, "number") == 0)
		return scalar_of(w, n, parse_number, "a number, such as 1.5");
	if (check_count(w, n, field->name, field->kind == &kind_objects ? DTSS_RULES_MAX : DTSS_AFTER_MAX) != 0)
		return NULL;
	list = json_array();
	for (size_t i = 0; list && i < item_count(n); i++)
		list = append(list, convert(w, item_at(n, i), json_object_get(schema, "items"), field));
	return list;
}

static json_t *member_of(struct workflow *w, const struct node *n, const struct json_field *field)
{
	json_t *schema = field->kind->describe(field), *value = convert(w, n, schema, field);

	json_decref(schema);
	return value;
}

/* ---- options, as on the command line ---- */

static int take(const struct workflow *w, const struct node *at, const struct json_field *option, const char *text,
		json_t *settings)
{
	struct problem p = { 0 };

	if (w->is_deployed && strcmp(option->name, "env") == 0 && !strchr(text, '='))
		return workflow_wrong(w, at,
				      "env: dtss apply does not read %.64s from your environment; "
				      "write NAME=VALUE, or use a parameter or \"secrets:\"",
				      text);
	if (w->is_deployed && strcmp(option->name, "volumes") == 0 && text[0] == '.')
		return workflow_wrong(w, at, "volume: dtss apply needs an absolute path on the worker, not \"%.64s\"",
				      text);
	if ((option->take ? option->take : option->kind->take)(&p, settings, option, text) == 0)
		return 0;
	if (options_is_expectation(p.sentence) && strlen(text) < SHOWN_MAX)
		return workflow_wrong(w, at, "%s, not \"%s\"", p.sentence, text);
	return workflow_wrong(w, at, "%s", p.sentence);
}

static json_t *text_of_option(struct workflow *w, const struct workflow_key *key, const struct node *n)
{
	if (n->kind == NODE_TEXT)
		return string_of(w, n, key->type == KEY_SCRIPT ? TEXT_SCRIPT : TEXT_VALUE);
	(void)workflow_wrong(w, n, "%s: expected %s, not %s", key->name, key->option->option.value,
			     kind_names[n->kind]);
	return NULL;
}

/* Each item of a repeatable option adds an element or a pair. An item that adds none has replaced an earlier one. */
static int read_options(struct workflow *w, const struct workflow_key *key, const struct node *value, json_t *settings)
{
	if (check_count(w, value, key->name, DTSS_ENV_MAX) != 0)
		return -1;
	for (size_t i = 0; i < item_count(value); i++) {
		json_t *text = text_of_option(w, key, item_at(value, i)), *pairs;
		int rc = text ? take(w, item_at(value, i), key->option, json_string_value(text), settings) : -1;

		pairs = json_object_get(settings, key->option->name);
		if (rc == 0 && json_is_object(pairs) && json_object_size(pairs) <= i)
			rc = workflow_wrong(w, item_at(value, i), "%s: %.*s is listed twice", key->name,
					    (int)strcspn(json_string_value(text), "="), json_string_value(text));
		json_decref(text);
		if (rc != 0)
			return -1;
	}
	return 0;
}

static int read_single(struct workflow *w, const struct workflow_key *key, const struct node *value, json_t *settings)
{
	if (item_count(value) != 1)
		return workflow_wrong(
			w, value, "%s: expected one %s, not a list of %zu%s", key->name, key->option->option.value,
			value->count,
			key->type == KEY_WORKER ? "; to allow several workers, give them a tag and use \"tag:\"" : "");
	if (read_options(w, key, value, settings) != 0)
		return -1;
	if (key->type != KEY_WORKER)
		return 0;
	json_object_set(settings, SETTING_WORKER, json_object_get(settings, key->option->name));
	return json_object_del(settings, key->option->name);
}

static int read_joined(struct workflow *w, const struct workflow_key *key, const struct node *value, json_t *settings)
{
	char *joined = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&joined, &len);
	int rc = item_count(value) > 0 ? 0 : workflow_wrong(w, value, "%s: expected at least one item", key->name);

	if (!out)
		tree_out_of_memory();
	for (size_t i = 0; rc == 0 && i < item_count(value); i++) {
		json_t *text = text_of_option(w, key, item_at(value, i));

		if (text)
			fprintf(out, "%s%s", i > 0 ? "," : "", json_string_value(text));
		rc = text ? 0 : -1;
		json_decref(text);
	}
	if (fclose(out) != 0)
		tree_out_of_memory();
	if (rc == 0 && len > DTSS_ARRAY_LEN_MAX + sizeof "%9999999")
		rc = workflow_wrong(w, value, "%s: expected at most %d bytes", key->name, DTSS_ARRAY_LEN_MAX);
	if (rc == 0)
		rc = take(w, value, key->option, joined, settings);
	if (rc == 0 && strcmp(key->name, "array") == 0)
		habits_check_array(w, value, joined);
	free(joined);
	return rc;
}

/* ---- commands ---- */

/* Other tools use a list for commands that run one after another, or for the keys of a task. */
static int check_program(const struct workflow *w, const struct node *list)
{
	const struct node *first = list->items[0];

	if (list->count > DTSS_ARGC_MAX)
		return workflow_wrong(w, list, "a command can have at most %d words", DTSS_ARGC_MAX);
	if (first->kind == NODE_MAP)
		return workflow_wrong(w, first,
				      "expected a program name; remove the \"- \" before keys such as \"run:\"");
	if (list->count == 1 && !first->quoted && first->text[0] == '-')
		return workflow_wrong(
			w, first, "YAML reads a value that starts with [ as a list; put the whole command in quotes");
	if (!first->quoted && strchr(first->text, ' ') && !strstr(first->text, "${{"))
		return workflow_wrong(w, first,
				      "a list must be one program and its arguments; write several commands as lines "
				      "below \"run: |\", or put \"%s\" in quotes if it is the name of a program",
				      first->text);
	return 0;
}

/* A script that is a whole "$NAME" or "$$NAME" is treated like any other word. */
static json_t *word_of(struct workflow *w, const struct node *n, int is_script)
{
	return string_of(w, n,
			 is_script && !parameters_is_whole(n->text + (strncmp(n->text, "$$", 2) == 0)) ? TEXT_SCRIPT :
													 TEXT_WORD);
}

static json_t *argv_of(struct workflow *w, const struct node *list)
{
	size_t script;
	json_t *argv;

	if (list->kind != NODE_LIST || list->count == 0)
		return refuse(w, list, "a shell command, or a list of a program and its arguments");
	if (check_program(w, list) != 0)
		return NULL;
	argv = json_array();
	for (size_t i = 0; i < list->count; i++)
		json_array_append_new(argv, json_string(list->items[i]->text));
	script = script_position(argv);
	for (size_t i = 1; i < json_array_size(argv); i++)
		if (habits_is_substitution(argv, i) || habits_is_wildcard(argv, i))
			workflow_refuse(w, list->items[i], DTSS_WARNING_LITERAL_VALUE,
					HABITS_UNEXPANDED "write a script instead of a list, or use sh -c",
					list->items[i]->text);
	json_array_clear(argv);
	for (size_t i = 0; argv && i < list->count; i++)
		argv = append(argv, word_of(w, list->items[i], i > 0 && i == script));
	/* A parameter may have named the shell. */
	script = script == 0 ? script_position(argv) : 0;
	if (script == 0 || json_array_set_new(argv, script, word_of(w, list->items[script], 1)) == 0)
		return argv;
	json_decref(argv);
	return NULL;
}

static json_t *shell_of(struct workflow *w, const struct node *value)
{
	json_t *text, *words;

	if (value->kind == NODE_LIST && value->count > 0)
		return argv_of(w, value);
	if (value->kind != NODE_TEXT || !value->text[strspn(value->text, " \t\r\n")])
		return refuse(w, value, "a shell and its options, such as bash -euo pipefail");
	if (strstr(value->text, "{0}"))
		return refuse(w, value, "a shell without {0}, because the script is appended");
	if (strpbrk(value->text, "'\"\\$"))
		return refuse(w, value, "a list for a shell with quotes or parameters, such as [bash, -e]");
	text = string_of(w, value, TEXT_SCRIPT);
	words = text ? script_words(value->text, strlen(value->text)) : NULL;
	json_decref(text);
	return words;
}

/* The names stay as they are written until all tasks are known. */
static json_t *dependencies_of(struct workflow *w, const char *key, const struct node *value)
{
	json_t *list = json_array();

	for (size_t i = 0; list && i < item_count(value); i++) {
		const struct node *item = item_at(value, i);

		if (item->kind != NODE_TEXT)
			(void)workflow_wrong(
				w, item, "%s: expected task names such as load%s", key,
				strcmp(key, "after") == 0 ? " or notok:load, with no space after the colon" : "");
		list = append(list, item->kind == NODE_TEXT ? parameters_text(w, item, TEXT_VALUE) : NULL);
	}
	return list;
}

/* Returns the labels of a renamed task. */
static json_t *former_names_of(struct workflow *w, const struct node *value)
{
	char joined[DTSS_LABEL_VALUE_LEN_MAX + 2];
	size_t len = 0;

	for (size_t i = 0; i < item_count(value); i++) {
		json_t *name = string_of(w, item_at(value, i), TEXT_KEY);
		const char *text = item_at(value, i)->text;

		if (!name)
			return NULL;
		json_decref(name);
		len += (size_t)snprintf(joined + len, sizeof joined - len, ",%s", text);
		if (!text[0] || strchr(text, ',') || len >= sizeof joined)
			return refuse(w, item_at(value, i), "former names without commas, of 1 to 255 bytes in total");
	}
	return len > 0 ? json_pack("{s:s}", DTSS_LABEL_RENAMED_FROM, joined + 1) : refuse(w, value, "a former name");
}

static int put(json_t *settings, const char *name, json_t *value)
{
	return value ? json_object_set_new(settings, name, value) : -1;
}

/* ---- control flow ---- */

/* A truth value is not passed to the task's shell, in which "yes" would never end. */
static json_t *condition_of(const struct workflow *w, const struct node *value)
{
	json_t *truth = parse_truth(value->text);

	if (value->kind != NODE_TEXT)
		return refuse(w, value, "a shell command (in quotes if it starts with [ or {)");
	return truth ? truth : json_string(value->text);
}

static json_t *parse_match(const char *text)
{
	if (strcmp(text, "time") == 0)
		return json_true();
	if (strcmp(text, "day") == 0)
		return json_false();
	return NULL;
}

static json_t *parse_offset(const char *text)
{
	const char *span = text + (text[0] == '-' || text[0] == '+');
	int64_t ms = 0;

	if (span[0] == '0' && (!span[1] || (strchr("smhd", span[1]) && !span[2])))
		return json_integer(0);
	/* A bare -1 probably means a day or a run, not a second. */
	if (!span[strspn(span, "0123456789")] || units_duration_ms(span, DTSS_DURATION_MS_MAX, &ms) != 0)
		return NULL;
	return json_integer(text[0] == '-' ? -ms : ms);
}

static int read_run(struct workflow *w, const struct workflow_key *key, const struct node *map, json_t *settings)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < map->count; i += 2) {
		const struct node *value = map->items[i + 1];
		const char *name = map->items[i]->text;

		if (strcmp(name, "schedule") == 0)
			rc = read_single(w, key, value, settings);
		else if (workflow_key_equal(name, "give_up"))
			rc = read_single(w, workflow_key_find(name), value, settings);
		else if (strcmp(name, "match") == 0)
			rc = put(settings, "after_run_same_time", scalar_of(w, value, parse_match, "day or time"));
		else if (strcmp(name, "offset") == 0)
			rc = put(settings, "after_run_offset_ms",
				 scalar_of(w, value, parse_offset, "an offset such as -1d or 2h (at most one year)"));
		else
			rc = workflow_wrong(w, map->items[i],
					    "after_run: unknown key \"%s\"; use schedule, match, offset or give_up",
					    name);
	}
	if (rc == 0 && !tree_get(map, "schedule"))
		return workflow_wrong(w, map, "after_run: missing \"schedule:\" with the name of a schedule");
	return rc;
}

int workflow_value(struct workflow *w, const struct workflow_key *key, const struct node *value, json_t *settings)
{
	/* Only a literal "" selects the host. A parameter that happens to be empty is an invalid image. */
	if (strcmp(key->name, "image") == 0 && value->kind == NODE_TEXT && !value->text[0])
		return put(settings, "image", json_null());
	switch (key->type) {
	case KEY_COMMAND:
		if (value->kind == NODE_TEXT)
			return put(settings, SETTING_SCRIPT, json_string(value->text));
		return put(settings, "argv", argv_of(w, value));
	case KEY_SHELL:
		return put(settings, SETTING_SHELL, shell_of(w, value));
	case KEY_SOURCE:
	case KEY_DEPENDENCIES:
		if (key->type == KEY_SOURCE && value->kind != NODE_TEXT)
			return workflow_wrong(
				w, value,
				"for_each: expected the name of one task; for fixed items, add a task "
				"such as list: printf '%%s\\n' a b >\"$DTSS_RESULT\" and write for_each: list");
		return put(settings, key->name, dependencies_of(w, key->name, value));
	case KEY_FORMER:
		return put(settings, "labels", former_names_of(w, value));
	case KEY_CONDITION:
		return put(settings, key->option->name, condition_of(w, value));
	case KEY_RUN:
		return (value->kind == NODE_MAP ? read_run : read_single)(w, key, value, settings);
	case KEY_FLAG:
		return put(settings, key->option->name, scalar_of(w, value, parse_truth, "true or false"));
	case KEY_SCRIPT:
	case KEY_SINGLE:
	case KEY_WORKER:
		return read_single(w, key, value, settings);
	case KEY_JOINED:
		return read_joined(w, key, value, settings);
	case KEY_REPEATED:
	case KEY_MEMBER:
		if (value->kind == NODE_MAP && strcmp(key->name, "secrets") == 0)
			return workflow_wrong(w, value,
					      "secrets: expected a list of names, such as [API_KEY]; "
					      "the values belong in the agent's secrets directory");
		if (key->member && (value->kind == NODE_MAP || !key->option))
			return put(settings, key->member->name, member_of(w, value, key->member));
		return read_options(w, key, value, settings);
	case KEY_TASKS:
	case KEY_NAME:
	case KEY_PARAMETERS:
	case KEY_DESCRIPTION:
	case KEY_SCHEDULE:
	case KEY_FINAL_TASK:
		break; /* workflow.c reads the structure of the file. */
	}
	return 0;
}
