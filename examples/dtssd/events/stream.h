/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_STREAM_H
#define DTSSD_EVENTS_STREAM_H

#include "dtssd/events/filter.h"
#include "dtssd/events/id.h"
#include "dtssd/http/server.h"

enum stream_change { CHANGE_TASKS, CHANGE_WORKERS, CHANGE_OTHER, CHANGES };
enum stream_gap { GAP_EVICTED, GAP_REPLACED };
enum stream_end { END_SHUTDOWN, END_STANDBY, END_REVOKED, END_SLOW, END_ERROR, END_CELLS };

/* One response of server-sent events. This file writes its messages; feed.c decides what to send and when. */
struct stream {
	struct stream *prev, *next; /* in the feed */
	struct exchange *exchange;
	struct event_filter filter;
	int coalesce;
	int sees_all;       /* Neither a filter nor the principal hides an event. */
	struct event_id id; /* Every event up to this one has been written or skipped. */
	struct text out;
	size_t sent;         /* bytes of out */
	int is_sending;      /* libmicrohttpd has the connection. Otherwise it is suspended. */
	uint64_t flushed_ns; /* when it last began to send */
	uint64_t quiet_ns;   /* no "changed" message before this time */
	uint64_t close_ns;   /* It is ending, and is cut off at this time. 0: it is open. */
	void (*drained)(struct stream *stream);
	void (*write_id)(struct stream *stream); /* Writes the ID line of a stream of several cells; otherwise NULL. */
};

/* Replies to the exchange with the header and "ready". If has_position is 0, stream_reset() must follow. 0, or -1: no memory. */
int stream_begin(struct stream *stream, int has_position);
/* Starts to send what has been added to out. The functions below do so themselves. */
void stream_flush(struct stream *stream);
void stream_changed(struct stream *stream, unsigned changes); /* a bit for each enum stream_change */
void stream_reset(struct stream *stream, enum stream_gap why, uint64_t seq);
void stream_finish(struct stream *stream, enum stream_end why);
/* Sends a keep-alive comment if one is due, and ends the stream if its reader is slow. */
void stream_check(struct stream *stream);

#endif
