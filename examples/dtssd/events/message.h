/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_MESSAGE_H
#define DTSSD_EVENTS_MESSAGE_H

#include "common/text.h"

/* One server-sent message. A line that it lacks is "". */
struct message {
	const char *event;
	char *id;
	const char *data;
};

/* Cuts the message at *at into lines, in place, and moves *at past it. Returns 0 if the text has no complete message there. */
int message_take(struct text *text, size_t *at, struct message *ret);

#endif
