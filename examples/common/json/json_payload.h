/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_PAYLOAD_H
#define COMMON_JSON_PAYLOAD_H

#include "common/json/json.h"

/* How the arguments and the error of a task are shown. */

#define FINGERPRINT_LEN 12

/*
 * Copies a payload for a person to read into cap bytes, which is at least 8, and returns out. Escapes such as \u00fc become
 * characters, and what does not fit becomes an ellipsis. Returns NULL if the copied part is not text.
 */
const char *json_payload_readable(char *out, size_t cap, const void *payload, size_t len);

/* These write the members args_preview, error_message and fingerprint of a struct json_shown, if the task has them. */
void json_args_preview_write(struct text *t, const struct json_field *field, const void *base);
void json_task_error_write(struct text *t, const struct json_field *field, const void *base);
void json_task_fingerprint_write(struct text *t, const struct json_field *field, const void *base);
/* Writes a 64-bit member as a fingerprint. */
void json_fingerprint_write(struct text *t, const struct json_field *field, const void *base);

/* Writes the payload of a struct json_shown for display: only if it is text, and at most its first 4 KiB. */
void json_payload_write(struct text *t, const struct json_field *field, const void *base);

#endif
