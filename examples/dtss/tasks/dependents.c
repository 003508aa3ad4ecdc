/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/dependents.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

struct search {
	const char *parent;
	json_t *found; /* The names are IDs. */
};

static void add_id(json_t *ids, json_int_t id)
{
	char name[24];

	snprintf(name, sizeof name, "%lld", (long long)id);
	if (id > 0)
		(void)json_object_set_new(ids, name, json_null());
}

int dependents_add_parent(json_t *parents, json_int_t id, const json_t *task)
{
	if (json_object_size(parents) >= DEPENDENTS_PARENTS_MAX)
		return 1;
	add_id(parents, task_number(task, "array_of"));
	add_id(parents, id);
	return 0;
}

static int take_parent(void *parents, json_t *task)
{
	return dependents_add_parent(parents, task_number(task, "id"), task);
}

json_t *dependents_find_parents(const struct cli *cli)
{
	struct cli chosen = filter_for_retry(cli);
	json_t *parents = json_object();

	pages_each_for_hint(&chosen, clock_ms() + DEPENDENTS_MS_MAX, take_parent, parents);
	return parents;
}

static int take_dependent(void *ctx, json_t *task)
{
	const struct search *s = ctx;
	const json_int_t parent = strtoll(s->parent, NULL, 10);
	const json_t *dependency;
	size_t i;

	json_array_foreach (json_object_get(task, "after"), i, dependency)
		if (json_integer_value(dependency) == parent && task_after_when(task, i) == DTSS_AFTER_ANY)
			add_id(s->found, task_number(task, "id"));
	return json_object_size(s->found) >= DEPENDENTS_NAMED_MAX;
}

void dependents_report(const struct cli *cli, json_t *parents)
{
	const uint64_t until_ms = clock_ms() + DEPENDENTS_MS_MAX;
	struct search s = { .found = json_object() };
	char ids[DEPENDENTS_NAMED_MAX * 24] = "";
	const char *id;
	json_t *unused;

	json_object_foreach (parents, s.parent, unused) {
		struct cli finished = *cli;

		finished.filter_count = 0;
		(void)filter_set(&finished, "depends_on", s.parent);
		(void)filter_set(&finished, "state", "succeeded,failed");
		(void)filter_set(&finished, "retried", "no");
		(void)filter_set(&finished, "indices", "no");
		if (json_object_size(s.found) < DEPENDENTS_NAMED_MAX && clock_ms() < until_ms)
			pages_each_for_hint(&finished, until_ms, take_dependent, &s);
	}
	json_object_foreach (s.found, id, unused)
		snprintf(ids + strlen(ids), sizeof ids - strlen(ids), " %s", id);
	if (ids[0] && fflush(stdout) == 0)
		say("finished dependents keep the results that they computed before this retry; to repeat %s, run dtss retry%s",
		    json_object_size(s.found) < DEPENDENTS_NAMED_MAX ? "them" : "the first of them", ids);
	json_decref(s.found);
}
