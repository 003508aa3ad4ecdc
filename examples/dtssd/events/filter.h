/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_FILTER_H
#define DTSSD_EVENTS_FILTER_H

#include <dtss.h>

/* An event must match every member that is set. */
struct event_filter {
	uint64_t task; /* An array includes its indices. */
	const char *group;
	const char *queue;
	const char *schedule;
	const char *worker;
};

int event_filter_is_set(const struct event_filter *f);
int event_filter_matches(const struct event_filter *f, const struct dtss_event *event,
			 const struct dtss_event_info *info);

#endif
