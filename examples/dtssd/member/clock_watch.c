/* SPDX-License-Identifier: MIT */
#include "dtssd/member/clock_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include "common/log.h"

#define READINGS_MIN 2 /* A registration that was delayed looks like a slow clock, but only in one reading. */
#define ADVICE "start times and schedules follow the leader's clock, so synchronize the clocks, for example with NTP"

void clock_watch_update(struct clock_watch *w, const struct dtss_cluster *cluster, const struct dtss_member *self)
{
	const struct dtss_member *worst = self;
	int64_t worst_s = 0, seconds;
	int has_majority = 0;

	if (!dtss_cluster_skew(cluster, self, &w->own_s))
		w->own_s = 0;
	for (size_t i = 0; i < cluster->member_count; i++) {
		if (!dtss_cluster_skew(cluster, &cluster->members[i], &seconds))
			continue;
		has_majority |= llabs(seconds) <= DTSS_CLOCK_SKEW_S_MAX;
		if (llabs(seconds) > llabs(worst_s)) {
			worst = &cluster->members[i];
			worst_s = seconds;
		}
	}
	if (llabs(worst_s) <= DTSS_CLOCK_SKEW_S_MAX) {
		if (w->warning[0])
			log_line(LOG_INFO, "the clocks of the running members agree again");
		w->warning[0] = '\0';
		w->readings = 0;
		return;
	}
	if (++w->readings < READINGS_MIN)
		return;
	if (has_majority)
		snprintf(w->warning, sizeof w->warning, "the clock of %s is %lld s %s most other members; " ADVICE,
			 worst->url, llabs(worst_s), worst_s > 0 ? "ahead of" : "behind");
	else
		snprintf(w->warning, sizeof w->warning, "the clocks of the members differ by %lld s; " ADVICE,
			 llabs(worst_s));
	if (w->readings == READINGS_MIN)
		log_line(LOG_WARNING, "%s", w->warning);
}
