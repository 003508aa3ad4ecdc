/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_NOTICE_H
#define DTSS_CORE_NOTICE_H

#include <dtss/sched.h>

/*
 * Who wants to know when a task has ended is told by another task. The driver submits that before it closes the batch in
 * which the end stands: so there is one for each end, whatever crashes.
 *
 *	an end ──► notice_next() ──► a submit ──► notice_done() ──► dtss_sched_batch()
 */

/*
 * Returns 1 and the first task that has ended in the open batch and is not done. Unless wants_all is 1, it finds none while no
 * task has asked for a notification.
 */
int notice_next(struct dtss_sched *s, int wants_all, dtss_task_id *ret_id);
void notice_done(struct dtss_sched *s);
/* 1: whoever gave that specification wants to know of an end in that state. */
int notice_wanted(const struct dtss_task_spec *spec, uint32_t state);
/* Returns 1 if the task was cancelled and its work has not stopped yet, so that its notification must wait. */
int notice_waits(const struct dtss_sched *s, uint64_t id);

#endif
