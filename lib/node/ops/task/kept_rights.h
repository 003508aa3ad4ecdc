/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_KEPT_RIGHTS_H
#define DTSS_NODE_KEPT_RIGHTS_H

#include "node/ops/ops.h"

/*
 * data 0.9: its tasks and schedules had all rights of their owner, and they keep them. They do not get the field owner_rights,
 * which would lock that release out of the store. Two kinds of values, which it ignores, tell them from later ones:
 *
 *      "capped-from"   the ID of the first task that needs the field
 *      "capped/NAME"   empty: the schedule needs the field. An edit keeps this state, unless it changes the owner.
 */

/* Call when a store with tokens gets a leader, and when a store gets tokens. Returns 0 or an engine error. */
int kept_rights_end(struct dtss_node *n, struct dtss_time now);
/* Call before def is stored in place of old, which may be NULL. Returns 0 or an engine error. */
int kept_rights_put_schedule(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def,
			     const struct dtss_schedule *old);
/* Call after the schedule of this name was removed or renamed. */
void kept_rights_forget_schedule(struct dtss_node *n, struct dtss_time now, const char *name);

/* Returns 1 if the runs of a stored schedule keep their owner's rights. */
int kept_rights_of_schedule(const struct dtss_node *n, const struct dtss_schedule *def);
/*
 * Returns 1 if a task keeps its owner's rights: it is that old, it belongs to such a schedule, or it notifies about one of these.
 * id is UINT64_MAX for a task that is yet to be submitted.
 */
int kept_rights_of_task(const struct dtss_node *n, uint64_t id, const struct dtss_task_spec *spec);

#endif
