/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_OLDER_H
#define DTSS_NODE_OLDER_H

#include "node/node.h"

/*
 * A worker of release 0.1 or 0.2 rejects an assignment with an owner or a token. For such a worker, this sends a copy without
 * them and returns 1. It returns 0 if the assignment can be sent as it is.
 */
int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message);

#endif
