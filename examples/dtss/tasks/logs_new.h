/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LOGS_NEW_H
#define DTSS_LOGS_NEW_H

#include "dtss/base/cli.h"

/* Follows each task that matches the filters and has started, now or later. Returns an exit status only after an error. */
int logs_follow_new(struct cli *cli, int (*follow)(struct cli *cli, json_int_t id));

#endif
