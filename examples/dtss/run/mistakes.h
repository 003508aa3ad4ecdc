/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MISTAKES_H
#define DTSS_MISTAKES_H

#include "dtss/cli.h"

/* Warns if these words, at least one, are probably not the command that was meant. Returns as warn_request() does. */
int mistakes_check(const struct cli *cli, char **words, int count);
/*
 * Warns if the task's notification, or with checks_command its command, starts with a relative program that its directory lacks.
 * policy is the first argument of warn_request(), whose result is returned.
 */
int mistakes_check_programs(const json_t *policy, const json_t *task, int checks_command);

#endif
