/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_DURABLE_H
#define DTSSD_DURABLE_H

#include "dtssd/http/server.h"

/* The routes that send messages to a job, and that show its steps, waits, unread messages and emitted values. */

/* send.c */
void api_task_send(struct exchange *x);
void api_messages_send(struct exchange *x);
extern const struct json_shape api_message, api_addressed_message, api_message_sent;

/* mailbox.c */
void api_task_mailbox(struct exchange *x);
extern const struct json_shape api_mailbox_query, api_mailbox;

/* steps.c */
#define STEPS_LIMIT_MAX 1000 /* of the parameters limit and last */
void api_task_steps(struct exchange *x);
extern const struct json_shape api_steps_query, api_step_list;
extern const struct json_words api_step_kinds;

/* values.c */
void api_task_values(struct exchange *x);
extern const struct json_shape api_values_query;

#endif
