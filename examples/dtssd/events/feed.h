/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_FEED_H
#define DTSSD_EVENTS_FEED_H

#include "dtssd/events/filter.h"
#include "dtssd/events/id.h"
#include "dtssd/http/server.h"

/* Replies with a stream of the events after a position. The filter's strings must live as long as the connection. */
void feed_open(struct exchange *x, const struct event_filter *filter, int coalesce, const struct event_id *after);
/* Takes each new event. */
void feed_event(struct server *s, const struct dtss_event *event);
/* Serves the streams; call it once in each round, after the events. */
void feed_step(struct server *s);
/* When feed_step() has work to do, or DTSS_NEVER. */
uint64_t feed_next_ns(const struct server *s);
/* Ends the exchange's stream because its credential is no longer valid. Returns 0 if it has no stream. */
int feed_revoke(struct exchange *x);

#endif
