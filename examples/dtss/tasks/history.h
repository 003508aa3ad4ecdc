/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASKS_HISTORY_H
#define DTSS_TASKS_HISTORY_H

#include "dtss/client/prefetch.h"

/* The steps, pending waits and unread messages of a task, for dtss show. The scheduler words them. */

/* For the response with a task: prefetches the requests of history_print(). */
prefetch_then history_prefetch;
/* Fetches them and prints a line for each. Returns the number of steps and waits, or -1 after printing an error. */
int history_print(const struct cli *cli, const json_t *task);
/* Prints on stderr how to send the message for which a job waits. */
void history_suggest_send(const struct cli *cli, json_int_t id);

#endif
