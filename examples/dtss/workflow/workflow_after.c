/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "dtss/files/files.h"
#include "dtss/spec/fresh_tasks.h"
#include "dtss/view/view.h"

/* Turns the dependencies in a file into those of a request, and finds the line of a problem that the library reports. */
#define WHEN(name, value, text) text,
static const char *const whens[] = { DTSS_AFTER_WHEN_MAP(WHEN) };

static int is_id(const char *name)
{
	return name[0] && !name[strspn(name, "0123456789")];
}

static int unknown(const struct workflow *w, size_t task, const char *key, const char *name, const json_t *names)
{
	const struct node *at = workflow_place(w, task, key);
	struct nearest near = { name, NULL, 0 };
	const char *known, *colon = strchr(name, ':');
	struct problem p;
	json_t *index;

	if (colon && (is_id(colon + 1) || json_object_get(names, colon + 1)) && json_after_kind(&p, name) != 0)
		return workflow_wrong(w, at, "%s", p.sentence);
	json_object_foreach ((json_t *)names, known, index)
		nearest_try(&near, known);
	return workflow_wrong(w, at, "%s: this file has no task named %s%s%s%s", key, name,
			      near.best ? " (did you mean " : "", near.best ? near.best : "",
			      near.best                    ? "?)" :
			      strcmp(key, "for_each") == 0 ? "; name a task that writes the items to $DTSS_RESULT" :
			      strpbrk(name, ", ")          ? "; write several dependencies as a list, such as [a, b]" :
							     "");
}

/* Names become what cannot be taken for an id; what is none, is one. */
static int name_all(struct workflow *w, size_t task, const json_t *names)
{
	json_t *after = json_object_get(json_array_get(w->tasks, task), "after"), *element;
	size_t i;

	json_array_foreach (after, i, element) {
		const char *name = json_string_value(element),
			   *when = json_string_value(json_object_get(element, "when"));

		if (!name) {
			name = workflow_awaited(element);
		} else if (!json_object_get(names, name)) { /* else it only looks as if there were a word in front */
			uint8_t prefix;

			name = json_after_split(name, &prefix);
			when = whens[prefix];
		}
		if (!when && !strchr(name, ':') && !is_id(name) && json_object_get(names, name))
			continue; /* A plain name is the cheapest to send and to read. */
		if (json_object_get(names, name))
			json_array_set_new(after, i,
					   json_pack("{s:s, s:s}", "task", name, "when", when ? when : whens[0]));
		else if (when && json_is_object(element))
			return unknown(w, task, strcmp(when, "items") == 0 ? "for_each" : when, name, names);
		else if (!is_id(name))
			return unknown(w, task, "after", name, names);
	}
	return 0;
}

/* Adds the task's former names to the names. A rerun must be able to tell which task a stored name belongs to. */
static int claim_former_names(const struct workflow *w, size_t index, json_t *names)
{
	const json_t *task = json_array_get(w->tasks, index);
	const char *at = json_string_value(json_object_get(json_object_get(task, "labels"), DTSS_LABEL_RENAMED_FROM));
	char name[DTSS_NAME_LEN_MAX + 1];

	for (; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
		snprintf(name, sizeof name, "%.*s", (int)strcspn(at, ","), at);
		if (json_is_true(json_object_get(names, name)))
			return workflow_wrong(w, workflow_place(w, index, "renamed_from"),
					      "renamed_from: this file still has a task named %s", name);
		if (json_object_get(names, name))
			return workflow_wrong(w, workflow_place(w, index, "renamed_from"),
					      "renamed_from: %s is already a former name of task %s", name,
					      task_text(names, name));
		json_object_set(names, name, json_object_get(task, "name"));
	}
	return 0;
}

/* ---- the graph ---- */

/* An unmet notok: would skip the join, whereas else: only leaves its branch out. */
static void make_else(json_t *task, const struct dtss_task_spec *spec, size_t i)
{
	json_t *after = json_object_get(task, "after"), *element = json_array_get(after, i);

	((uint8_t *)spec->after_when)[i] = DTSS_AFTER_ELSE;
	if (json_object_get(task, "after_when"))
		(void)json_array_set_new(json_object_get(task, "after_when"), i, json_string("else"));
	else if (json_is_object(element))
		json_object_set_new(element, "when", json_string("else"));
	else
		json_array_set_new(after, i, json_sprintf("else:%s", workflow_awaited(element)));
}

static uint8_t when_of(const struct dtss_task_spec *spec, size_t i)
{
	return spec->after_when ? spec->after_when[i] : DTSS_AFTER_OK;
}

static int note_mistake(void *ctx, size_t task, uint32_t reason, const char *message)
{
	struct workflow *w = ctx;

	workflow_refuse(w, workflow_place(w, task, "after"), reason, "%s", message);
	workflow_assign_refusals(w, json_array_get(w->tasks, task));
	return 0;
}

static int check_graph(struct workflow *w, struct dtss_task_spec *specs, size_t count, struct dtss_graph_node *nodes)
{
	struct dtss_graph_problem problem;
	char text[SENTENCE_MAX * 3 / 4];

	for (size_t i = 0; i < count; i++)
		specs[i].after_group = i < count - (size_t)w->has_last ? NULL : "own";
	if (dtss_graph_check(specs, count, DTSS_GRAPH_ONE_GROUP | DTSS_GRAPH_STRICT, nodes, &problem) != 0) {
		const uint8_t when = when_of(&specs[problem.task], problem.dependency);
		const char *key = when == DTSS_AFTER_ITEMS ? "for_each" : when == DTSS_AFTER_JOIN ? "join" : "";

		key = workflow_place(w, problem.task, key) != w->said[problem.task] ? key : problem.field;
		dtss_graph_describe(specs, nodes, &problem, text, sizeof text);
		return workflow_wrong(w, workflow_place(w, problem.task, key), "%s: %s: expected %s",
				      specs[problem.task].name, key, text);
	}
	for (size_t i = 0; i < count; i++) {
		json_array_append(w->ordered, json_array_get(w->tasks, nodes[i].order));
		for (size_t k = 0; nodes[i].leads_to_join && k < specs[i].after_count; k++)
			if (when_of(&specs[i], k) == DTSS_AFTER_NOTOK)
				make_else(json_array_get(w->tasks, i), &specs[i], k);
	}
	return dtss_graph_warn(specs, count, DTSS_GRAPH_ONE_GROUP, nodes, note_mistake, w);
}

int workflow_after(struct workflow *w)
{
	const size_t count = json_array_size(w->tasks);
	struct json_reader r = { 0 };
	struct dtss_task_spec *specs = json_reader_alloc(&r, count, sizeof *specs);
	struct dtss_graph_node *nodes = json_reader_alloc(&r, count, sizeof *nodes);
	json_t *names = json_object(), *tasks = json_array(), *task;
	int rc = 0;
	size_t i;

	if (!specs || !nodes)
		tree_out_of_memory();
	json_array_foreach (w->tasks, i, task) {
		json_object_set_new(names, task_text(task, "name"), json_true());
		json_array_append_new(tasks, files_checkable(task));
	}
	for (i = 0; i < count && rc == 0; i++)
		rc = name_all(w, i, names);
	for (i = 0; i < count && rc == 0; i++)
		rc = claim_former_names(w, i, names);
	if (rc == 0 && json_read_tasks(&r, tasks, specs) != 0)
		rc = workflow_check(w) != 0 ? -1 : workflow_wrong(w, w->tree.top, "%s", r.problem.sentence);
	if (rc == 0)
		rc = check_graph(w, specs, count, nodes);
	json_reader_fini(&r);
	json_decref(tasks);
	json_decref(names);
	return rc;
}
