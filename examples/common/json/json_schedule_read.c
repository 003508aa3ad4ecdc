/* SPDX-License-Identifier: MIT */
#include "common/json/json_schedule.h"

#include <string.h>
#include "common/json/json_container.h"

/* The rules for a schedule's definition that involve more than one field. */

size_t json_schedule_task_count(const json_t *schedule)
{
	return json_object_get(schedule, "task") ? 1 : json_array_size(json_object_get(schedule, "tasks"));
}

json_t *json_schedule_task(const json_t *schedule, size_t index)
{
	json_t *task = json_object_get(schedule, "task");

	return task ? task : json_array_get(json_object_get(schedule, "tasks"), index);
}

static int lacks_command(const json_t *task)
{
	return json_is_object(task) && !json_task_is_command(task);
}

int json_schedule_lacks_command(const json_t *body)
{
	for (size_t i = 0; i < json_schedule_task_count(body); i++)
		if (lacks_command(json_schedule_task(body, i)))
			return 1;
	return 0;
}

static int has_no_command(const struct dtss_task_spec *task)
{
	return task->argc == 0 && !task->image;
}

/* Returns the stored task whose payload this task keeps, or NULL. The tasks of a workflow are matched by name. */
static const struct dtss_task_spec *find_original(const struct dtss_schedule *stored, const json_t *task)
{
	const char *name = json_string_value(json_object_get(task, "name"));

	if (!stored || !lacks_command(task))
		return NULL;
	if (stored->task_count == 0)
		return has_no_command(stored->task) ? stored->task : NULL;
	for (size_t i = 0; name && i < stored->task_count; i++)
		if (has_no_command(&stored->task[i]) && strcmp(stored->task[i].name, name) == 0)
			return &stored->task[i];
	return NULL;
}

static int keep_payload(struct json_reader *r, struct dtss_task_spec *task, const struct dtss_task_spec *original)
{
	void *copy = json_reader_alloc(r, original->payload_len + 1, 1);

	if (!copy)
		return DTSS_E_NOMEM;
	if (original->payload_len > 0)
		memcpy(copy, original->payload, original->payload_len);
	task->payload = copy;
	task->payload_len = original->payload_len;
	task->argv = NULL;
	task->argc = 0;
	return 0;
}

/* The reader of tasks insists on argv, so a task that keeps its payload is read with a placeholder. */
static int read_fields(struct json_reader *r, json_t *body, const struct dtss_schedule *stored,
		       struct dtss_schedule *schedule)
{
	const size_t count = stored ? json_schedule_task_count(body) : 0;
	struct {
		const struct dtss_task_spec *task;
	} *originals = json_reader_alloc(r, count + 1, sizeof *originals);
	int rc;

	if (!originals)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		originals[i].task = find_original(stored, json_schedule_task(body, i));
		if (originals[i].task)
			json_object_set_new(json_schedule_task(body, i), "argv", json_pack("[s]", "-"));
	}
	rc = json_read(r, body, &json_schedule, schedule);
	for (size_t i = 0; rc == 0 && i < count; i++)
		if (originals[i].task)
			rc = keep_payload(r, (struct dtss_task_spec *)&schedule->task[i], originals[i].task);
	return rc;
}

int json_read_schedule(struct json_reader *r, json_t *body, const struct dtss_schedule *stored,
		       struct dtss_schedule *ret_schedule)
{
	struct dtss_schedule *schedule = ret_schedule;
	int rc;

	if (json_object_get(body, "task") && json_object_get(body, "tasks"))
		return problem_field(&r->problem, DTSS_E_INVALID, "tasks", "either \"task\" or \"tasks\", not both");
	rc = read_fields(r, body, stored, schedule);
	if (rc != 0)
		return rc;
	if (!schedule->task)
		return problem_field(&r->problem, DTSS_E_INVALID, "task", "a task specification (a JSON object)");
	if (!schedule->when && !schedule->signal)
		return problem_field(&r->problem, DTSS_E_INVALID, "cron",
				     "a cron expression, or the field \"signal\" instead");
	/* Each signal brings a different payload, so none is dropped by default. */
	if (schedule->signal && schedule->signal[0] && !json_is_string(json_object_get(body, "overlap")))
		schedule->overlap = DTSS_OVERLAP_ALLOW;
	if (schedule->zone && (!schedule->zone[0] || strcmp(schedule->zone, "UTC") == 0))
		schedule->zone = NULL;
	return 0;
}
