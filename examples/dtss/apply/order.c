/* SPDX-License-Identifier: MIT */
#include "dtss/apply/apply.h"

#include <stdlib.h>
#include <string.h>
#include "common/json/json_schedule.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/view.h"

/*
 * The scheduler checks after_run in each request. If a schedule is stored after all that it waits for, directly or not,
 * then it sees only their final definitions, and no intermediate state has a cycle.
 */
struct frame {
	const char *name;
	size_t task; /* the next one to follow */
};

static const json_t *final_definition(const struct deployment *d, const char *name)
{
	return json_object_get(json_object_get(d->wanted, name) ? d->wanted : d->stored, name);
}

const char *apply_awaited(const struct deployment *d, const json_t *task)
{
	const char *name = task_text(task, "after_run"), *renamed;

	if (final_definition(d, name))
		return name;
	renamed = apply_new_name(d->wanted, name);
	renamed = renamed ? renamed : apply_new_name(d->stored, name);
	return renamed ? renamed : name;
}

static int is_pruned(const struct deployment *d, const char *name)
{
	return json_object_get(d->gone, name) != NULL;
}

/* The scheduler cannot check this in advance, because the target may not exist yet. */
static int check_cell(struct deployment *d, const char *name, const json_t *task, const char *target)
{
	const json_int_t own = json_object_get(d->cells, name) ? task_number(d->cells, name) : -1;
	json_int_t other = json_object_get(d->cells, target) ? task_number(d->cells, target) : -1;

	if (own >= 0 && !json_object_get(d->wanted, target)) {
		char *path = schedule_path(target, "");
		const int rc = path ? call_ask(d->cli, &d->call, "GET", path, NULL) : -1;

		free(path);
		if (rc != 0)
			return call_tell_quiet(d->cli, &d->call);
		other = cells_response_cell();
	}
	if (own < 0 || other < 0 || own == other)
		return 0;
	say("%s: %s: after_run: schedule %s is in cell %lld, but this workflow is in cell %lld; use a queue that is only in cell %lld",
	    task_text(d->paths, name), task_text(task, "name"), target, (long long)other, (long long)own,
	    (long long)other);
	return -1;
}

static int check_targets(struct deployment *d, const char *name)
{
	const json_t *definition = final_definition(d, name);
	const char *path = task_text(d->paths, name);

	for (size_t i = 0; !is_pruned(d, name) && i < json_schedule_task_count(definition); i++) {
		const json_t *task = json_schedule_task(definition, i);
		const char *target = apply_awaited(d, task);

		if (is_pruned(d, target))
			say("cannot prune schedule %s, because schedule %s waits for it with after_run", target, name);
		else if (target[0] && path[0] && !final_definition(d, target))
			say("%s: %s: after_run: there is no schedule %s", path, task_text(task, "name"), target);
		else if (target[0] && path[0] && !json_object_get(final_definition(d, target), "tasks"))
			say("%s: %s: after_run: schedule %s does not run a workflow", path, task_text(task, "name"),
			    target);
		else if (!target[0] || check_cell(d, name, task, target) == 0)
			continue;
		return -1;
	}
	return 0;
}

static int report_cycle(const struct frame *stack, size_t depth, const char *target)
{
	char text[SENTENCE_MAX] = "";
	size_t len = 0;

	for (size_t i = 0; i < depth && len < sizeof text; i++)
		if (len > 0 || strcmp(stack[i].name, target) == 0)
			len += (size_t)snprintf(text + len, sizeof text - len, "%s -> ", stack[i].name);
	say("after_run: the schedules would wait for each other in a cycle: %s%s", text, target);
	return -1;
}

/* A depth-first search. In done, a name is false while it is on the stack. */
static int add_in_order(struct deployment *d, struct frame *stack, json_t *done, const char *root)
{
	size_t depth = !json_object_get(done, root);

	stack[0] = (struct frame){ root, 0 };
	while (depth > 0) {
		struct frame *top = &stack[depth - 1];
		const json_t *definition = final_definition(d, top->name);
		const int is_done = top->task == json_schedule_task_count(definition);
		const json_t *task = json_schedule_task(definition, top->task++);
		const char *target = apply_awaited(d, task);

		if (json_object_set_new(done, top->name, json_boolean(is_done)) != 0 ||
		    (is_done && json_array_append_new(d->order, json_string(top->name)) != 0))
			return out_of_memory();
		depth -= (size_t)is_done;
		if (is_done || !final_definition(d, target) ||
		    (strcmp(target, top->name) == 0 && task_number(task, "after_run_offset_ms") < 0))
			continue;
		if (json_is_false(json_object_get(done, target)))
			return report_cycle(stack, depth, target);
		if (!json_object_get(done, target))
			stack[depth++] = (struct frame){ target, 0 };
	}
	return 0;
}

int apply_order(struct deployment *d)
{
	struct frame *stack = calloc(json_object_size(d->wanted) + json_object_size(d->stored) + 1, sizeof *stack);
	json_t *done, *value;
	const char *name;
	int rc = 0;

	if (!stack)
		return out_of_memory();
	done = json_object();
	json_object_foreach (d->wanted, name, value)
		rc |= check_targets(d, name);
	json_object_foreach (d->stored, name, value)
		if (!json_object_get(d->wanted, name))
			rc |= check_targets(d, name);
	json_object_foreach (d->wanted, name, value)
		if (rc == 0)
			rc = add_in_order(d, stack, done, name);
	json_object_foreach (d->gone, name, value)
		if (rc == 0)
			rc = add_in_order(d, stack, done, name);
	json_decref(done);
	free(stack);
	return rc;
}
