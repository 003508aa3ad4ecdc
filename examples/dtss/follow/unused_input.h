/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FOLLOW_UNUSED_INPUT_H
#define DTSS_FOLLOW_UNUSED_INPUT_H

#include "dtss/base/cli.h"

/* Finds data on standard input that is meant for a task which cannot get it. No function here consumes input. */

/* Returns 1 unless standard input is a terminal, /dev/null, a directory or closed. */
int input_is_present(void);
/* Returns 1 if the input probably belongs to a surrounding script or loop: a partly read file, or the parent's own pipe. */
int input_belongs_to_caller(const struct cli *cli);
/* Returns 1 if standard input has data that is meant for this command. It waits as the next function does. */
int unused_input_exists(const struct cli *cli);
/*
 * For a command that does not forward standard input, before it submits the task. It waits up to UNUSED_INPUT_WAIT_MS for the
 * writer of a pipe. Returns as refuse_request() does.
 */
int unused_input_refuse(const struct cli *cli);
/* After the task has run: returns -1 after printing an error if a slower writer has provided input meanwhile, and 0 otherwise. */
int unused_input_check(const struct cli *cli);

#endif
