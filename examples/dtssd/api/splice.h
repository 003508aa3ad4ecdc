/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_SPLICE_H
#define DTSSD_API_SPLICE_H

#include <stddef.h>
#include "common/text.h"

/*
 * Returns 1 if the bytes are exactly one JSON value, 0 if they are not, and -1 if there is no memory. Only the grammar
 * counts. Jansson also limits depth, numbers and Unicode, so it rejects payloads that a worker's parser may accept.
 */
int splice_is_json(const char *bytes, size_t len);

/* Appends a result as exactly one value: unchanged if it is JSON, and otherwise as a string with the same bytes. */
void splice_value(struct text *payload, const char *result, size_t len);

#endif
