/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_H
#define DTSSD_OUTBOX_H

#include <dtss.h>
#include "dtssd/outbox/outbox_ledger.h"
#include "dtssd/outbox/outbox_list.h"

/*
 * Tasks that programs submit in transactions of their own: rows of a table in their SQLite file. A thread takes them over, as a
 * program that shares the store; FILE.outboxes says where they are.
 *
 *	INSERT … COMMIT ──► dtss_outbox ──► submit: tasks and receipt in one commit ──► record the task IDs
 *
 * Until the IDs are recorded, the same rows are read again, and the store answers their submit from its receipt.
 *
 * A read-only outbox does not show which rows have become tasks. Its rows from before the registration may have run in another
 * store, so they are held until the operator accepts or drops them.
 */
struct outboxes;

struct outbox_status {
	struct outbox_row_name processed; /* see struct outbox_table */
	uint64_t held_count;
	int64_t last_held_id;               /* 0 if no row is held */
	char problem[PROBLEM_SENTENCE_MAX]; /* why rows are waiting, or "" */
};

/* The node leads the store in that file and serves nobody yet. It is given the rows that wait. 0, or DTSS_E_*. */
int outboxes_open(struct outboxes **ret_outboxes, struct dtss_node *node, const struct dtss_principal *principal,
		  const char *file);
/* From now on the tasks of that SQLite file are taken over, by every scheduler of this store. */
int outboxes_add(struct outboxes *o, const char *path, struct outbox_status *ret_status, struct problem *p);
/* Rows that are committed after this call stay in the table. */
int outboxes_remove(struct outboxes *o, const char *path, struct problem *p);
/* Records what is to become of the held rows of a registered outbox. The thread carries that out soon afterwards. */
int outboxes_decide(struct outboxes *o, const char *path, enum outbox_decision decision, struct problem *p);
int outboxes_list(const struct outboxes *o, struct outbox_list *ret_list, struct problem *p);
void outboxes_status(struct outboxes *o, const char *path, struct outbox_status *ret_status);
/* Looks up a row of a read-only outbox by its ref in hexadecimal. */
int outboxes_outcome(const struct outboxes *o, const char *ref, struct outbox_outcome *ret_outcome, struct problem *p);
/* Returns the time for dtss_node_outboxes_read(). It leaves out an outbox that is reported as unreadable. NULL is fine. */
uint64_t outboxes_read_ns(struct outboxes *o);
void outboxes_stop(struct outboxes *o);  /* before links are closed; NULL is fine, as for close */
void outboxes_close(struct outboxes *o); /* after that */

#endif
