/* SPDX-License-Identifier: MIT */
#ifndef DTSS_GROUP_H
#define DTSS_GROUP_H

#include "dtss/client/call.h"

/* "/groups/NAME" and the rest. 0, or -1: told. */
int group_path(char path[CALL_PATH_MAX], const char *name, const char *rest);
/* "3 running, 1 failed", of a group as the API shows it. */
void group_counts(const json_t *group, char *buf, size_t cap);
/* The scheduler counts a left-out task as skipped, and an allowed failure as succeeded. Moves such a task to its own count. */
void group_recount(json_t *counts, const json_t *task);
/* 1: a task in it has not ended. */
int group_lives(struct cli *cli, const char *name);

/* Returns 0 if there is or was such a group, or -1: told. A run whose tasks were removed is an error. */
int group_check(const struct cli *cli, const char *name);
/* Prints a warning if a task that --group counts no longer exists, and with_indices also for the indices of its arrays.
 * Returns 1 if it has printed one. */
int group_warn_removed(const struct cli *cli, int with_indices);

/* A copy of cli whose filters match all tasks of --group, less indices and those that were retried. */
struct cli group_members(const struct cli *cli);
/* 1: the task waits for all others of its own group, as finally does. */
int group_is_last(const json_t *task);
/* Returns 1 if the task is a failure handler that was skipped because nothing had failed. */
int group_is_unused_handler(const json_t *task);
/* Appends the ids of the last tasks of --group that have ended and that a retry by cli's filters leaves out. 0, or -1: told. */
int group_lasts(const struct cli *cli, json_t *ids);

/* group_operands.c: runs the command, once more for each operand that names a group. Returns the worst exit status. */
int group_run_command(struct cli *cli);
/* Returns 1 if the operand names a group or a run, 0 if it does not, or -1 after printing an error. */
int group_is_operand(const struct cli *cli, const char *operand);

#endif
