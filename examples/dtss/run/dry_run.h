/* SPDX-License-Identifier: MIT */
#ifndef DTSS_DRY_RUN_H
#define DTSS_DRY_RUN_H

#include "dtss/base/cli.h"

/* Runs dtss submit --dry-run, which prints the tasks and does not contact a scheduler. Returns the exit status. */
int submit_dry_run(struct cli *cli);
/* Rejects --set for input that is not a workflow. Returns 0, or -1 after printing an error. */
int submit_check_set(const struct cli *cli);
/* Returns 1 if the command line has one task: a command, or an image whose own command is to run. */
int submit_has_command(const struct cli *cli);

#endif
