/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_ZEROS_H
#define COMMON_JSON_ZEROS_H

#include "common/json/json.h"

/*
 * The settings of a task that a queue has defaults for. JSON can tell a 0 from an absent member, so it has no member for the
 * field explicit_zeros. In all these functions, base is a struct dtss_task_spec.
 */

/* Returns the set of enum dtss_explicit_zero that a task in JSON requests. */
uint64_t json_explicit_zeros(const json_t *task);
/* Writes the priority or the timeout, unless it is a 0 that the task has not requested. */
void json_zero_write(struct text *t, const struct json_field *field, const void *base);
/* As kind_resources, but the resource "gpu" can be 0. */
extern const struct json_kind kind_task_resources;
/* The writer of that kind. A field must name it, so that it is also called for a task without resources. */
void json_resources_write(struct text *t, const struct json_field *field, const void *base);
/* Returns 1 if the task has one attempt only because it has not requested a number, so that its queue may allow more. */
int json_retries_are_unset(const struct dtss_task_spec *spec);
/* json_task.c: writes the members of a schedule's task so that it keeps its meaning when a client sends it back. */
void json_write_defined_task(struct text *t, const struct dtss_task_spec *spec);

#endif
