/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_RIGHTS_H
#define DTSS_NODE_SCHEDULE_RIGHTS_H

#include "node/ops/task/attempt_rights.h"

/*
 * data 0.9: the runs of its schedules had all rights of their owner, and they keep them. Every later schedule with an owner has
 * the empty value "capped/NAME", which that release ignores. An edit keeps the state, unless it changes the owner.
 */

/* Call before def is stored in place of old, which may be NULL. Returns 0 or an engine error. */
int schedule_rights_mark(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def,
			 const struct dtss_schedule *old);
/* Call after the schedule of this name was removed or renamed. */
void schedule_rights_forget(struct dtss_node *n, struct dtss_time now, const char *name);
/* Adds the label for the owner's rights to a task of a run, if the schedule has them without asking. */
void schedule_rights_apply(const struct dtss_node *n, const struct dtss_schedule *def, struct slot_task *task);
/* Returns 1 if a task of the schedule runs with the rights of an admin or operator who owns it. */
int schedule_is_privileged(const struct dtss_node *n, const struct dtss_schedule *def);

#endif
