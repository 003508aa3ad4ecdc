/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASKS_LOGS_H
#define DTSS_TASKS_LOGS_H

#include "dtss/base/cli.h"

/*
 * Copies the stdout and stderr of a task's last attempt to ours. Returns 0, 1 if a part of stdout was not stored, or -1 after
 * printing an error.
 */
int logs_replay(const struct cli *cli, json_int_t id);

#endif
