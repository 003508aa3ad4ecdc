/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SQL_OUTBOX_H
#define DTSSD_SQL_OUTBOX_H

#include <dtss.h>
#include "dtssd/outbox/sql_table.h"

/*
 * Turns the rows of dtss.submit() into tasks; see dtss_sql(7). A thread reads the rows while this scheduler leads, and
 * hands them to the main thread, which calls these functions. All but the first and the last accept a NULL outbox.
 */
struct server;
struct sql_outbox;

/* A NULL schema means "dtss". Returns 0 or DTSS_E_NOMEM, without waiting for the database. */
int sql_outbox_open(struct sql_outbox **ret_outbox, const char *conninfo, const char *schema);
void sql_outbox_close(struct sql_outbox *outbox);
/* A descriptor that is readable when a step is needed, or -1. */
int sql_outbox_fd(const struct sql_outbox *outbox);
/* Returns the time for dtss_node_outboxes_read(). */
uint64_t sql_outbox_read_ns(struct sql_outbox *outbox);
/* Call this in every round, before the node's step. The token of its requests is a struct ask without an exchange. */
void sql_outbox_step(struct sql_outbox *outbox, struct server *s);
void sql_outbox_answered(struct sql_outbox *outbox, const struct server *s, const struct dtss_answer *answer);
/*
 * Looks up row->ref without waiting for the database: the row is pending until the thread has read it, so the caller asks again.
 * At most 64 rows are looked up at a time. The outbox must not be NULL.
 */
void sql_outbox_find(struct sql_outbox *outbox, struct sql_lookup *row);

#endif
