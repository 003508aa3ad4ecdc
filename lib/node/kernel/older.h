/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_OLDER_H
#define DTSS_NODE_OLDER_H

#include "node/kernel/node.h"

/*
 * An older worker rejects an assignment with optional fields that it does not know, and one before 0.3 rejects a token. For such
 * a worker, this sends a copy without them and returns 1. It returns 0 if the assignment can be sent as it is.
 */
int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message);

/*
 * Removes from a successful response what a client of that release cannot decode. The response becomes an error if a task is
 * too large for that client.
 */
void node_older_response(struct node_request *r, uint32_t client_release);
/* If the request's client would drop fields by replacing this schedule, returns the release that has them all. Otherwise 0. */
uint32_t node_older_drops(const struct node_request *r, const struct dtss_schedule *old);

#endif
