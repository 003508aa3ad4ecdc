/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_STORE_WATCH_H
#define DTSSD_STORE_WATCH_H

#include <dtss.h>
#include <time.h>
#include "common/limits.h"

/* Warnings about a shared store that still works: its size, its durability, and a replica that it has set aside. */
struct store_watch {
	char ahead_path[PATH_LEN_MAX + 32]; /* of a replica that is set aside; "": the store never does that */
	struct timespec ahead_changed;      /* of that file, when it was logged */
	uint64_t ahead_check_ns;

	char size_warning[PROBLEM_SENTENCE_MAX]; /* "": the store is far from its size limit */
	int full_logged;
	uint64_t full_log_ns; /* the earliest time of the next such line */
	int pruning;          /* the store is above the mark, and that was logged */
	uint64_t pruning_log_ns;
	int drops_logs; /* the logs of jobs have been dropped, and that was logged */

	int was_persistent;             /* the durability class has been above D0 */
	const char *durability_warning; /* NULL: it still is, or never was */
};

/* Call after each step of the node, once the store has connected. Logs what has changed. */
void store_watch_update(struct store_watch *w, struct dtss_node *node, const struct dtss_store_info *info, int leading,
			uint64_t now_ns);
/* Names the setting that determines the size limit, for a message that advises raising it. */
const char *store_limit_name(struct dtss_node *node, const struct dtss_store_info *info);

#endif
