/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_VALUE_H
#define DTSSD_LEASE_VALUE_H

#include "common/json/json.h"

/* A value in the lease API has two fields: one for JSON, and then one for other bytes in Base64. */

/* Returns 1 if the bytes are one JSON value. */
int lease_value_is_json(const char *bytes, size_t len);
/* Writes the bytes as the member of the first field, unchanged so that no number is rounded, or else as that of the second. */
void lease_value_put(struct text *t, const struct json_field *fields, const char *bytes, size_t len);
/* The write function of the second field. It writes nothing. */
void lease_value_write_nothing(struct text *t, const struct json_field *field, const void *base);

#endif
