/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CONFLICT_H
#define DTSSD_CONFLICT_H

#include "common/json/json.h"

/*
 * Names the field in which a submitted task differs from the stored task that has its idempotency key, such as "argv" or
 * "env.DAY". text is the submitted JSON: one task, or an array with the task at that position. The field is empty if it cannot
 * be determined.
 */
void conflict_field(const char *text, size_t len, size_t position, const struct dtss_task_view *stored,
		    char field[PROBLEM_FIELD_MAX]);

#endif
