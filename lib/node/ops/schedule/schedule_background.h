/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_BACKGROUND_H
#define DTSS_NODE_SCHEDULE_BACKGROUND_H

#include "node/ops/ops.h"

/*
 * data 0.9: the runs of its schedules do not wait for their background processes, until the schedule gets other commands. Storing
 * the field kills_background would lock that release out of the store, so only the assignments of such runs have it. Any other
 * schedule with commands has the empty value "waits/NAME", which that release ignores.
 */

/* Call when the schedules have been loaded. */
void schedule_background_load(struct dtss_node *n);
/* Call after def was written in place of old, which may be NULL. Returns 0 or an engine error. */
int schedule_background_put(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def,
			    const struct dtss_schedule *old);
/* Call after the schedule of this name was removed or renamed. */
void schedule_background_forget(struct dtss_node *n, struct dtss_time now, const char *name);
/* If the assignment is for a command of such an older schedule, sends it with kills_background and returns 1. */
int schedule_background_assign(struct dtss_node *n, const char *worker, int local, const struct dtss_message *message);

#endif
