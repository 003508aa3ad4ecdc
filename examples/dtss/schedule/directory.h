/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SCHEDULE_DIRECTORY_H
#define DTSS_SCHEDULE_DIRECTORY_H

#include "dtss/base/cli.h"

/* The working directory of a schedule, which survives a new command or workflow file. */

/*
 * Gives cli's task the directory for the tasks that are about to replace those of the definition: that of --cwd, or else
 * the old tasks', or else the current one. Returns 0, or -1 after printing an error.
 */
int schedule_directory_choose(struct cli *cli, const json_t *definition);
/* Returns -1 after printing an error if --cwd was given, but applies to none of a workflow's tasks. */
int schedule_directory_check(const struct cli *cli, const json_t *tasks);
/* Removes the submitter's directory from a task. */
void schedule_directory_forget(json_t *task);
/* Prints each directory in which tasks of the schedule run, unless a line "cwd" already shows it. */
void schedule_directory_show(const json_t *schedule);

#endif
