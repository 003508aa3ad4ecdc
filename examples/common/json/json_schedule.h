/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_SCHEDULE_H
#define COMMON_JSON_SCHEDULE_H

#include "common/json/json.h"

/*
 * Reads the body of a request that defines a schedule. JSON cannot carry a payload, so a task without argv keeps the
 * payload that it has in stored, the definition that is being replaced (NULL if there is none). Modifies the body.
 */
int json_read_schedule(struct json_reader *r, json_t *body, const struct dtss_schedule *stored,
		       struct dtss_schedule *ret_schedule);
/* Returns 1 if a task in the body has no argv, in which case json_read_schedule() needs the stored definition. */
int json_schedule_lacks_command(const json_t *body);

/* json_workflow.c: the field "tasks" of struct dtss_schedule. */
extern const struct json_kind kind_workflow;

/* A definition in JSON has either "task" or "tasks". These two functions hide the difference. */
size_t json_schedule_task_count(const json_t *schedule);
json_t *json_schedule_task(const json_t *schedule, size_t index);

#endif
