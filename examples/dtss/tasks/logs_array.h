/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LOGS_ARRAY_H
#define DTSS_LOGS_ARRAY_H

#include "dtss/base/cli.h"

/*
 * An array creates its indices as it goes, so one listing does not show them all. If the filters select an array or its
 * indices, follows every selected task with follow(), sets *ret_status and returns 1. Otherwise returns 0.
 */
int logs_follow_arrays(struct cli *cli, int (*follow)(struct cli *cli, json_int_t id), int *ret_status);

#endif
