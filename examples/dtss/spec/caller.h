/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CALLER_H
#define DTSS_CALLER_H

#include <sys/types.h>
#include "dtss/base/cli.h"

/* Adds to cli->task where dtss was called, for a worker that has the same directory; and makes what --cwd says absolute. 0,
 * or -1, which was told. */
int caller_place(struct cli *cli);
/* Returns this process's umask if it removes a permission that a worker's 022 leaves. Otherwise, and with --no-env, returns 022. */
mode_t caller_strict_umask(const struct cli *cli);
/* Adds a strict umask to a task that is not shared. caller_place() calls it, and returns the same. */
int caller_umask(const struct cli *cli, json_t *task);
/* Likewise, that what the task writes to stderr goes with its stdout, if ours go to the same file. */
int caller_output(struct cli *cli);
/* Likewise, in which environment, for a worker that can look it up here. */
int caller_env(struct cli *cli);
/*
 * Moves the scheduled time of the caller's run from its environment into the variables of a single task, so that the runs of a
 * schedule share one saved environment. Call it before caller_env(). Returns 0, or -1 after an error message.
 */
int caller_slot(struct cli *cli);
/* Likewise, on which machine, for a task that has the caller's directory but no saved environment. */
int caller_machine(struct cli *cli);
/* Sets the task's cwd to the relative path cwd under here, which is NULL if it is unknown. Returns as caller_place() does. */
int caller_absolute(json_t *task, const char *cwd, const char *here);

#endif
