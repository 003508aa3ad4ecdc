/* SPDX-License-Identifier: MIT */
#ifndef DTSS_QUEUES_H
#define DTSS_QUEUES_H

#include "dtss/cli.h"

/* Returns the first 1,000 queues by name, for use in messages. If the request fails, it prints nothing and returns none. */
json_t *queues_fetch(const struct cli *cli);

#endif
