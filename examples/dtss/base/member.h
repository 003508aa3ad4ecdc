/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_MEMBER_H
#define DTSS_BASE_MEMBER_H

#include <jansson.h>
#include <stdint.h>

/* Reads the members of an object in an API response. The object may be NULL. */

/* Returns a string member, or "" if there is none. */
const char *task_text(const json_t *object, const char *name);
/* Returns a time in nanoseconds, or 0 if there is none. */
int64_t task_time(const json_t *object, const char *name);
/* Returns an integer member, or -1 if there is none. */
json_int_t task_number(const json_t *object, const char *name);
/* Returns 1 if the task is in a terminal state. */
int task_is_final(const json_t *task);

#endif
