/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUN_COMPLETE_H
#define DTSS_RUN_COMPLETE_H

#include "dtss/base/cli.h"

/* Makes the words the command of cli's task. 0, or -1: told. */
int task_take_command(struct cli *cli, char **words, int count);
/* Completes cli->task from the operands, and sends its uploads.
 * Gives it a key, so that it may be submitted again when an answer is lost. */
int task_complete(struct cli *cli, char **ret_body);

#endif
