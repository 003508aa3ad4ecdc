/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SLOTS_H
#define COMMON_SLOTS_H

#include <dtss.h>

/* The scheduled times of a period, for `dtss schedule backfill` and GET /schedules/{name}/times. */
#define SLOTS_MAX 10000 /* scheduled times that one command or request examines */

/* Returns the time to pass to dtss_cron_next() to get the first scheduled time at or after from_ns. cron is the parsed
 * expression of view->schedule. */
int64_t slots_start(const struct dtss_schedule_view *view, const struct dtss_cron *cron, int64_t from_ns);
/* Returns 1 if the time is on one of the days that the schedule excludes. zone NULL: UTC. */
int slots_excluded(const struct dtss_schedule *schedule, const struct dtss_zone *zone, int64_t slot_ns);

/* The part of a day in which a run stands for a scheduled time, even if the schedule had another time then. */
struct slot_period {
	int64_t from_ns, to_ns;                /* The end is exclusive. */
	int64_t day_ns, day_end_ns, length_ns; /* kept for the next time of the same day */
	size_t day_count;                      /* the scheduled times of that day */
};

/*
 * Advances period, which is zero at first, to a later scheduled time. A local day is divided into equal periods by the shortest
 * distance between its scheduled times, so a period never has two of them.
 */
void slots_period(const struct dtss_schedule_view *view, const struct dtss_cron *cron, const struct dtss_zone *zone,
		  int64_t slot_ns, struct slot_period *period);

#endif
