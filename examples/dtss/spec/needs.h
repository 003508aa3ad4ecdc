/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NEEDS_H
#define DTSS_NEEDS_H

#include "dtss/base/cli.h"

/* Warnings about what tasks require of a worker. Each function returns as warn_request() does. */

/* Remembers the requirements of a task that is about to be submitted, and warns if its memory seems to lack a unit. */
int needs_note(const json_t *task);
/* Warns about the remembered requirements that no known worker meets. Says nothing if no worker is known. */
int needs_check(const struct cli *cli);
/* Remembers a task from a file for needs_check_zeros(). */
void needs_note_zeros(const json_t *task);
/* Warns if the queue replaces a priority or timeout of 0 with its default. needs_check() includes this. */
int needs_check_zeros(const struct cli *cli);
/* Calls needs_check() if a task is strict. Call it before the submission, which the other tasks need not delay. */
int needs_refuse(const struct cli *cli);

#endif
