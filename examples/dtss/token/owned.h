/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OWNED_H
#define DTSS_OWNED_H

#include "dtss/base/cli.h"

/* Prints the schedules and the number of unfinished tasks that a revoked name still owns, and what to do about them. */
void owned_report(const struct cli *cli, const char *name);

#endif
