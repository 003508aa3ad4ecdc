/* SPDX-License-Identifier: MIT */
#include <dtss/graph.h>
#include <string.h>
#include "codec/pass.h"
#include "codec/problem.h"
#include "codec/schedule_record.h"
#include "codec/spec.h"

/*
 * The task list of a workflow schedule. Anything that the engine would reject at every run is rejected here, when the
 * schedule is defined and somebody reads the error.
 */
#define WORKFLOW_NAME_LEN_MAX (DTSS_LABEL_VALUE_LEN_MAX - 16) /* A group name adds "@" and a task ID. */
#define WORKFLOW_LABELS_MAX (DTSS_LABELS_MAX - 5)             /* schedule, slot, group, turn, and one for an array */

const struct dtss_task_spec *plan_task(const struct dtss_schedule *def, size_t index)
{
	/* The elements have the size that the calling program was compiled with. */
	return (const void *)((const char *)def->task + index * def->task->size);
}

static int check_name(const struct dtss_schedule *def, size_t index, const char *name, struct dtss_problem *problem)
{
	size_t i;

	if (name[0] == '\0')
		return problem_say(problem, DTSS_E_INVALID, "task.name", "a name for each task of a workflow", index);
	for (i = 0; i < index; i++)
		if (strcmp(plan_task(def, i)->name, name) == 0)
			return problem_say(problem, DTSS_E_INVALID, "task.name",
					   "a name that is unique in the workflow", index);
	return 0;
}

static int check_task(const struct dtss_schedule *def, size_t index, const struct dtss_task_spec *task,
		      struct dtss_problem *problem)
{
	size_t i;

	if (task->key != NULL)
		return problem_say(problem, DTSS_E_INVALID, "task.key", "no key, because each run has new tasks",
				   index);
	if (task->not_before_ns != 0)
		return problem_say(problem, DTSS_E_INVALID, "task.not_before",
				   "no start time, because it would be the same for every run", index);
	if (task->array_of != 0)
		return problem_say(problem, DTSS_E_INVALID, "task.array_of", "0", index);
	if (task->after_group != NULL && strcmp(task->after_group, def->name) != 0)
		return problem_say(problem, DTSS_E_INVALID, "task.after_group",
				   "the schedule's name, which stands for the group of each run", index);
	if (task->label_count > WORKFLOW_LABELS_MAX || slot_label(task, SLOT_LABEL) != NULL ||
	    slot_label(task, SLOT_LABEL_SCHEDULE) != NULL || slot_label(task, DTSS_LABEL_GROUP) != NULL)
		return problem_say(problem, DTSS_E_INVALID, "task.labels",
				   "at most 27 labels, none named \"schedule\", \"slot\" or \"group\"", index);
	for (i = 0; i < task->after_count; i++)
		if (!spec_is_sibling(task->after[i].task.v, def->task_count))
			return problem_say(problem, DTSS_E_INVALID, "task.after",
					   "only other tasks of the same workflow", index);
	return check_name(def, index, task->name, problem);
}

int plan_check_workflow(const struct dtss_schedule *def, struct dtss_problem *problem)
{
	struct dtss_graph_node nodes[DTSS_SCHEDULE_TASKS_MAX];
	struct dtss_graph_problem found;
	struct dtss_task_spec task;
	int error = 0;
	size_t i;

	if (def->task_count > DTSS_SCHEDULE_TASKS_MAX)
		return problem_say(problem, DTSS_E_TOO_BIG, "tasks", "at most 1000 tasks in a scheduled workflow", 0);
	if (def->each != NULL)
		return problem_say(problem, DTSS_E_INVALID, "each", "no \"each\" in a schedule for a workflow", 0);
	if (strlen(def->name) > WORKFLOW_NAME_LEN_MAX)
		return problem_say(problem, DTSS_E_INVALID, "name", "at most 239 bytes in a schedule for a workflow",
				   0);
	for (i = 0; i < def->task_count; i++) {
		if (plan_task(def, i)->size != def->task->size || spec_resolve(&task, plan_task(def, i)) != 0)
			return problem_say(problem, DTSS_E_INVALID, "size", "the same valid size in every task", i);
		error = spec_check_scheduled(&task, problem);
		if (error == 0)
			error = check_task(def, i, &task, problem);
		if (error != 0)
			return problem_say(problem, error, problem->field, problem->expected, i);
	}
	if (dtss_graph_check(def->task, def->task_count, DTSS_GRAPH_ONE_GROUP, nodes, &found) != 0)
		return problem_say(problem, DTSS_E_INVALID, "task.after", found.expected, found.task);
	if (plan_encode(def, NULL, 0) > DTSS_SCHEDULE_BYTES_MAX)
		return problem_say(problem, DTSS_E_TOO_BIG, "tasks", "at most 1 MiB in total in a scheduled workflow",
				   0);
	return error;
}

int plan_decode_workflow(struct plan *plan, const void *data, size_t len, const struct dtss_mem *mem)
{
	struct pass p;

	memset(&p, 0, sizeof p);
	block_init(&p.b);
	(void)pass_workflow(&p, data, len, plan->def.task_count, 1);
	if (p.in.failed)
		return DTSS_E_VERSION;
	if (block_alloc(&p.b, mem) != 0)
		return DTSS_E_NOMEM;
	plan->task = pass_workflow(&p, data, len, plan->def.task_count, 1);
	return p.in.failed ? DTSS_E_VERSION : 0;
}
