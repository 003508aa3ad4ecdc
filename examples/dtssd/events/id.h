/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_ID_H
#define DTSSD_EVENTS_ID_H

#include <dtss.h>
#include "common/text.h"

/* A position in the event log, written as STORE-EPOCH-SEQ. The first two parts tell which history the number belongs to. */
struct event_id {
	uint64_t store; /* the first half of the store's identity */
	uint64_t epoch; /* of the leader that issued the ID */
	uint64_t seq;
};

/* The position of the node's latest durable event. */
struct event_id event_id_latest(const struct dtss_node *node);
/* Returns 0, or -1 if the text is not an ID. */
int event_id_parse(const char *text, struct event_id *ret_id);
/* Returns 1 if the position is part of the history of the node's store. */
int event_id_is_known(struct dtss_node *node, const struct event_id *id);
/* Appends the line "id: ..." for the event seq in the history of id. */
void event_id_write(struct text *t, const struct event_id *id, uint64_t seq);

#endif
