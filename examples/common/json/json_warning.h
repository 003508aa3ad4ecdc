/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_WARNING_H
#define COMMON_JSON_WARNING_H

#include "common/json/json.h"

extern const struct json_shape json_warning;    /* struct dtss_warning */
extern const struct json_kind kind_warning_set; /* a uint64_t of DTSS_WARNING_BIT(), as an array of codes */

/* Writes the member "warnings", unless count is 0. */
void json_warnings_put(struct text *t, const struct dtss_warning *warnings, size_t count);
/* The write function of that member in a struct json_shown: the warnings of the request, and then those of the task. */
void json_task_warnings_write(struct text *t, const struct json_field *field, const void *base);

#endif
