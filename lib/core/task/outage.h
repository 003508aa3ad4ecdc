/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_OUTAGE_H
#define DTSS_CORE_OUTAGE_H

#include "core/engine.h"

/* S11: a worker releases an attempt as transient if an outage keeps the task from running. That uses no retry. */

/* Returns 1 if the task's last attempt has ended because of an outage. */
int outage_was_last(const struct task *t);
/* Returns the delay before such a task is ready again. */
uint64_t outage_backoff_ns(const struct dtss_sched *s, const struct task *t);
/* Turns the transient outcome of a live attempt into a permanent failure if the task has already waited DTSS_OUTAGE_MS_MAX. */
void outage_limit(const struct dtss_sched *s, const struct task *t, struct dtss_typed_outcome *o);

#endif
