/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_LINE_H
#define DTSSD_EVENTS_LINE_H

#include "common/json/json.h"
#include "dtssd/events/filter.h"

/* Appends the event as one line of JSON, in the shape api_event. actor and info may be NULL. */
void event_line(struct text *t, const struct dtss_event *event, const char *actor, const struct dtss_event_info *info);
/* Appends the i-th event of the node's last response, under the number seq, if the filter matches. Returns 1 if it has. */
int event_line_filtered(struct text *t, struct dtss_node *node, const struct dtss_answer *answer, size_t i,
			uint64_t seq, const struct event_filter *filter);

#endif
