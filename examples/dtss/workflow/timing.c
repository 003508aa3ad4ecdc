/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/timing.h"

#include <string.h>
#include "common/nearest.h"
#include "dtss/workflow/reader.h"

/* A file must mean the same on every machine and every day, so the local zone, directory and time play no part. */
#define EXAMPLE "{cron: \"30 2 * * *\", tz: Europe/Berlin}"
#define KEY_SIZE 32

const struct json_field *timing_option(size_t index)
{
	const struct json_shape *const shapes[] = { &json_schedule, &json_schedule_asked };

	for (size_t s = 0; s < LENGTH(shapes); s++)
		for (const struct json_field *f = shapes[s]->fields; f < shapes[s]->fields + shapes[s]->count; f++)
			if (f->option.name && strcmp(f->name, "each") != 0 && index-- == 0)
				return f;
	return NULL;
}

static const struct json_field *find_option(const struct workflow *w, const struct node *key)
{
	char name[KEY_SIZE];
	struct nearest near = { name, NULL, 0 };

	snprintf(name, sizeof name, "%s", key->text);
	for (char *at = name; (at = strchr(at, '_'));)
		*at = '-';
	for (size_t i = 0; timing_option(i); i++) {
		if (strcmp(timing_option(i)->option.name, name) == 0)
			return timing_option(i);
		nearest_try(&near, timing_option(i)->option.name);
	}
	if (strcmp(name, "on-each") == 0)
		(void)workflow_wrong(w, key, "schedule: %s requires a single command, not a workflow", key->text);
	else if (workflow_key_find(name))
		(void)workflow_wrong(w, key,
				     "%s cannot be set under \"schedule:\"; move it to the top level or into a task",
				     key->text);
	else if (near.best || strstr(name, "zone"))
		(void)workflow_wrong(w, key, "schedule: unknown key \"%s\" (did you mean %s?)", key->text,
				     near.best ? near.best : "tz");
	else
		(void)workflow_wrong(w, key, "schedule: unknown key \"%s\"; see dtss_workflow(5)", key->text);
	return NULL;
}

static int take_time(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	const char *tz = json_string_value(json_object_get(schedule, "tz"));

	if (!strchr(text, '-'))
		return problem_set(p, DTSS_E_INVALID, "expected a date and a time, such as \"2027-01-05 03:00\"");
	return json_time_take(p, schedule, field->name, text, tz ? tz : "UTC");
}

static int take_pattern(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	if (text[0] != '/')
		return problem_set(p, DTSS_E_INVALID, "expected an absolute path, such as /in/*.csv");
	if (field->take(p, schedule, field, text) != 0)
		return -1;
	if (text[strlen(text) - 1] != '/' &&
	    strcmp(strchr(json_string_value(json_object_get(schedule, "signal")), '/'), text) != 0)
		return problem_set(p, DTSS_E_INVALID, "%s is a directory; end it with / to watch all its files", text);
	return 0;
}

static int take(struct problem *p, json_t *schedule, const struct json_field *field, const char *text)
{
	if (!text[0])
		return problem_set(p, DTSS_E_INVALID, "the value must not be empty");
	if (json_object_get(schedule, field->name))
		return problem_set(p, DTSS_E_INVALID, "another key already sets the schedule's %s; remove one of them",
				   field->name);
	if (field->kind == &kind_time)
		return take_time(p, schedule, field, text);
	if (strcmp(field->option.name, "on-file") == 0)
		return take_pattern(p, schedule, field, text);
	return (field->take ? field->take : field->kind->take)(p, schedule, field, text);
}

static int read_option(struct workflow *w, const struct node *key, const struct node *value)
{
	const struct json_field *field = find_option(w, key);
	struct problem p = { 0 };
	json_t *text;
	int rc;

	if (!field || node_is_absent(value))
		return field ? 0 : -1;
	if (value->kind != NODE_TEXT)
		return workflow_wrong(w, value, "%s: expected %s as one string, not a list or a mapping", key->text,
				      field->option.value);
	text = parameters_text(w, value, TEXT_VALUE);
	if (!text)
		return -1;
	rc = take(&p, w->schedule, field, json_string_value(text));
	json_decref(text);
	return rc == 0 ? 0 : workflow_wrong(w, value, "%s: %s", key->text, p.sentence);
}

int timing_read(struct workflow *w)
{
	const struct node *map = tree_get(w->tree.top, "schedule");

	if (!map || (node_is_absent(map) && !node_is_empty(map)))
		return 0;
	w->schedule = json_object();
	if (map->kind == NODE_TEXT && !node_is_empty(map))
		return read_option(w, &(struct node){ .text = "cron" }, map);
	for (int is_zone = 1; map->kind == NODE_MAP && is_zone >= 0; is_zone--) /* Times are read in the zone. */
		for (size_t i = 0; i < map->count; i += 2)
			if ((strcmp(map->items[i]->text, "tz") == 0) == is_zone &&
			    read_option(w, map->items[i], map->items[i + 1]) != 0)
				return -1;
	if (json_object_get(w->schedule, "cron") || json_object_get(w->schedule, "signal"))
		return 0;
	return workflow_wrong(w, map,
			      "schedule: expected a mapping with cron, every, on_signal or on_file, such as " EXAMPLE);
}
