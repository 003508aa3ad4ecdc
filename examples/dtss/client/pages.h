/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PAGES_H
#define DTSS_PAGES_H

#include "dtss/base/cli.h"

/* Only the first order is by ID. The others interleave the tasks of several cells by their submission time. */
enum pages_order { PAGES_OLDEST, PAGES_NEWEST, PAGES_EARLIEST };

/* Hands over each task that cli's filters let through, from the oldest on or from the newest back. take: 0, or anything else
 * to end it. 0, or -1: there was an error, which was told. */
int pages_each(struct cli *cli, enum pages_order order, int (*take)(void *ctx, json_t *task), void *ctx);
/* Likewise, oldest first, but it prints no refusal and requests no page after until_ms. It sets cli->advisory. */
void pages_each_for_hint(struct cli *cli, uint64_t until_ms, int (*take)(void *ctx, json_t *task), void *ctx);
/* Returns the lowest ID that cli's filters match, or 0. It only serves a hint, so it sets cli->advisory. */
json_int_t pages_first_id(struct cli *cli);

#endif
