/* SPDX-License-Identifier: MIT */
#ifndef DTSS_QUEUES_H
#define DTSS_QUEUES_H

#include "dtss/base/cli.h"

#define QUEUE_FAILING_TEXT_MAX (DTSS_NAME_LEN_MAX + 160)

/* Returns the first 1,000 queues by name, for use in messages. If the request fails, it prints nothing and returns none. */
json_t *queues_fetch(const struct cli *cli);
/* Describes a queue that the scheduler reports as failing. Returns 0, and writes nothing, for any other queue. */
int queue_failing_text(const json_t *queue, char text[QUEUE_FAILING_TEXT_MAX]);

#endif
