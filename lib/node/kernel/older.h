/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_OLDER_H
#define DTSS_NODE_OLDER_H

#include "node/kernel/node.h"

/*
 * A worker of release 0.1 or 0.2 rejects an assignment with an owner or a token, and one before 0.4 rejects DTSS_SPEC_UNIQUE. For
 * such a worker, this sends a copy without them and returns 1. It returns 0 if the assignment can be sent as it is.
 */
int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message);

/* Removes from a successful response what a client of release 0.2 cannot decode. */
void node_older_response(struct node_request *r);
/* The same for every client before release 0.4. The response becomes an error if a task is too large for that client. */
void node_older_response_3(struct node_request *r);
/* The same for every client before release 0.5. */
void node_older_response_4(struct node_request *r);
/* Returns 1 if the request is from such a client, which would drop fields that it does not know by replacing this schedule. */
int node_older_drops(const struct node_request *r, const struct dtss_schedule *old);

#endif
