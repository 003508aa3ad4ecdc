/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/workflow/timing.h"

/* The JSON Schema of a workflow file, for editors. It checks keys and types; the reader also checks the values. */

/* An editor converts 012 or true, while the reader takes every scalar as it is written. */
static json_t *scalar(void)
{
	return json_pack("{s:[s,s,s]}", "type", "string", "number", "boolean");
}

static json_t *nothing(void)
{
	return json_pack("{s:s}", "type", "null");
}

static json_t *either(json_t *a, json_t *b)
{
	json_t *forms = json_object_get(a, "anyOf");

	if (!forms)
		return json_pack("{s:[o,o]}", "anyOf", a, b);
	json_array_append_new(forms, b);
	return a;
}

static json_t *list_of(json_t *item)
{
	return json_pack("{s:s, s:o}", "type", "array", "items", item);
}

static json_t *one_or_many(json_t *item)
{
	return either(json_deep_copy(item), list_of(item));
}

static json_t *map_of(json_t *value)
{
	return json_pack("{s:s, s:o}", "type", "object", "additionalProperties", value);
}

static json_t *closed_map(json_t *properties)
{
	return json_pack("{s:s, s:o, s:b}", "type", "object", "properties", properties, "additionalProperties", 0);
}

static json_t *task_reference(void)
{
	return json_pack("{s:s}", "$ref", "#/definitions/task");
}

static json_t *command(void)
{
	json_t *words = list_of(either(scalar(), nothing()));

	json_object_set_new(words, "minItems", json_integer(1));
	return either(scalar(), words);
}

/* Steals the schema. */
static json_t *described(json_t *schema, const char *about)
{
	schema = either(schema, nothing());
	if (about)
		json_object_set_new(schema, "description", json_string(about));
	return schema;
}

/* ---- members ---- */

static json_t *member_schema(const struct json_field *field);

/* Adapts a schema of the HTTP API. In a file, a string may stand for a number or a truth value, or refer to a parameter. */
static json_t *adapt(const json_t *api, const struct json_field *field)
{
	const char *type = json_string_value(json_object_get(api, "type"));
	json_t *properties;

	if (json_object_get(api, "$ref")) {
		properties = json_object();
		for (const struct json_field *f = field->of->fields; f < field->of->fields + field->of->count; f++)
			json_object_set_new(properties, f->name, described(member_schema(f), f->about));
		return closed_map(properties);
	}
	if (json_object_get(api, "enum"))
		return either(json_pack("{s:O}", "enum", json_object_get(api, "enum")),
			      json_pack("{s:s, s:s}", "type", "string", "pattern", "[$][{][{]"));
	if (!type || strcmp(type, "string") == 0)
		return scalar();
	if (strcmp(type, "array") == 0)
		return one_or_many(adapt(json_object_get(api, "items"), field));
	if (strcmp(type, "object") == 0)
		return map_of(either(adapt(json_object_get(api, "additionalProperties"), field), nothing()));
	return json_pack("{s:[s,s]}", "type", type, "string");
}

static json_t *member_schema(const struct json_field *field)
{
	json_t *api = field->kind->describe(field), *schema = adapt(api, field);

	json_decref(api);
	return schema;
}

/* ---- keys ---- */

static json_t *repeated_schema(const struct workflow_key *key)
{
	json_t *member = key->member ? member_schema(key->member) : NULL;

	if (json_object_get(member, "additionalProperties"))
		return either(one_or_many(scalar()), member);
	json_decref(member);
	return one_or_many(scalar());
}

static json_t *run_schema(const struct workflow_key *key)
{
	json_t *words = json_pack("{s:[s,s]}", "enum", "day", "time");
	json_t *map = closed_map(json_pack("{s:o, s:o, s:o, s:o, s:o}", "schedule", scalar(), "match",
					   adapt(words, key->member), "offset", scalar(), "give_up", scalar(),
					   "give-up", scalar()));

	json_decref(words);
	json_object_set_new(map, "required", json_pack("[s]", "schedule"));
	return either(scalar(), map);
}

static json_t *schedule_schema(void);

static json_t *key_schema(const struct workflow_key *key)
{
	switch (key->type) {
	case KEY_TASKS:
		return map_of(task_reference());
	case KEY_PARAMETERS:
		return map_of(either(scalar(), nothing()));
	case KEY_FINAL_TASK:
		return task_reference();
	case KEY_COMMAND:
	case KEY_SHELL:
		return command();
	case KEY_FLAG:
		return json_pack("{s:[s,s]}", "type", "boolean", "string");
	case KEY_DEPENDENCIES:
	case KEY_FORMER:
	case KEY_JOINED:
		return one_or_many(scalar());
	case KEY_REPEATED:
		return repeated_schema(key);
	case KEY_MEMBER:
		return member_schema(key->member);
	case KEY_RUN:
		return run_schema(key);
	case KEY_SCHEDULE:
		return schedule_schema();
	case KEY_SOURCE:
	case KEY_CONDITION:
	case KEY_DESCRIPTION:
	case KEY_NAME:
	case KEY_SCRIPT:
	case KEY_SINGLE:
	case KEY_WORKER:
		break;
	}
	return scalar();
}

static void add_spelling(json_t *properties, const char *name, char separator, json_t *schema)
{
	char spelling[DTSS_NAME_LEN_MAX + 1];

	snprintf(spelling, sizeof spelling, "%s", name);
	for (char *at = spelling; (at = strpbrk(at, "-_")); at++)
		*at = separator;
	json_object_set(properties, spelling, schema);
}

static json_t *schedule_schema(void)
{
	json_t *properties = json_object();
	const struct json_field *field;

	for (size_t i = 0; (field = timing_option(i)); i++) {
		json_t *schema = described(field->words ? member_schema(field) : scalar(),
					   strcmp(field->name, "tz") == 0 ? field->about : field->option.help);

		add_spelling(properties, field->option.name, '_', schema);
		add_spelling(properties, field->option.name, '-', schema);
		json_decref(schema);
	}
	return either(scalar(), closed_map(properties));
}

static json_t *mapping_schema(unsigned scope)
{
	json_t *properties = json_object();

	for (const struct workflow_key *key = workflow_keys(); key->name; key++) {
		json_t *schema;

		if (!(key->scope & scope))
			continue;
		schema = described(key->type == KEY_FORMER && scope == KEY_IN_FILE ? scalar() : key_schema(key),
				   key->about);
		add_spelling(properties, key->name, '_', schema);
		if (key->option || key->type == KEY_SOURCE || key->type == KEY_FORMER)
			add_spelling(properties, key->name, '-', schema);
		json_decref(schema);
	}
	return closed_map(properties);
}

json_t *workflow_schema(void)
{
	json_t *schema = json_pack("{s:s, s:s, s:[s], s:{s:{}, s:{}}}", "$schema",
				   "http://json-schema.org/draft-07/schema#", "title", "dtss workflow", "required",
				   "tasks", "patternProperties", "^x-", "^[$]schema$");
	json_t *file = mapping_schema(KEY_IN_FILE);

	json_object_update(schema, file);
	json_decref(file);
	json_object_set_new(schema, "definitions",
			    json_pack("{s:o}", "task", either(command(), mapping_schema(KEY_IN_TASK))));
	return schema;
}

int command_schema(struct cli *cli)
{
	json_t *schema = workflow_schema();
	int rc = json_dumpf(schema, stdout, JSON_INDENT(2));

	(void)cli;
	putchar('\n');
	json_decref(schema);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
