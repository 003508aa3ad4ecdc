/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CLOCK_WATCH_H
#define DTSSD_CLOCK_WATCH_H

#include <dtss.h>

/* Warns about a member whose wall clock disagrees with the others. It has no effect on leader election. */
struct clock_watch {
	int64_t own_s;                           /* how far this member's clock is ahead; 0 also if that is unknown */
	unsigned readings;                       /* consecutive ones in which a clock was wrong */
	char warning[DTSS_MEMBER_URL_MAX + 256]; /* "": the clocks agree */
};

/* Call for each new reading of the members. Logs what has changed. */
void clock_watch_update(struct clock_watch *w, const struct dtss_cluster *cluster, const struct dtss_member *self);

#endif
