/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SPARE_H
#define DTSS_CORE_SPARE_H

#include "core/engine.h"

/* Updates w->spare.is_open after a change of the worker's load or state, and wakes waiting notifications. */
void spare_refresh(struct dtss_sched *s, struct worker *w);
/* Returns 1 if the task is a notification that the worker can start even if it is full. */
int spare_takes(const struct worker *w, const struct task *t);
/* Returns the worker for a task that has found no free slot, or NULL. */
struct worker *spare_place(const struct dtss_sched *s, const struct task *t);

#endif
