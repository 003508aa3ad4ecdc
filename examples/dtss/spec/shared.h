/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SHARED_H
#define DTSS_SHARED_H

#include "dtss/base/cli.h"

/*
 * Replaces the setting "shared" of a task, or else $DTSS_SHARED, with the members cwd and shared_env. is_own is 0 if the setting
 * is a default for all tasks of a file, so that it skips those that need a fresh directory instead of refusing them.
 * Returns 0, or -1 after printing an error.
 */
int shared_resolve(const struct cli *cli, json_t *task, int is_own);

#endif
