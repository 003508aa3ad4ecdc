/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_DECLINE_H
#define DTSS_CORE_DECLINE_H

#include "core/engine.h"

/* Returns 1 if the task's last attempt was declined. */
int decline_was_last(const struct task *t);
/* Returns the number of the last attempt that the worker declined, or 0. */
uint32_t decline_last_by(const struct task *t, const struct worker *w);
/* Returns the delay before a declined task is ready again. */
uint64_t decline_backoff_ns(const struct task *t);
/* Returns the worker for a ready task, given the best one by the placement policy. */
struct worker *decline_choose(const struct dtss_sched *s, const struct task *t, struct worker *best);

#endif
