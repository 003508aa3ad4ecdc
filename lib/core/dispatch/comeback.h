/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_COMEBACK_H
#define DTSS_CORE_COMEBACK_H

#include "core/engine.h"

/*
 * S68: a task that comes back from a failure's backoff, a snooze or a repeated check goes behind the tasks that are already
 * ready. Otherwise a few old tasks that keep failing would take every turn. The task loses this place when it stops being ready.
 * The same applies to a declined task that has no other worker to wait for; see decline.c.
 *
 * Each function leaves a task that has not come back unchanged. The task must not be in a ready queue yet.
 */

/* Places a task that has just become ready. */
void comeback_begin(const struct dtss_sched *s, struct dtss_time now, struct task *t);

/* Places a loaded task by its stored times. All tasks must have been loaded, and indices joined to their arrays. */
void comeback_lead(const struct dtss_sched *s, struct dtss_time now, struct task *t);

#endif
