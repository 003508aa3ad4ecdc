/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_LEASE_H
#define DTSS_CORE_LEASE_H

#include "core/engine.h"

/* Both functions need a task with a live attempt, and return a time on the monotonic clock. */

/* Returns when the attempt is lost, unless a heartbeat renews it first. */
uint64_t lease_end_ns(const struct dtss_sched *s, const struct task *t);
/* Returns until when its worker may rely on the grace period of an earlier leader, or 0. No timeout ends it before that. */
uint64_t lease_downtime_ns(const struct dtss_sched *s, const struct task *t);

#endif
