/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_START_H
#define COMMON_JSON_START_H

#include "common/json/json.h"

/* The schema of not_before has this member only in schedulers that accept a delay there. */
#define JSON_DELAY_MARK "x-accepts-delay"

/* The start of a task: an RFC 3339 time (not_before_ns), or a delay such as "+1h" (delay_ms). */
extern const struct json_kind kind_start;
void json_start_write(struct text *t, const struct json_field *field, const void *base);

#endif
