/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_OUTBOX_H
#define DTSS_STORE_POSTGRES_OUTBOX_H

#include <dtss/store.h>

/* The statements that create the outbox, followed by NULL. Each @ stands for the quoted name of the schema. */
extern const char *const pg_outbox_schema[];
extern const char *const pg_outbox_shape[]; /* These come first, and an upgrade of the schema repeats them. */

/* These statements follow the others, and an upgrade of the schema repeats them. */
extern const char *const pg_outbox_rows[];
extern const char *const pg_outbox_messages[];

/*
 * If the batch holds tasks from the outbox, sets *ret_data to the argument of outbox_mark(), which the caller frees.
 * Otherwise sets it to NULL. Returns 0, DTSS_E_NOMEM, or the error of a record that cannot be decoded.
 */
int pg_outbox_receipt(const struct dtss_batch *batch, void **ret_data, size_t *ret_len);

#endif
