/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_ISOLATE_H
#define DTSS_CORE_ISOLATE_H

#include "core/engine.h"

#define ISOLATE_MS 60000 /* It grows tenfold with each loss that was excused because the task did not run alone. */

/* Returns how long a task that has become ready waits for an idle worker, and then keeps it; 0 unless it is a suspect. */
uint64_t isolate_ms(const struct dtss_sched *s, const struct task *t);
/* Returns 1 if the ready task is a suspect whose wait has not expired. The next two functions require that. */
int isolate_waits(const struct dtss_sched *s, const struct task *t);
/* Returns the worker that must become idle before the task is assigned, or NULL. */
const struct worker *isolate_awaited(const struct dtss_sched *s, const struct task *t);
/* Returns the task's worker, given the best one by the placement policy. Returns NULL if it has begun to empty a worker. */
struct worker *isolate_choose(struct dtss_sched *s, struct task *t, struct worker *best);
/* The task no longer waits, so the workers that were being emptied for it take other tasks again. */
void isolate_cancel(struct dtss_sched *s, struct task *t);
/* Call these before the live attempt joins the worker's list, and after it has left. The caller refreshes the worker. */
void isolate_link(const struct dtss_sched *s, struct task *t, struct worker *w);
void isolate_unlink(struct dtss_sched *s, const struct task *t, struct worker *w);
/* Returns when the live attempt stops keeping its worker to itself, or DTSS_NEVER. */
uint64_t isolate_due_ns(const struct task *t);
/* Lets the worker take other tasks again, if it is isolated. */
void isolate_end(struct dtss_sched *s, struct worker *w);

#endif
