/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_OWNER_H
#define DTSS_CORE_OWNER_H

#include "core/dispatch/fair.h"

/* S21: fair share by owner and dominant resource; see dtss_fairness(7). */

#define OWNER_WHOLE (UINT64_C(1) << 30)    /* a share of 100% */
#define OWNER_SHARE_MAX (64 * OWNER_WHOLE) /* A share exceeds 100% if workers go offline or shrink. */

/* --- share.c. The task's queue must be shared by owner. --- */
/* Follows a change of 1 or -1 in the tenant's party. running is 1 for an attempt, and 0 for a ready task. */
void owner_count(const struct task *t, int change, uint32_t running);
void owner_started(struct dtss_sched *s, struct dtss_time now, const struct task *t);
void owner_update(struct dtss_sched *s, struct dtss_time now, struct queue *q); /* Ranks the owners again. */
void owner_lead(struct dtss_sched *s, struct dtss_time now);                    /* Does so in all queues. */
/* Returns 1 if large, which already has that many reservations, may keep t off one more worker. */
int owner_may_reserve(const struct task *large, const struct task *t, uint64_t reservations);
void owner_explain(const struct dtss_sched *s, const struct task *t, struct sentence *out);

/* --- switch.c: moves a queue's tasks to other tenants when the setting changes --- */
struct owner_switch {
	struct queue *queue; /* NULL: nothing changes */
	struct owner_move *moves;
	size_t count, cap;
};

/* change must be zero. Call owner_switch_end() next, even after DTSS_E_NOMEM. */
int owner_switch_prepare(struct dtss_sched *s, struct queue *q, const struct dtss_queue_policy *to,
			 struct owner_switch *change);
void owner_switch_end(struct dtss_sched *s, struct dtss_time now, struct owner_switch *change, int commit);
/* Tasks are loaded before the settings of their queues. Call owner_switch_loaded() after those, and then join each task. */
void owner_switch_loaded(struct dtss_sched *s);
int owner_join(struct dtss_sched *s, struct task *t); /* DTSS_E_NOMEM */

#endif
