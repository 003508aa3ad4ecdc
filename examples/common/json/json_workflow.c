/* SPDX-License-Identifier: MIT */
#include "common/json/json_schedule.h"

#include <stdio.h>
#include "common/json/json_zeros.h"

/* The tasks of a workflow schedule. They have no IDs yet, so dependencies are read and written as names. */

static int check_task(struct json_reader *r, const struct dtss_task_spec *task, size_t index)
{
	struct dtss_problem problem = { 0 };
	int rc = dtss_spec_check(task, &problem);

	if (rc == 0)
		return 0;
	(void)json_path_push(r, "", (long)index);
	if (problem.field[0])
		(void)json_path_push(r, problem.field, -1);
	return json_expected(r, rc, problem.expected);
}

static int workflow_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	const size_t count = json_array_size(value);
	struct dtss_schedule *schedule = base;
	struct dtss_task_spec *tasks;
	char expected[64];
	int rc;

	(void)field;
	if (count == 0 || count > DTSS_SCHEDULE_TASKS_MAX) {
		snprintf(expected, sizeof expected, "an array of 1 to %d tasks", DTSS_SCHEDULE_TASKS_MAX);
		return json_expected(r, count > 0 ? DTSS_E_TOO_BIG : DTSS_E_INVALID, expected);
	}
	tasks = json_reader_alloc(r, count, sizeof *tasks);
	rc = tasks ? json_read_tasks(r, value, tasks) : DTSS_E_NOMEM;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = check_task(r, &tasks[i], i);
	schedule->task = tasks;
	schedule->task_count = count;
	return rc;
}

/* The object form is the only one that fits every name, including "12" and "any:x". */
static void write_dependencies(struct text *t, const struct dtss_schedule *schedule, const struct dtss_task_spec *task)
{
	static const struct json_field after_when = { .name = "after_when" };

	text_put_open(t, "after", '[');
	for (size_t i = 0; i < task->after_count; i++) {
		text_open(t, '{');
		text_put_string(t, "task", schedule->task[task->after[i].task.v - DTSS_TASK_SIBLING].name);
		text_close(t, '}');
	}
	text_close(t, ']');
	kind_after_when.write(t, &after_when, task);
}

static void workflow_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_schedule *schedule = base;

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < schedule->task_count; i++) {
		struct dtss_task_spec independent = schedule->task[i];

		independent.after_count = 0;
		text_open(t, '{');
		json_write_defined_task(t, &independent);
		if (schedule->task[i].after_count > 0)
			write_dependencies(t, schedule, &schedule->task[i]);
		text_close(t, '}');
	}
	text_close(t, ']');
}

static json_t *workflow_describe(const struct json_field *field)
{
	(void)field;
	return kind_objects.describe(&(struct json_field){ .of = &json_task });
}

const struct json_kind kind_workflow = { workflow_read, workflow_write, workflow_describe, NULL };
