/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_DELIVERY_H
#define DTSSD_OUTBOX_DELIVERY_H

#include "dtssd/outbox/outbox_task.h"

/*
 * Sends the messages of an outbox. The recipient may be in another cell, so a receipt cannot cover a message. It has a key instead:
 *
 *	send, with the key "outbox-REF" ──► record that the row is processed
 *
 * If a recipient cannot take a message yet, it is blocked for the rest of the pass over the table. That keeps its rows in order,
 * and holds up no other row.
 */

/* Rows are recorded after at most this many sends, long before the recipient forgets their keys. */
#define OUTBOX_SENDS_MAX (DTSS_MAILBOX_KEYS_MAX / 10)

/* The blocked recipients of one pass. It starts zeroed. */
struct outbox_blocked {
	json_t *addresses;       /* a set; NULL: it is empty */
	int is_everyone;         /* 1: all recipients are blocked. */
	uint64_t quiet_until_ns; /* Nothing is logged before this time. */
};

/* The part of a response that a delivery needs. */
struct outbox_reply {
	struct problem problem; /* Its code is the result. */
	dtss_task_id task;      /* the recipient of a SEND, or the first task of a GET or FIND; 0: none */
	int is_about_cell;      /* 1: it has failed because of the state of a cell. */
	char queue[DTSS_NAME_LEN_MAX + 1];
	char key[DTSS_NAME_LEN_MAX + 1]; /* of the task of a GET or FIND, like queue; "": none */
};

/* The reader of one kind of outbox. The functions get refs.ctx. */
struct outbox_courier {
	struct outbox_refs refs;
	/* Waits for the response, and returns its result. */
	int (*ask)(void *ctx, const struct dtss_request *request, struct outbox_reply *ret_reply);
	/* Returns 1 unless it is certain that no earlier row which submits a task with this key is waiting. */
	int (*may_submit)(void *ctx, const char *queue, const char *key);
	struct outbox_blocked *blocked;
};

/*
 * Sends the message of the row with the ref row_ref. Returns 0 and the recipient, or DTSS_E_AGAIN if it has blocked the recipient.
 * Any other error rejects the row. p then has the reason, as it has after DTSS_E_AGAIN.
 */
int outbox_deliver(const struct outbox_courier *courier, const struct outbox_message *message, const char *row_ref,
		   dtss_task_id *ret_task, struct problem *p);
/* Fills in the reply, except for its problem. */
void outbox_reply_keep(struct outbox_reply *reply, const struct dtss_answer *answer);
int outbox_blocked_has(const struct outbox_blocked *blocked, const struct outbox_message *message);
int outbox_blocked_any(const struct outbox_blocked *blocked);
void outbox_blocked_clear(struct outbox_blocked *blocked);

#endif
