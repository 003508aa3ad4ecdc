/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_HEALTH_H
#define DTSS_CORE_HEALTH_H

#include "codec/wire.h"
#include "core/engine.h"

#define HEALTH_STRIKES 5       /* Fewer failures in a row are common among flaky tasks. */
#define HEALTH_ODDS 10         /* An array needs this many more for each ordinary failure per success. */
#define HEALTH_PAUSE_MS 30000  /* It doubles with each failed trial ... */
#define HEALTH_DOUBLINGS_MAX 5 /* ... up to 16 minutes, so that a repaired worker soon returns. */
#define HEALTH_TRIAL_MS 600000 /* A long trial task must not keep the other slots idle. */
#define HEALTH_SNAPSHOT_BYTES 80

/* Returns 1 if the worker could run the task once it is idle, online and not paused. */
int health_could_run(const struct worker *w, const struct task *t);
void health_granted(struct dtss_sched *s, struct dtss_time now, struct worker *w, uint64_t fence); /* It is paused. */
void health_ended(struct dtss_sched *s, struct dtss_time now, const struct task *t, struct worker *w);
void health_due(struct dtss_sched *s, struct worker *w);    /* Its due_ns has passed. */
void health_clear(struct dtss_sched *s, struct worker *w);  /* Forgets its failures, and ends a pause. */
void health_forget(struct dtss_sched *s, struct worker *w); /* The same for a worker that is being removed. */
/* Call this when a worker may have stopped matching some tasks, which then go to avoided or paused workers. */
void health_worker_left(struct dtss_sched *s);
/* Returns a paused worker with room, if no other worker matches the task; otherwise NULL. */
struct worker *health_last_resort(const struct dtss_sched *s, const struct task *t);

void health_snapshot_put(struct wire_out *out, const struct worker *w);
void health_snapshot_get(struct wire_in *in, struct dtss_sched *s, struct worker *w);
void health_failures_put(struct wire_out *out, const struct worker *w);
void health_failures_get(struct wire_in *in, struct worker *w);

#endif
