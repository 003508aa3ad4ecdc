/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NEEDS_H
#define DTSS_NEEDS_H

#include "dtss/base/cli.h"

/* Warnings about what tasks require of a worker. Each function returns as warn_request() does. */

/* Remembers the requirements of a task that is about to be submitted. */
void needs_note(const json_t *task);
/* Refuses a task whose memory seems to lack a unit. Returns as refuse_request() does. */
int needs_check_memory(const json_t *task);
/* As needs_check_memory(), but reports as refuse_guess() does. */
int needs_memory_problem(const json_t *task, struct problem *p);
/* Warns about the remembered requirements that no known worker meets. Says nothing if no worker is known. */
int needs_check(const struct cli *cli);
/* Calls needs_check() if a task is strict. Call it before the submission, which the other tasks need not delay. */
int needs_refuse(const struct cli *cli);

#endif
