/* SPDX-License-Identifier: MIT */
#ifndef DTSS_GROW_H
#define DTSS_GROW_H

#include "dtss/base/cli.h"

/*
 * Prepares the work of a personal scheduler, to which cli is connected, for the arrival of other machines. It binds the schedules
 * that depend on this machine to it, and binds such tasks by appending a setting to the file config. Returns 1, 0 if other
 * machines are already known, in which case nothing is changed, or -1 after printing an error.
 */
int grow_keep_work(struct cli *cli, const char *config);

#endif
