/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/saved_parameters.h"

#include <stdlib.h>
#include <string.h>
#include "dtss/view/view.h"

#define VARIABLE "DTSS_PARAMETERS"

static int is_valid(json_t *saved)
{
	const char *name;
	json_t *value;

	json_object_foreach (saved, name, value)
		if (!json_is_string(value))
			return 0;
	return json_is_object(saved);
}

static const char *saved_text(const json_t *definition)
{
	const json_t *env = json_object_get(json_array_get(json_object_get(definition, "tasks"), 0), "env");

	return json_string_value(json_object_get(env, VARIABLE));
}

int saved_parameters_load(struct cli *cli, const json_t *definition)
{
	const char *text = saved_text(definition);

	if (!text || cli->defaults)
		return 0;
	if (json_object_set_new(cli->set, "saved", json_loads(text, 0, NULL)) == 0 &&
	    is_valid(json_object_get(cli->set, "saved")))
		return 0;
	say("cannot read the schedule's earlier parameters from " VARIABLE "; add --set '' to discard them");
	return -1;
}

static int store(json_t *task, const json_t *values)
{
	char *text = json_dumps(values, JSON_COMPACT | JSON_SORT_KEYS);
	json_t *env = json_pack("{s:s}", VARIABLE, text);

	free(text);
	(void)json_object_update_missing(env, json_object_get(task, "env"));
	return json_object_set_new(task, "env", env) == 0 ? 0 : out_of_memory();
}

/* A parameter that is gone may have been renamed, and the new one would silently get its default. */
int saved_parameters_store(const struct cli *cli, const struct workflow *w)
{
	json_t *saved = json_object_get(cli->set, "saved"), *given = json_object_get(cli->set, "set"), *value;
	const char *name;

	json_object_foreach (saved, name, value) {
		if (json_object_get(w->parameters, name))
			continue;
		say("%s does not declare the parameter %s, but the schedule has a saved value for it; add "
		    "--set '' to discard all saved values, then --set NAME=VALUE for each one that you still "
		    "need",
		    w->path, name);
		return -1;
	}
	json_object_foreach (saved, name, value)
		if (!json_object_get(given, name))
			say("keeping the earlier --set value of %s", name);
	(void)json_object_update(saved, given);
	if (!saved && !given)
		return 0;
	return store(json_array_get(w->tasks, 0), saved ? saved : given);
}

static const json_t *find_parameter(const json_t *definition, const char *name)
{
	const json_t *parameter;
	size_t i;

	json_array_foreach (json_object_get(definition, "parameters"), i, parameter)
		if (strcmp(task_text(parameter, "name"), name) == 0)
			return parameter;
	return NULL;
}

/* Returns the name of a parameter that the wanted definition adds and leaves at its default, or NULL. */
static const char *added_default(const json_t *given, const json_t *stored, const json_t *wanted)
{
	const json_t *parameter;
	size_t i;

	json_array_foreach (json_object_get(wanted, "parameters"), i, parameter) {
		const char *name = task_text(parameter, "name");

		if (!find_parameter(stored, name) && !json_object_get(given, name))
			return name;
	}
	return NULL;
}

/* The values may be confidential, so the messages have only the names. */
int saved_parameters_compare(const struct cli *cli, const json_t *stored, const json_t *wanted)
{
	json_t *saved = saved_text(stored) && !cli->defaults ? json_loads(saved_text(stored), 0, NULL) : NULL, *value;
	const json_t *given = json_object_get(cli->set, "set");
	const char *added = added_default(given, stored, wanted), *name;
	int rc = 0;

	json_object_foreach (saved, name, value) {
		const json_t *parameter = find_parameter(wanted, name);

		if (parameter && !json_object_get(given, name) &&
		    !json_equal(value, json_object_get(parameter, "value"))) {
			say("schedule %s was deployed with --set %s, and would return to the default; "
			    "repeat --set %s=VALUE, or add --set '' to discard the earlier values",
			    task_text(wanted, "name"), name, name);
			rc = -1;
		} else if (!parameter && added) {
			say("schedule %s was deployed with --set %s, which its file no longer declares; if that is now "
			    "called %s, add --set %s=VALUE, and otherwise --set '' to discard the earlier values",
			    task_text(wanted, "name"), name, added, added);
			rc = -1;
		}
	}
	json_decref(saved);
	return rc;
}
