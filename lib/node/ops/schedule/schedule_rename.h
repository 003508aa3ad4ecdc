/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_RENAME_H
#define DTSS_NODE_SCHEDULE_RENAME_H

#include "node/ops/ops.h"

/*
 * Renamed workflows. Stored runs, tasks and waits keep the name that they were created with, and the log of renames translates
 * it. A task ID dates a name, which another schedule may have taken since. Returned names are valid until the next rename.
 */
struct schedule_rename {
	size_t end;  /* its end in the log */
	uint64_t id; /* Tasks and runs with lower IDs are older than the rename. */
	const char *from, *to;
	const char *index; /* the name under which the store lists the schedule's runs */
};

/* Advances entry, which is zero at first, to the next rename. Returns 0 after the newest. */
int schedule_rename_next(const struct dtss_node *n, struct schedule_rename *entry);
/* Returns the current name of the schedule that had this name when the ID was assigned. */
const char *schedule_name_now(const struct dtss_node *n, const char *name, uint64_t id);
/* The same for after_run, where a former name stays valid until another schedule takes it. UINT64_MAX is the present. */
const char *schedule_name_awaited(const struct dtss_node *n, const char *name, uint64_t id);
/* Returns the name for RUN_BY_SCHEDULE. No rename changes it, and several schedules may share it. */
const char *schedule_name_index(const struct dtss_node *n, const char *name, uint64_t id);
/* As schedule_find(), for the schedule that a definition replaces: the one with its name, or else with its former name. */
struct node_schedule *schedule_find_replaced(const struct dtss_node *n, const struct dtss_schedule *def,
					     size_t *ret_at);
/* old is the replaced schedule, or NULL. Returns 1 if it has refused the definition because of renamed_from. */
int schedule_rename_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
			   const struct node_schedule *old);
/* Logs a rename whose new definition is written, and moves the other values and the active runs. An error discards the batch. */
void schedule_rename(struct dtss_node *n, struct dtss_time now, const char *from, const char *to);

#endif
