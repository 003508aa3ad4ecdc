/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PRIVATE_LOSSES_H
#define DTSS_PRIVATE_LOSSES_H

#include <dtss/node.h>

/*
 * The data that a store's size limit has cost since the engine was loaded, apart from succeeded tasks. libdtss-app of any release
 * copies this struct, so a new member must come last.
 */
struct prune_losses {
	uint64_t tasks, last_task, keys;
	uint64_t keys_seq; /* the event of the last key that was forgotten early */
	uint64_t runs;     /* records of runs */
	uint64_t logs;     /* chunks of the logs of jobs */
};

/* Returns the losses, which the node owns. It is exported only for libdtss-app. */
DTSS_API const struct prune_losses *dtss_private_losses(const struct dtss_node *n);

#endif
