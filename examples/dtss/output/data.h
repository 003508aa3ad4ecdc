/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OUTPUT_DATA_H
#define DTSS_OUTPUT_DATA_H

#include "dtss/base/cli.h"

/*
 * A task's output is data if it goes to a file or a program, and a log otherwise. Data that is partial, mixed or altered must give
 * a nonzero exit status.
 */

#define DATA_ALTERED "standard output differs from what task %lld wrote; see dtss why"

/*
 * Returns 1 unless standard output is a terminal, /dev/null, or the same file as standard error. The first call decides, so a child
 * whose output is passed on by its parent gets the parent's result.
 */
int data_is_expected(void);
/* Returns 1 if the task's standard output is data here. It is a log if the task has merged it with its standard error. */
int data_is_expected_of(const json_t *task);
/* Returns 1 if the agent has reported that the stored standard output differs from what the task's last attempt wrote. */
int data_is_altered(const json_t *task);

#endif
