/* SPDX-License-Identifier: MIT */
#ifndef DTSS_DEADLOCK_H
#define DTSS_DEADLOCK_H

#include "dtss/cli.h"

/*
 * Checks whether this command runs inside a task that holds a key which the awaited task needs. awaited is a task, or a
 * specification that is about to be submitted. Returns 0, or -1 after printing the error.
 */
int deadlock_check(const struct cli *cli, json_t *awaited);

#endif
