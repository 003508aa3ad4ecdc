/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MISTAKES_H
#define DTSS_MISTAKES_H

#include "dtss/base/cli.h"

/* Returns 1 if word is a program in one of dirs, which has the format of PATH or is NULL. */
int mistakes_in_path(const char *dirs, const char *word);
/* Refuses these words, at least one, if they are probably not the command that was meant. Returns as refuse_request(). */
int mistakes_check(const struct cli *cli, char **words, int count);
/*
 * Refuses a task whose notification, or with checks_command whose command, starts with a relative program that its directory
 * lacks. policy is the first argument of refuse_request(), whose result is returned.
 */
int mistakes_check_programs(const json_t *policy, const json_t *task, int checks_command);

#endif
