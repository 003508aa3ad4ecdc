/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_WARNED_H
#define DTSS_CORE_WARNED_H

#include "core/engine.h"

/* Returns the set of the warnings of its attempts. */
uint64_t warned_attempts(const struct task *t);
/* Counts the warnings of a task that is finishing, and passes them on. Call it before group_moved() and array_moved(). */
void warned_finish(struct dtss_sched *s, struct task *t);

#endif
