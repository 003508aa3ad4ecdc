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

#endif
