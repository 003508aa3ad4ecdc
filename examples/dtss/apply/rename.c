/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <string.h>
#include "dtss/view/view.h"

/* Workflows with renamed_from. The scheduler renames them; the rest of dtss apply sees an update of the new name. */

const char *apply_new_name(json_t *definitions, const char *former)
{
	const char *name;
	json_t *definition;

	json_object_foreach (former[0] ? definitions : NULL, name, definition)
		if (strcmp(task_text(definition, "renamed_from"), former) == 0)
			return name;
	return NULL;
}

static int take_rename(struct deployment *d, const char *name, json_t *wanted)
{
	const char *former = task_text(wanted, "renamed_from"), *path = task_text(d->paths, name);
	const char *rival = apply_new_name(d->wanted, former);
	json_t *stored = json_object_get(d->stored, name) ? NULL : json_object_get(d->stored, former);

	if (rival && strcmp(rival, name) != 0) {
		say("%s: renamed_from: %s also has the former name %s", path, task_text(d->paths, rival), former);
		return -1;
	}
	if (json_object_get(d->wanted, former) && stored) {
		say("%s: renamed_from: %s still defines the schedule %s; to reuse that name, deploy the rename first",
		    path, task_text(d->paths, former), former);
		return -1;
	}
	if (json_object_get(d->wanted,
			    former)) /* In a first deployment, it could take over the other file's schedule. */
		return json_object_del(wanted, "renamed_from");
	if (!stored && !json_object_get(d->stored, name))
		say("%s: renamed_from: there is no schedule %s, so %s starts without runs", path, former, name);
	if (!stored)
		return 0;
	(void)json_object_set(d->paused, name, json_object_get(d->paused, former));
	(void)json_object_del(d->gone, former);
	return json_object_set(d->stored, name, stored) == 0 ? json_object_del(d->stored, former) : out_of_memory();
}

int apply_take_renames(struct deployment *d)
{
	const char *name;
	json_t *wanted;

	json_object_foreach (d->wanted, name, wanted)
		if (json_object_get(wanted, "renamed_from") && take_rename(d, name, wanted) != 0)
			return -1;
	return 0;
}

/* Returns a copy of the tasks without their references to the schedule's own name. */
static json_t *nameless_tasks(const json_t *definition)
{
	json_t *tasks = json_deep_copy(json_object_get(definition, "tasks")), *task;
	size_t i;

	json_array_foreach (tasks, i, task) {
		(void)json_object_del(task, "after_group");
		if (strcmp(task_text(task, "after_run"), task_text(definition, "name")) == 0)
			(void)json_object_del(task, "after_run");
	}
	return tasks;
}

void apply_suggest_rename(const struct deployment *d, const char *added)
{
	const json_t *checked = json_object_get(d->checked, added);
	json_t *tasks = nameless_tasks(checked), *stored;
	const char *name;

	json_object_foreach (d->stored, name, stored) {
		json_t *others = json_object_get(d->wanted, name) ||
						 (d->cli->prune && !json_object_get(d->gone, name)) ?
					 NULL :
					 nameless_tasks(stored);

		if (json_equal(tasks, others) && strcmp(task_text(stored, "cron"), task_text(checked, "cron")) == 0)
			say("%s: the new schedule %s equals %s; if you renamed it, add \"renamed_from: %s\" to keep its runs, "
			    "its paused state and the tasks that wait for it; after a deployment without that key, first "
			    "deploy the old file again with --prune",
			    task_text(d->paths, added), added, name, name);
		json_decref(others);
	}
	json_decref(tasks);
}
