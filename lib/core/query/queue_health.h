/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_QUEUE_HEALTH_H
#define DTSS_CORE_QUEUE_HEALTH_H

#include "core/engine.h"

/* The task enters or leaves the state ready. Both take constant time and cannot fail. */
void queue_ready_add(struct task *t, uint64_t now_ns);
void queue_ready_remove(struct task *t);
/* Moves the time since which the task has been ready back by ms. */
void queue_ready_backdate(struct task *t, uint32_t ms);
/* Counts an attempt of the queue that has succeeded, or has failed for the task's own reasons. */
void queue_count_attempt(struct dtss_time now, struct queue *q, int has_failed);

#endif
