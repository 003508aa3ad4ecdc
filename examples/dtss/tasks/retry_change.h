/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RETRY_CHANGE_H
#define DTSS_RETRY_CHANGE_H

#include "dtss/client/call.h"

/* The options with which dtss retry changes a task. */

/* The setters of --set-args and --steps. */
const char *retry_set_args(const struct option_arg *arg);
const char *retry_set_steps(const struct option_arg *arg);

/* Returns 1 if the command line asks for a change. */
int retry_has_change(const struct cli *cli);
/* Retries one task with those changes, and leaves the new task in call->json. Returns 0, or -1 after printing an error. */
int retry_with_change(const struct cli *cli, struct call *call, json_int_t id);
/* Returns 1 if the failure of that call does not depend on the task, so that the other tasks would fail too. */
int retry_cannot_continue(const struct call *call);

#endif
