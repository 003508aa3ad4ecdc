/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_CELL_STREAM_H
#define DTSSD_EVENTS_CELL_STREAM_H

#include "dtssd/http/server.h"

/* Replies with one stream of the events of several cells. last_id is NULL, or passes cursor_is_stream_id(). */
void cell_stream_open(struct exchange *x, const char *last_id);
/* Like feed_revoke(). */
int cell_stream_revoke(struct exchange *x);

#endif
