/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/saved_parameters.h"

#include <stdlib.h>
#include "dtss/output/warn.h"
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

/* The values may be confidential, so the message has only the name. */
int saved_parameters_compare(const struct cli *cli, const json_t *stored, const json_t *wanted)
{
	json_t *saved = saved_text(stored) ? json_loads(saved_text(stored), 0, NULL) : NULL, *parameter;
	size_t i;
	int rc = 0;

	json_array_foreach (json_object_get(wanted, "parameters"), i, parameter) {
		const char *name = task_text(parameter, "name");

		if (json_object_get(saved, name) && !json_object_get(json_object_get(cli->set, "set"), name) &&
		    !json_equal(json_object_get(saved, name), json_object_get(parameter, "value")))
			rc |= warn_request(json_array_get(json_object_get(wanted, "tasks"), 0),
					   DTSS_WARNING_LOST_PARAMETER,
					   "schedule %s was deployed with --set %s, and now returns to the default; "
					   "repeat that option, or give it the default value",
					   task_text(wanted, "name"), name);
	}
	json_decref(saved);
	return rc;
}
