/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_OLDER_H
#define DTSS_NODE_OLDER_H

#include "node/kernel/node.h"

/* Peers reject task fields that they do not know. The column "release" of codec/spec_fields.h decides which ones they get. */

/*
 * A worker's tags say which fields it knows, and whether it accepts a token. If the assignment has optional fields or a token that
 * the worker would reject, this sends a copy without them and returns 1. It returns 0 if the assignment can be sent as it is.
 */
int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message);

/* Removes from a successful response the task fields that the request's client does not know. */
void node_older_response(struct node_request *r);
/* If the request's client would drop fields by replacing this schedule, returns the release that has them all. Otherwise 0. */
uint32_t node_older_drops(const struct node_request *r, const struct dtss_schedule *old);

#endif
