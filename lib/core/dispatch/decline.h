/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_DECLINE_H
#define DTSS_CORE_DECLINE_H

#include "core/engine.h"

/* A declined task waits for another worker for this long, and for this many declines in a row. */
#define DECLINE_WAIT_MS 60000
#define DECLINE_WAIT_COUNT 10

/* Returns 1 if any attempt of the task was declined. */
int decline_any(const struct task *t);
/* Returns 1 if the task has attempts, all of them were declined, and it has never snoozed. */
int decline_only(const struct task *t);
/* Returns 1 if both tasks have had only declines, and from the same workers in any order. */
int decline_by_same_workers(const struct task *a, const struct task *b);
/* Returns how much longer a task that is becoming ready may wait for a worker that has not declined it, or 0. */
uint64_t decline_wait_ms(const struct dtss_sched *s, struct dtss_time now, const struct task *t);
/* Returns 1 if a task that is becoming ready was just declined, and has no worker to wait for. It then loses its place. */
int decline_goes_to_back(const struct dtss_sched *s, struct dtss_time now, const struct task *t);
/* Returns has_alternative for the assignment of the task's live attempt. */
int decline_has_alternative(const struct dtss_sched *s, const struct task *t);
/* Returns 1 if the task's last attempt was declined. */
int decline_was_last(const struct task *t);
/* Returns the number of the last attempt that the worker declined, or 0. */
uint32_t decline_last_by(const struct task *t, const struct worker *w);
/* Returns the delay before a declined task is ready again. */
uint64_t decline_backoff_ns(const struct task *t);
/* Returns the worker for a ready task, given the best one by the placement policy. */
struct worker *decline_choose(const struct dtss_sched *s, const struct task *t, struct worker *best);

#endif
