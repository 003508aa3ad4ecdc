/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_NOTIFY_H
#define DTSS_NODE_SCHEDULE_NOTIFY_H

#include "node/ops/ops.h"

/* Overdue schedules, and the notifications about a schedule. The functions that return int return 0 or DTSS_E_NOMEM. */

/* Returns 1 if schedule_task_ended() has to be called. */
static inline int schedules_watch_ends(const struct dtss_node *n)
{
	return n->ops->schedules.expecting > 0 || (n->ops->schedules.count > 0 && n->ops->notify_default[0] != '\0');
}

/* Call these in the batch in which any task or run finishes. After an error, nothing was done. */
int schedule_task_ended(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *view);
int schedule_run_ended(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run);
/* Notifies that the schedule has begun to skip. Without memory, it discards the batch. */
void schedule_notify_skip(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
			  const struct dtss_skip *skip, const char *message);

/* Call this after expect_ms may have changed, or with restarts after a pause or resume. Without memory, it discards the batch. */
void schedule_expect_update(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, int restarts);
void schedule_expect_load(struct dtss_node *n, struct node_schedule *one); /* for a new leader */
/* Marks the schedules whose time is up as overdue, and notifies. Without memory, it may discard the batch. */
int schedules_check_overdue(struct dtss_node *n, struct dtss_time now);
/* Returns 1 and the warning "overdue" if it applies, and otherwise 0. */
int schedule_overdue_warning(const struct node_schedule *one, struct dtss_warning *ret_warning);
/* Adds the warning "overdue" to a status, if it applies. */
void schedule_overdue_show(struct keep *k, const struct node_schedule *one, struct dtss_schedule_status *status);

#endif
