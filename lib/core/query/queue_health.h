/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_QUEUE_HEALTH_H
#define DTSS_CORE_QUEUE_HEALTH_H

#include "core/engine.h"

/* The task enters or leaves the state ready. Both take constant time and cannot fail. */
void queue_ready_add(struct task *t);
void queue_ready_remove(struct task *t);
/* Counts an attempt of the queue that has succeeded, or has failed for the task's own reasons. */
void queue_count_attempt(struct dtss_time now, struct queue *q, int has_failed);

#endif
