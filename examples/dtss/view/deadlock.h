/* SPDX-License-Identifier: MIT */
#ifndef DTSS_DEADLOCK_H
#define DTSS_DEADLOCK_H

#include "dtss/base/cli.h"

/*
 * Asks the scheduler whether this command runs inside a task that holds a limit which the awaited task needs. Returns 0, or
 * -1 after printing the error.
 */
int deadlock_check(const struct cli *cli, json_int_t awaited);

#endif
