/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <string.h>

/* Options only append to arrays, so the copy can share them. */
static json_t *snapshot(json_t *object)
{
	json_t *copy = json_object(), *value;
	const char *name;

	json_object_foreach (object, name, value)
		json_object_set_new(copy, name, json_is_object(value) ? json_copy(value) : json_incref(value));
	return copy;
}

/* Returns the name of a member of before that has another value in after, or NULL. */
static const char *replaced(json_t *before, const json_t *after)
{
	const char *name, *found = NULL;
	json_t *value;

	json_object_foreach (before, name, value) {
		const json_t *now = json_object_get(after, name);

		if (json_is_object(value) && json_is_object(now))
			found = replaced(value, now);
		else if (now && now != value && !json_equal(now, value))
			found = name;
		if (found)
			break;
	}
	return found;
}

/* The connection options are exempt, because an alias may set one before the command and the user another after it. */
static int takes_one_value(const struct option_def *def, const struct json_field *field)
{
	if (field && strcmp(field->name, "tags") == 0)
		return 0; /* Each --on adds a tag. */
	return !option_is_global(def) && !strstr(def->help, "(repeatable)");
}

/* Notes the value, and returns the one that the option had before, or NULL. */
static const char *earlier_value(const char *name, const char *value)
{
	static struct {
		const char *name, *value;
	} given[COMMAND_OPTIONS_MAX];
	size_t i = 0;

	while (i < COMMAND_OPTIONS_MAX - 1 && given[i].name && strcmp(given[i].name, name) != 0)
		i++;
	if (given[i].name)
		return given[i].value;
	given[i].name = name;
	given[i].value = value;
	return NULL;
}

const char *option_set_once(const struct option_arg *arg)
{
	struct cli *cli = arg->ctx;
	json_t *object = cli->set, *before;
	const char *name = arg->def->name, *value = arg->value, *refusal, *earlier, *member;
	const struct json_field *field = command_field(cli, name, &object);

	(void)json_object_set_new(cli->given, name, value ? json_string_nocheck(value) : json_true());
	if (!value)
		return arg->def->set(arg);
	before = snapshot(object);
	refusal = arg->def->set(arg);
	earlier = refusal || !takes_one_value(arg->def, field) ? NULL : earlier_value(name, value);
	member = refusal || earlier ? NULL : replaced(before, object);
	if (earlier && strcmp(earlier, value) != 0) {
		snprintf(cli->problem.sentence, sizeof cli->problem.sentence,
			 "this option takes one value, but it was given both \"%.64s\" and \"%.64s\"", earlier, value);
		refusal = cli->problem.sentence;
	} else if (member && strcmp(member, "not_before") == 0) {
		refusal = "--at, --in and --not-before all set the start time; give only one of them";
	} else if (member) {
		snprintf(cli->problem.sentence, sizeof cli->problem.sentence,
			 "an earlier option has set %.64s to another value; remove one of the two", member);
		refusal = cli->problem.sentence;
	}
	json_decref(before);
	return refusal;
}
