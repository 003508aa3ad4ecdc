/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_LINE_H
#define DTSSD_EVENTS_LINE_H

#include "common/json/json.h"

/* Appends the event as one line of JSON, in the shape api_event. actor and info may be NULL. */
void event_line(struct text *t, const struct dtss_event *event, const char *actor, const struct dtss_event_info *info);

#endif
