/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_LOSS_H
#define DTSS_CORE_LOSS_H

#include "core/engine.h"

#define LOSS_EXCUSES_MAX 3 /* Further losses of a suspect count even if it did not run alone. */

/* Returns 1 for a task that runs in its worker's own process, has been lost, and would be quarantined by one more loss. */
int loss_is_suspect(const struct dtss_sched *s, const struct task *t);
/* Returns how many losses of the task were excused because it did not run alone. */
uint32_t loss_excuses(const struct task *t);
/* Removes what loss_classify() has recorded, because a late success replaces the loss. */
void loss_withdraw(struct dtss_sched *s, struct attempt *a);
/* Call this before a new incarnation replaces the worker's state, so that an announced stop is remembered. */
void loss_note_stop(const struct dtss_sched *s, const struct worker *w);
/* Sets the circumstance of the task's last attempt, which the scheduler has just ended as lost and which still has its worker. */
void loss_classify(const struct dtss_sched *s, struct task *t);
/* Returns the attempt's own detail, or else a description of its loss, or NULL. */
const char *loss_detail(const struct attempt *a);
/* Returns 1 if the task has no_requeue. */
int loss_is_fatal(const struct task *t);
/* Returns 1 if the task must fail because of no_requeue, given the outcome of its last attempt. */
int loss_ends_task(const struct task *t, const struct dtss_typed_outcome *o);

#endif
