/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_DECLARED_H
#define DTSS_NODE_DECLARED_H

#include "node/server/guest.h"

/*
 * A worker program declares its schedules whenever it starts, so one with old code puts back an old definition. The node
 * remembers what each worker has declared. When the last worker that declared a schedule's current definition has gone, the
 * definition of the newest running worker takes its place. An edit by anybody else has no such worker, so it stays.
 *
 *      declared/CLIENT   the worker's name and incarnation, then the name and the hash of each definition
 *      definition/HASH   the encoded definition, while any worker has declared it
 *
 * These functions cannot fail. Without memory or room, a definition is not remembered, and so is not restored.
 */

/* The guest has stored this schedule. That is a declaration only while its program starts. */
void node_declared_note(struct dtss_guest *guest, struct dtss_time now, const struct plan *plan);
/* Stores the noted declarations, if the engine knows the guest as a worker. */
void node_declared_store(struct dtss_guest *guest, struct dtss_time now);
/* Forgets the workers that have gone, and restores definitions, if may_have_departures is set. Returns 1 after a change. */
int node_declared_settle(struct dtss_node *n, struct dtss_time now);

#endif
