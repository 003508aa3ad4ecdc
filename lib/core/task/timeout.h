/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_TIMEOUT_H
#define DTSS_CORE_TIMEOUT_H

#include "core/engine.h"

/* The time limits of a task that is not done. timeout_set() is in driver.h. */

/* Returns the longest limit that the worker of the live attempt may be using, or 0 if it may be using none. */
uint64_t timeout_longest_ms(const struct task *t);
/* Returns the limit that overrides the specification's in the assignment of the live attempt, or 0. */
uint64_t timeout_granted_ms(const struct task *t);
/* Returns the limit for the terms of the live attempt, or 0 if it is still that of the assignment. */
uint64_t timeout_terms_ms(const struct task *t);
/* Forgets the earlier limits of the attempt that is ending. The caller marks the task's record. */
void timeout_attempt_ended(struct task *t);

#endif
