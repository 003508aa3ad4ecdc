/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <string.h>
#include "dtss/tasks/flow.h"
#include "dtss/tasks/view.h"

/* Checks each dependency against the task that it names, and prepares the branches that lead to a join. */

static int check_dependency(const struct workflow *w, size_t at, uint8_t when, const json_t *parent)
{
	const char *name = task_text(parent, "name");

	if (when == DTSS_AFTER_EACH && !task_is_array(parent))
		return workflow_wrong(w, workflow_place(w, at, "after"), "each:%s: that task is not an array", name);
	if (when == DTSS_AFTER_EACH && !task_is_array(json_array_get(w->tasks, at)))
		return workflow_wrong(w, workflow_place(w, at, "after"),
				      "each:%s: this task is not an array; give it the same %s as %s, "
				      "or write after: %s to wait for all indices",
				      name, task_has_items(parent) ? "for_each" : "array", name, name);
	if (when == DTSS_AFTER_ITEMS && task_is_array(parent))
		return workflow_wrong(w, workflow_place(w, at, "for_each"),
				      "for_each: %s is an array, which has no single result; give both tasks the same "
				      "for_each and add after: each:%s, or collect the results in a task between them",
				      name, name);
	if (when == DTSS_AFTER_ITEMS && !json_object_get(parent, "argv") && !json_object_get(parent, "image"))
		return workflow_wrong(w, workflow_place(w, at, "for_each"),
				      "for_each: %s has no command, so it lists no items", name);
	if (when == DTSS_AFTER_STARTED && task_condition(parent))
		return workflow_wrong(w, workflow_place(w, at, "after"),
				      "started:%s would be met before that task's command starts; "
				      "move the condition to a task that %s depends on",
				      name, name);
	return 0;
}

/* An unmet notok: would skip the join, whereas else: only leaves its branch out. */
static void make_else(json_t *task, size_t i)
{
	json_t *after = json_object_get(task, "after"), *element = json_array_get(after, i);

	if (json_object_get(task, "after_when"))
		(void)json_array_set_new(json_object_get(task, "after_when"), i, json_string("else"));
	else if (json_is_object(element))
		json_object_set_new(element, "when", json_string("else"));
	else
		json_array_set_new(after, i, json_sprintf("else:%s", workflow_awaited(element)));
}

/* joined has the names of the tasks whose skip would reach a join. It does not pass an any: dependency. */
static int visit(const struct workflow *w, size_t at, const json_t *names, json_t *joined)
{
	json_t *task = json_array_get(w->tasks, at), *element;
	const int is_joined = json_object_get(joined, task_text(task, "name")) != NULL;
	size_t i;

	json_array_foreach (json_object_get(task, "after"), i, element) {
		const char *name = workflow_awaited(element);
		const json_t *index = json_object_get(names, name);
		const uint8_t when = task_after_when(task, i);

		if (index &&
		    check_dependency(w, at, when, json_array_get(w->tasks, (size_t)json_integer_value(index))) != 0)
			return -1;
		if (is_joined && when == DTSS_AFTER_EXCEPT)
			return workflow_wrong(w, workflow_place(w, at, "after"),
					      "except:%s cannot lead to a join, which would be skipped whenever %s "
					      "succeeds; write else:%s",
					      name, name, name);
		if (is_joined && when == DTSS_AFTER_NOTOK)
			make_else(task, i);
		if (when == DTSS_AFTER_JOIN || (is_joined && when != DTSS_AFTER_ANY))
			json_object_set_new(joined, name, json_true());
	}
	return 0;
}

int flow_link(const struct workflow *w, const json_t *names)
{
	json_t *joined = json_object();
	int rc = 0;

	for (size_t i = json_array_size(w->ordered); rc == 0 && i-- > 0;) {
		const json_t *index = json_object_get(names, task_text(json_array_get(w->ordered, i), "name"));

		/* A final task has no index, and is at the same position in both lists. */
		rc = visit(w, index ? (size_t)json_integer_value(index) : i, names, joined);
	}
	json_decref(joined);
	return rc;
}
