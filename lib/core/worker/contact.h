/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_CONTACT_H
#define DTSS_CORE_CONTACT_H

#include <dtss/sched.h>

/* Tells the driver how current this leader's knowledge of its workers is. The engine bases no decision on it. */

/* Returns how many fencing tokens were skipped. Only a restore, or a failover of the store's server, changes that number. */
uint64_t contact_skipped_fences(const struct dtss_sched *s);
/*
 * Returns 1 if an agent has not acknowledged this leader after since_ns, or last reported attempts that this leader does not
 * know. An offline agent counts too: it may have returned after a backup was made, or have been marked offline during the wait.
 */
int contact_is_missing(const struct dtss_sched *s, uint64_t since_ns);
/* Returns 1 if an online agent runs attempts that this leader does not know. */
int contact_has_strangers(const struct dtss_sched *s);
/*
 * Returns 1 if the task's live attempt may have ended while no leader could accept the report. That holds until its worker
 * has had time to send the report, or until the attempt ends. With unless_offline, it returns 0 if the worker is offline.
 */
int contact_awaits_report(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id, int unless_offline);

#endif
