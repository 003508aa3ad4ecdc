/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_PAYLOAD_H
#define COMMON_JSON_PAYLOAD_H

#include "common/json/json.h"

/* Writes the payload of a struct json_shown for display: only if it is text, and at most its first 4 KiB. */
void json_payload_write(struct text *t, const struct json_field *field, const void *base);

#endif
