/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_LEASE_H
#define DTSS_CORE_LEASE_H

#include "core/engine.h"

/* These functions need a task with a live attempt. Times are on the monotonic clock. driver.h has the others. */

/* Returns when the attempt is lost, unless a heartbeat renews it first. */
uint64_t lease_end_ns(const struct dtss_sched *s, const struct task *t);
/* Returns until when its worker may rely on the grace period of an earlier leader, or 0. No timeout ends it before that. */
uint64_t lease_downtime_ns(const struct dtss_sched *s, const struct task *t);
/* Renews the attempt's lease, because a heartbeat lists it. */
void lease_renew(struct dtss_sched *s, struct dtss_time now, struct task *t);

#endif
