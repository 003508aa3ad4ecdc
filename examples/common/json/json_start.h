/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_START_H
#define COMMON_JSON_START_H

#include "common/json/json.h"

/* compat 0.9: its dtss(1) sends a delay in not_before only if it finds this member in /openapi.json. */
#define JSON_DELAY_MARK "x-accepts-delay"

/* The start of a task: an RFC 3339 time (not_before_ns), or a delay such as "+1h" (delay_ms). */
extern const struct json_kind kind_start;
void json_start_write(struct text *t, const struct json_field *field, const void *base);

#endif
