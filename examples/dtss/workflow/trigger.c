/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "common/rfc3339.h"
#include "common/zoneinfo.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* The variables that a schedule gives its runs, for a workflow that is run once from the command line. */

#define SLOT "DTSS_SLOT"
#define SLOT_LOCAL "DTSS_SLOT_LOCAL"
#define SECOND_NS INT64_C(1000000000)

static const struct variable {
	const char *name, *example;
	int is_time;
} variables[] = {
	{ SLOT, "2027-01-05T03:00:00Z", 1 },
	{ SLOT_LOCAL, "2027-01-05T03:00:00+09:00", 1 },
	{ "DTSS_PAYLOAD", "TEXT", 0 },
	{ "DTSS_FILE", "PATH", 0 },
};

/* ---- the tasks that read a variable ---- */

static int follows(const char *text, const char *at, const char *prefix)
{
	return (size_t)(at - text) >= strlen(prefix) && strncmp(at - strlen(prefix), prefix, strlen(prefix)) == 0;
}

/* Returns 1 for a use such as ${NAME:-today}, [ -z "$NAME" ], NAME=value or os.environ.get("NAME"). rest follows the name. */
static int expects_absence(const char *text, const char *name, const char *rest)
{
	static const char *const tests[] = { "-n \"$", "-z \"$", "-n \"${", "-z \"${", "-v ", "get(\"", "get('" };

	for (size_t i = 0; i < LENGTH(tests); i++)
		if (follows(text, name, tests[i]))
			return 1;
	if (follows(text, name, "{"))
		return strspn(rest + (*rest == ':'), "-+=") > 0;
	return *rest == '=' && !follows(text, name, "$");
}

/* The first use decides, because it may set the variable for the others. */
static int needs_variable(const json_t *task, const char *name)
{
	const json_t *argv = json_object_get(task, "argv");

	for (size_t i = 0; i <= json_array_size(argv); i++) {
		const char *word = i == 0 ? task_condition(task) : json_string_value(json_array_get(argv, i - 1));

		for (const char *at = word; at && (at = strstr(at, name)); at++) {
			const char *rest = at + strlen(name);

			if (strspn(rest, IDENTIFIER) == 0 && (at == word || !strchr(IDENTIFIER, at[-1])))
				return !expects_absence(word, at, rest);
		}
	}
	return 0;
}

/* A schedule that watches files puts the path in place of each argument {}. */
static int needs_path(const struct workflow *w, const json_t *task)
{
	return strncmp(task_text(w->schedule, "signal"), DTSS_SIGNAL_FILE, strlen(DTSS_SIGNAL_FILE)) == 0 &&
	       json_lists(task, "argv", "{}");
}

static int lacks(const json_t *task, const struct variable *v)
{
	return !json_object_get(json_object_get(task, "env"), v->name);
}

/* With "match: time", a task would wait in vain for a run at this very second. Without the time, the scheduler refuses it. */
static int receives(const struct workflow *w, const json_t *task, const struct variable *v)
{
	const int uses_time = json_object_get(task, "argv") || json_task_has_image(task) ||
			      json_object_get(task, "after_run");

	if (!lacks(task, v) || (v->is_time && json_is_true(json_object_get(task, "after_run_same_time"))))
		return 0;
	return (v->is_time && w->schedule && uses_time) || needs_variable(task, v->name);
}

/* ---- the values ---- */

/* Sets both variables for the time, in the schedule's zone. Returns 0, or -1 after printing an error. */
static int set_times(const struct workflow *w, int64_t ns, json_t *values)
{
	const char *tz = json_string_value(json_object_get(w->schedule, "tz"));
	char text[RFC3339_LEN];
	struct problem problem;
	struct zoneinfo zone;
	int minutes = 0;

	if (tz && strcmp(tz, "UTC") != 0) {
		if (zoneinfo_open(&zone, tz, &problem) != 0)
			return workflow_wrong(w, tree_get(w->tree.top, "schedule"), "%s", problem.sentence);
		minutes = dtss_zone_offset(&zone.zone, ns) / 60;
		zoneinfo_close(&zone);
	}
	rfc3339_format(text, ns, 0);
	json_object_set_new(values, SLOT, json_string(text));
	rfc3339_format(text, ns + SECOND_NS * 60 * minutes, 0);
	json_object_set_new(values, SLOT_LOCAL,
			    json_sprintf("%.*s%c%02d:%02d", (int)strlen(text) - 1, text, minutes < 0 ? '-' : '+',
					 abs(minutes) / 60, abs(minutes) % 60));
	return 0;
}

/* A time from --env takes precedence over that of a scheduled task that calls dtss, and that over the present. */
static int choose_values(const struct workflow *w, int inherits, json_t *values)
{
	const json_t *given = json_object_get(w->env, json_object_get(w->env, SLOT_LOCAL) ? SLOT_LOCAL : SLOT);
	int64_t ns = dtss_now().wall_ns;

	for (const struct variable *v = variables; inherits && v < variables + LENGTH(variables); v++)
		if (getenv(v->name) && !(given && v->is_time))
			json_object_set_new(values, v->name, json_string(getenv(v->name)));
	if (!w->schedule || json_object_get(values, SLOT) || json_object_get(values, SLOT_LOCAL))
		return 0;
	if (given && rfc3339_parse(json_string_value(given), &ns) != 0)
		return 0; /* The other variable cannot be derived, for example from a date. */
	return set_times(w, ns, values);
}

/* A task's variables count for its key, so a repeated submission must have those of the first one, or lack them as it did. */
static void repeat_value(const struct workflow *w, const struct variable *v, json_t *values)
{
	json_t *stored = NULL, *task, *value;
	size_t i;

	json_array_foreach (w->tasks, i, task) {
		if (receives(w, task, v)) {
			stored = refusal_repeated_task(w->name, task_text(task, "name"));
			break;
		}
	}
	value = json_object_get(json_object_get(stored, "env"), v->name);
	if (value)
		json_object_set(values, v->name, value);
	else if (stored)
		json_object_del(values, v->name);
	json_decref(stored);
}

/* ---- the tasks ---- */

/* Tasks may share their env and argv, so these two functions replace the member. */
static void set_variable(json_t *task, const char *name, json_t *value)
{
	json_t *env = json_object_get(task, "env") ? json_copy(json_object_get(task, "env")) : json_object();

	json_object_set(env, name, value);
	json_object_set_new(task, "env", env);
}

static void put_path(json_t *task, json_t *path)
{
	json_t *argv = json_copy(json_object_get(task, "argv"));

	for (size_t i = 0; i < json_array_size(argv); i++)
		if (strcmp(json_string_value(json_array_get(argv, i)), "{}") == 0)
			json_array_set(argv, i, path);
	json_object_set_new(task, "argv", argv);
}

/* A repeated submission keeps a {} that the first one has kept. */
static int keeps_placeholder(const struct workflow *w, const json_t *task)
{
	json_t *stored = refusal_repeated_task(w->name, task_text(task, "name"));
	const int keeps = json_lists(stored, "argv", "{}");

	json_decref(stored);
	return keeps;
}

static void supply_task(struct workflow *w, size_t at, const json_t *values)
{
	json_t *task = json_array_get(w->tasks, at), *path;

	for (const struct variable *v = variables; v < variables + LENGTH(variables); v++) {
		if (json_object_get(values, v->name) && receives(w, task, v))
			set_variable(task, v->name, json_object_get(values, v->name));
		if (lacks(task, v) && needs_variable(task, v->name))
			workflow_refuse(w, w->said[at], DTSS_WARNING_UNSET_VARIABLE,
					"%s is set only when a schedule starts the workflow; add --env %s=%s", v->name,
					v->name, v->example);
	}
	path = json_object_get(json_object_get(task, "env"), "DTSS_FILE");
	if (!path && needs_path(w, task))
		workflow_refuse(w, w->said[at], REFUSE_ALWAYS,
				"{} stands for the file that starts the schedule; add --env DTSS_FILE=PATH");
	else if (needs_path(w, task) && !keeps_placeholder(w, task))
		put_path(task, path);
	workflow_assign_refusals(w, task);
}

int trigger_supply(struct workflow *w, int inherits)
{
	json_t *values = json_object();
	const int rc = choose_values(w, inherits, values);

	for (size_t v = 0; rc == 0 && v < LENGTH(variables); v++)
		repeat_value(w, &variables[v], values);
	for (size_t i = 0; rc == 0 && i < json_array_size(w->tasks); i++)
		supply_task(w, i, values);
	json_decref(values);
	return rc;
}
