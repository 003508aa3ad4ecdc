/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SPEC_FRESH_TASKS_H
#define DTSS_SPEC_FRESH_TASKS_H

#include <jansson.h>

/* Returns the name in an element of after, without its condition. */
const char *workflow_awaited(const json_t *element);
/*
 * Returns an object whose keys name the tasks of a workflow that run in a fresh directory because of files. The value is false if
 * that directory starts empty.
 */
json_t *workflow_fresh_tasks(const json_t *tasks);

#endif
