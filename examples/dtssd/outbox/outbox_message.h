/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_MESSAGE_H
#define DTSSD_OUTBOX_MESSAGE_H

#include "common/json/json.h"
#include "dtssd/outbox/outbox_ref.h"

/* A row whose JSON has the member "send" is a message for a job, and its payload is the value; see dtss_sql(7). */
#define OUTBOX_SEND "send"

/* The strings point into the row's JSON. */
struct outbox_message {
	struct dtss_send send;    /* Its name is NULL if the row is no message. */
	char ref[OUTBOX_REF_CAP]; /* of the row that has submitted the recipient, or "" */
};

/* Reads the JSON of a row that has that member, without the value. Returns 0 or DTSS_E_INVALID. */
int outbox_message_read(struct outbox_message *ret_message, json_t *row, struct problem *p);

#endif
