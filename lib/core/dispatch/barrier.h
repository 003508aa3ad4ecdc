/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_BARRIER_H
#define DTSS_CORE_BARRIER_H

#include <dtss/sched.h>

struct sentence;
struct task;

/* A barrier keeps the tasks that a bulk cancel or hold selects from being assigned. It is volatile. */
#define BARRIERS_MAX 8
#define BARRIER_MS 3000 /* Its lifetime covers the pause between two requests of a paging client. */
#define BARRIER_FILTER_MAX 32768

/* --- for the driver --- */
/* Encodes a query without its states, flags and page. Returns the length, which may exceed cap; 0: no barrier can select by it. */
size_t barrier_encode(const struct dtss_task_query *query, void *buf, size_t cap);
/*
 * Raises the barrier with this encoded filter for the IDs under below, or renews it, for BARRIER_MS. If below is 0, it lifts
 * the barrier instead. An error changes nothing: DTSS_E_NOT_LEADER, DTSS_E_NOT_FOUND (nothing to lift), DTSS_E_FULL (there
 * are BARRIERS_MAX others), DTSS_E_INVALID or DTSS_E_NOMEM.
 */
int barrier_set(struct dtss_sched *s, struct dtss_time now, const void *filter, size_t len, uint64_t below);

/* --- for the engine --- */
/* Returns the number of a barrier that selects the task, from 1, or 0. The task's state does not matter. */
unsigned barrier_selects(const struct dtss_sched *s, const struct task *t);
/* If a barrier selects the ready task, takes the task out of dispatch and returns 1. */
int barrier_divert(struct dtss_sched *s, struct task *t);
void barrier_unqueue(struct dtss_sched *s, struct task *t); /* The task must have been diverted. */
/* Returns the tasks of ended barriers to dispatch. It leaves some of the budget only if all of them are back. */
void barrier_tick(struct dtss_sched *s, struct dtss_time now, size_t *budget);
uint64_t barrier_next_ns(const struct dtss_sched *s); /* Returns when barrier_tick() is due, or DTSS_NEVER. */
void barrier_free_all(struct dtss_sched *s);          /* Only for an engine that is being destroyed. */
/* Returns 1 if a barrier selects the ready task, and then explains that. */
int explain_barrier(const struct dtss_sched *s, const struct task *t, struct dtss_explanation *e, struct sentence *out);

#endif
