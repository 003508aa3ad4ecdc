/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MANY_H
#define DTSS_MANY_H

#include "dtss/base/cli.h"

/* An operation that a command applies to tasks. */
struct task_operation {
	const char *route;
	const char *would; /* the participle, as in "3 tasks would be held" */
	json_int_t few;    /* A user must confirm an operation on more tasks than this. */
	int live;          /* It applies to unfinished tasks; otherwise to finished ones. */
	int from, to;      /* the only state that it applies to, and the state that it leads to; 0: any */
	int retries;       /* It creates new tasks, so dependencies go first. */
	int removes;       /* It deletes tasks, so dependents go first. */
};

extern const struct task_operation operation_cancel, operation_retry, operation_hold, operation_release,
	operation_promote, operation_priority, operation_remove;

/* The verb of the command on all tasks that its filters let through, or only how many those are. Gives the exit status. */
int many_run(struct cli *cli);

/* Like many_run(), for dtss priority. */
int many_set_priority(struct cli *cli, int64_t priority);

/* The same to all indices of an array, beside the ids that the command has. 0, or -1: told. */
int many_indices(struct cli *cli, json_int_t array);

#endif
