/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASKS_FLOW_H
#define DTSS_TASKS_FLOW_H

#include "common/json/json.h"

/* Reads the control flow (dtss_flow(7)) of a task in JSON, as it is submitted or as the scheduler returns it. */

/* Returns the condition of dependency i, as an enum dtss_after_when. */
uint8_t task_after_when(const json_t *task, size_t i);
/* Returns 1 for a task with for_each, but not for its indices. */
int task_has_items(const json_t *task);
/* Unlike the member "indices", this also holds before the items are known. */
int task_is_array(const json_t *task);
/* Returns the command of if or unless, or NULL. */
const char *task_condition(const json_t *task);

int task_is_left_out(const json_t *task);
int task_is_allowed_failure(const json_t *task);
int task_gave_up(const json_t *task);
/* Returns 1 if the task failed because its items could not be read. */
int task_has_bad_items(const json_t *task);
/* Returns 1 for a sensor between two checks. */
int task_is_sensing(const json_t *task);
/* Returns 1 for a durable job that sleeps, or waits for a message or for other jobs. */
int task_is_suspended(const json_t *task);
/* Returns the state as people see it, such as "left out" or "failed (allowed)". */
const char *task_state_text(const json_t *task);
/* Returns the item of an index, or "". */
const char *task_item(const json_t *task);

#endif
