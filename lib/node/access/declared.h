/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_ACCESS_DECLARED_H
#define DTSS_NODE_ACCESS_DECLARED_H

#include "node/access/access.h"

/*
 * An application's worker sends the schedules of its code whenever it starts. With a worker token it cannot change them, so
 * a submitter has to declare them. If that has happened, the worker is not denied.
 *
 * Returns the stored schedule if the request is a worker's DTSS_SCHEDULE_PUT of its very definition, apart from the owner, and
 * the worker may run its task. Otherwise, or without memory, it returns NULL. It never answers the request.
 */
const struct node_schedule *node_access_find_declared(struct dtss_node *n, struct node_request *r,
						      const struct dtss_schedule_request *request);

#endif
