/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_H
#define DTSSD_OUTBOX_H

#include <dtss.h>
#include "common/problem.h"

/*
 * Tasks that programs submit in transactions of their own: rows of a table in their SQLite file. A thread takes them over, as a
 * program that shares the store; FILE.outboxes says where they are.
 *
 *	INSERT … COMMIT ──► dtss_outbox ──► submit: tasks and receipt in one commit ──► UPDATE … SET task_id
 *
 * Until the update has succeeded, the same rows are read again, and the store answers their submit from its receipt.
 */
struct outboxes;

/* The node leads the store in that file and serves nobody yet. It is given the rows that wait. 0, or DTSS_E_*. */
int outboxes_open(struct outboxes **ret_outboxes, struct dtss_node *node, const char *file);
/* From now on the tasks of that SQLite file are taken over, by every scheduler of this store. */
int outboxes_add(struct outboxes *o, const char *path, struct problem *p);
void outboxes_stop(struct outboxes *o);  /* before links are closed; NULL is fine, as for close */
void outboxes_close(struct outboxes *o); /* after that */

#endif
