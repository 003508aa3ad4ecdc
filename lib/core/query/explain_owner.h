/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_EXPLAIN_OWNER_H
#define DTSS_CORE_EXPLAIN_OWNER_H

#include <stdint.h>

struct dtss_sched;
struct sentence;
struct task;

/* The explanation of a task names the arrays, queues and fair keys of other tasks only if they have the same owner. */
int explain_same_owner(const struct task *a, const struct task *b);
/* Returns 1 if the client that asked for the explanation may read the task. */
int explain_may_name(const struct dtss_sched *s, const struct task *t);
/* Writes "task ID" and returns the ID, or writes "another task" and returns 0. */
uint64_t explain_name(const struct dtss_sched *s, const struct task *t, struct sentence *out);

#endif
