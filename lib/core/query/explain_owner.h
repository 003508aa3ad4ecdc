/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_EXPLAIN_OWNER_H
#define DTSS_CORE_EXPLAIN_OWNER_H

struct task;

/* The explanation of a task names the arrays, queues and fair keys of other tasks only if they have the same owner. */
int explain_same_owner(const struct task *a, const struct task *b);

#endif
