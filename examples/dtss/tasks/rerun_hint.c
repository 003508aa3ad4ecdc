/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/rerun_hint.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/output/warn.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

struct search {
	const char *run;
	const json_t *chosen; /* the replacements by name; NULL: the whole group was retried */
	json_t *tries;        /* the tasks so far by ID; a dependency is listed before its dependents */
	json_t *reported;     /* the names that already have a hint */
};

static void print_hint(const char *run, const char *name, const json_t *task, int is_marked)
{
	const char *dependent = task_text(task, "name");
	json_t *words = json_pack("{s:[sssss*]}", "argv", "dtss", "rerun", run, is_marked ? "--task" : "--failed",
				  is_marked ? name : NULL);
	char command[COMMAND_TEXT_MAX];

	task_command(words, command, sizeof command);
	json_decref(words);
	if (is_marked)
		say("the marked task %s has no result, so %s gets no items; to process them, run %s", name, dependent,
		    command);
	else
		say("retrying %s does not repeat dependents such as %s, which become stale; to repeat them, wait for "
		    "the run to finish and run %s",
		    name, dependent, command);
}

static void check_dependency(const struct search *s, const json_t *task, const json_t *parent, int is_source)
{
	const char *name = task_text(parent, "name"), *state = task_text(task, "state");
	const json_t *replacement = json_object_get(s->chosen, name);
	const int is_marked = strcmp(task_substitute(replacement), "marked") == 0;
	const int was_met = task_is_allowed_failure(parent) || strcmp(task_text(parent, "state"), "succeeded") == 0;
	const int is_pending = strcmp(state, "blocked") == 0 || strcmp(state, "held") == 0 ||
			       (strcmp(state, "skipped") == 0 && !task_is_left_out(task));
	const int is_outdated = was_met && !is_pending && task_number(parent, "retried_by") > 0;

	if ((s->chosen && !replacement) || json_object_get(s->reported, name) || !(is_marked ? is_source : is_outdated))
		return;
	json_object_set_new(s->reported, name, json_true());
	print_hint(s->run, name, task, is_marked);
}

static const json_t *find_try(const struct search *s, json_int_t number)
{
	char id[24];

	snprintf(id, sizeof id, "%lld", (long long)number);
	return json_object_get(s->tries, id);
}

static int check_task(void *ctx, json_t *task)
{
	const struct search *s = ctx;
	const json_t *after = task_number(task, "retried_by") > 0 ? NULL : json_object_get(task, "after"), *element;
	char id[24];
	size_t i;

	json_array_foreach (after, i, element)
		check_dependency(s, task, find_try(s, json_integer_value(element)),
				 task_after_when(task, i) == DTSS_AFTER_ITEMS);
	snprintf(id, sizeof id, "%lld", (long long)task_number(task, "id"));
	return json_object_set(s->tries, id, task);
}

static void check_run(const struct cli *cli, const char *group, const json_t *chosen)
{
	json_t *run = group[0] ? runs_get(cli, group) : NULL;
	struct search s = { group, chosen, json_object(), json_object() };
	struct cli all = *cli;

	warn_accepted();
	all.advisory = 1;
	all.filter_count = 0;
	(void)filter_set(&all, "group", group);
	(void)filter_set(&all, "indices", "no");
	if (run)
		(void)pages_each(&all, PAGES_OLDEST, check_task, &s);
	json_decref(run);
	json_decref(s.tries);
	json_decref(s.reported);
}

void rerun_hint_group(const struct cli *cli, const char *group)
{
	check_run(cli, group, NULL);
}

void rerun_hint_tasks(const struct cli *cli, const json_t *tasks)
{
	json_t *groups = json_object(), *task, *chosen;
	const char *group;
	size_t i;

	json_array_foreach (tasks, i, task) {
		group = task_text(json_object_get(task, "labels"), DTSS_LABEL_GROUP);
		if (!json_object_get(groups, group))
			json_object_set_new(groups, group, json_object());
		json_object_set(json_object_get(groups, group), task_text(task, "name"), task);
	}
	json_object_foreach (groups, group, chosen)
		check_run(cli, group, chosen);
	json_decref(groups);
}
