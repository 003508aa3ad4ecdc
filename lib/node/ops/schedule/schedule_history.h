/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_HISTORY_H
#define DTSS_NODE_SCHEDULE_HISTORY_H

#include "node/ops/ops.h"

/*
 * S17: a backfill must not repeat a time whose run was removed from the history. A time without a stored run is known to have had
 * none if it is recorded as skipped, if it lies outside the spans in which the schedule has run, or if a census finds that all the
 * schedule's runs are still stored.
 */

#define HISTORY_CENSUS_MAX 100000 /* runs; the history of a schedule with more counts as incomplete */

enum history { HISTORY_NO_RUN, HISTORY_UNKNOWN, HISTORY_NEEDS_CENSUS };

/* A count of a schedule's stored runs. */
struct census {
	int64_t slot_ns;
	int64_t created_ns; /* of the schedule; earlier runs belong to another one with its name */
	uint64_t expected;  /* the schedule's runs when the census began */
	uint64_t below;     /* Runs with this ID or a higher one began after the census. */
	uint64_t found;
	struct span unused; /* the times around slot_ns that have none of the runs found */
};

/* Decides about a past time that has no stored run. */
enum history history_of(const struct dtss_node *n, const struct node_schedule *one, int64_t slot_ns);
/* Call it when a scheduled time gets a run, before the time is added to the schedule's spans. */
void history_note_run(struct node_schedule *one, int64_t slot_ns);

struct census census_begin(const struct dtss_node *n, const struct node_schedule *one, int64_t slot_ns);
/* Call it once for each stored run of the schedule, with the ID of its first task. */
void census_count(struct census *census, uint64_t id, int64_t created_ns, int64_t scheduled_ns);
/* Remembers the result, so that one census serves a whole backfill. Returns HISTORY_NO_RUN or HISTORY_UNKNOWN. */
enum history census_end(const struct census *census, struct node_schedule *one);

#endif
