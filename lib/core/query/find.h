/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_FIND_H
#define DTSS_CORE_FIND_H

#include <dtss/sched.h>
#include "core/task/ids.h"

struct task;

/*
 * Which of the engine's tasks pass a query, in its order: where they stand, not what they are. For dtss_sched_task_next(),
 * and for the driver, which merges them with history.
 *
 *	struct find f = find_begin(&query);
 *	while (f.more)
 *		count = find_spots(s, &f, spots, cap);     up to f.at all is looked through
 */
struct find {
	const struct dtss_task_query *query;
	struct ids_wanted wanted;
	struct spot at;
	int more; /* 0: the engine has nothing behind at */
};

struct find find_begin(const struct dtss_task_query *query);
/* At most cap, and not all of them when many tasks had to be looked at for these. */
size_t find_spots(struct dtss_sched *s, struct find *f, struct spot *spots, size_t cap);
/* Returns 1 if the task passes all filters of the query except its IDs and flags. It allocates no memory. */
int find_selects(const struct dtss_task_query *query, const struct task *t);
/* 0: in the middle of a load there may be only some of its records. */
int find_whole(const struct task *t);

#endif
