/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PERIOD_H
#define DTSS_PERIOD_H

#include "common/zoneinfo.h"
#include "dtss/base/cli.h"

#define PERIOD_TEXT_LEN 40
#define WALL_LEN (sizeof "2027-01-05T03:00:00" - 1)
#define ZONES_APART_NS (26 * INT64_C(3600000000000)) /* the largest difference between two time zones */

/* The scheduled times that --from and --to select, and the zone in which they are read and printed. */
struct period {
	struct zoneinfo zone;
	const struct dtss_zone *clocks; /* NULL: UTC */
	int follows_runs;               /* 1: period_follow_runs() was called. */
	int64_t from_ns;                /* 0: not given */
	int64_t to_ns;                  /* exclusive; 0: not given */
};

/* Uses the local zone if schedule is NULL. Returns 0, or -1 after printing an error. Call period_close() in both cases. */
int period_open(struct period *p, const struct cli *cli, const json_t *schedule);
void period_close(struct period *p);
/* Makes the period end now at the latest. Returns 0, or -1 after printing an error if nothing remains of it. */
int period_limit_to_past(struct period *p);
/* Writes a time in the zone: "2027-01-05 03:00:00" for people, and RFC 3339 with the offset for programs. */
const char *period_text(const struct period *p, int64_t wall_ns, int people, char buf[PERIOD_TEXT_LEN]);
/* The same for a run, but one from another zone gets its own local time, with the offset. */
void period_run_text(const struct period *p, const json_t *run, int people, char buf[PERIOD_TEXT_LEN]);
/* Moves the bounds so that they select a schedule's runs by their own local times. Returns 0, or -1 after printing an error. */
int period_follow_runs(struct period *p, const struct cli *cli, const char *schedule);
/* Writes the heading of a column of scheduled times, which names the zone. */
const char *period_heading(const struct period *p, char *buf, size_t cap);

#endif
