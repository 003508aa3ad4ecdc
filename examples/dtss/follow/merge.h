/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MERGE_H
#define DTSS_MERGE_H

#include "dtss/base/cli.h"

/* What several tasks write, as lines that say whose they are: "42: text". */

/* Prints the lines of one; the last need not be whole. */
void merge_print(json_int_t id, const char *text, size_t len);
/* Does this for each operand at the same time, and merges what it writes to stdout. The status is the worst. */
int merge_each(struct cli *cli, int (*print)(struct cli *cli, json_int_t id));

enum { MERGE_LATER = 0, MERGE_END = -1 };

/* The same for the IDs that next() returns, until it returns MERGE_END. Follows up to MERGE_TASKS_MAX tasks at a time. */
int merge_from(struct cli *cli, int (*print)(struct cli *cli, json_int_t id), json_int_t (*next)(void *ctx), void *ctx);

#endif
