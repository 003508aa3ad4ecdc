/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FOLLOWERS_H
#define DTSS_FOLLOWERS_H

#include "dtss/base/cli.h"

/*
 * The scheduler answers a retry first, and then submits again what was skipped because of the retried tasks. No answer
 * counts these followers, so dtss retry --group looks at the group before and after. Both functions return -1 after they
 * have said what is wrong.
 */

/* Before the retry: adds the ids of the skipped tasks that blame one of those chosen by the filters, as names of an object. */
int followers_find(const struct cli *cli, json_t *ids);
/* After the retry: waits until the scheduler has dealt with them, and returns how many it has submitted again. */
json_int_t followers_await(const struct cli *cli, const json_t *ids);

#endif
