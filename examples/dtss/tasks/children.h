/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASKS_CHILDREN_H
#define DTSS_TASKS_CHILDREN_H

#include "dtss/base/cli.h"

/* The attached children and descendants of a job; see dtss_durable(7). */

/* Returns 0 if the task cannot have any: a command is not durable, so it attaches children only if it is attached itself. */
int children_are_possible(const json_t *task);
/* Prints the line of dtss show that counts the children by state, if there are any. */
void children_print(const struct cli *cli, const json_t *task);
/* Runs dtss cancel --dry-run for tasks that are given by ID. Returns the exit status. */
int children_cancel_dry_run(struct cli *cli);
/* Prints how many descendants a cancellation would reach, unless there is certainly none. */
void children_print_cancelled(json_int_t count, int is_partial);

#endif
