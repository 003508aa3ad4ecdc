/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/order.h"

#include <stdlib.h>
#include "dtss/client/again.h"
#include "dtss/client/prefetch.h"
#include "dtss/view/view.h"

/* Finds the start of the task's lineage. Returns 1 if the task has dependencies. Errors are left to the operation itself. */
static int look_up(const struct cli *cli, struct ordered_task *task)
{
	struct call call = { .quiet = 1 };
	json_int_t before = task->id;
	int depends = 0;

	do {
		task->first = before;
		if (call_ask_task(cli, &call, task->first) != 0)
			break;
		depends |= json_array_size(json_object_get(call.json, "after")) > 0 ||
			   *task_text(call.json, "after_group");
		before = task_number(call.json, "retry_of");
	} while (before > 0 && before < task->first);
	call_fini(&call);
	return depends;
}

/* A task is first submitted after its dependencies, so this is a topological order. */
static int oldest_first(const void *a, const void *b)
{
	const struct ordered_task *x = a, *y = b;

	return x->first != y->first ? (x->first > y->first) - (x->first < y->first) : x->operand - y->operand;
}

static int newest_first(const void *a, const void *b)
{
	return oldest_first(b, a);
}

struct ordered_task *order_operands(struct cli *cli, enum task_order order)
{
	size_t count = (size_t)cli->operand_count;
	struct ordered_task *tasks = calloc(count + 1, sizeof *tasks);
	int depends = 0;

	if (!tasks)
		abort();
	for (int i = 0; i < cli->operand_count; i++) {
		prefetch_operands(cli, i, "", NULL);
		tasks[i].operand = i;
		tasks[i].id = operand_id(cli, cli->operands[i]);
		if (count > 1 && tasks[i].id != 0)
			depends |= look_up(cli, &tasks[i]);
	}
	if (depends)
		qsort(tasks, count, sizeof *tasks, order == ORDER_DEPENDENCIES_FIRST ? oldest_first : newest_first);
	return tasks;
}
