/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/events/cursor.h"
#include "dtssd/events/message.h"
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/response.h"
#include "dtssd/rpc/streams.h"

/*
 * Watch: translates the server-sent events of GET /api/v2/events. A call therefore shares the cache, the time budget and
 * the access rules of the other event streams. The ID of a message is its cursor.
 */
#define UNAVAILABLE_HINT "; call Watch again with the last cursor"

static void watch_free(void *state)
{
	text_fini(state);
	free(state);
}

/* The message "end" has the same members as a gap. */
static void watch_end(struct call *call, const char *reason)
{
	if (strcmp(reason, "revoked") == 0)
		call_finish(call, GRPC_UNAUTHENTICATED, "the token is no longer valid");
	else if (strcmp(reason, "shutdown") == 0)
		call_finish(call, GRPC_UNAVAILABLE, "the scheduler is shutting down" UNAVAILABLE_HINT);
	else if (strcmp(reason, "standby") == 0)
		call_finish(call, GRPC_UNAVAILABLE, "the scheduler is no longer the leader" UNAVAILABLE_HINT);
	else if (strcmp(reason, "cells") == 0)
		call_finish(call, GRPC_UNAVAILABLE, "a cell was added or removed" UNAVAILABLE_HINT);
	else
		call_finish(call, GRPC_UNAVAILABLE, "the scheduler cannot read the events" UNAVAILABLE_HINT);
}

/* A sequence number names no store, so its only gap of this kind is that the store has not reached it. */
static void watch_check_after(struct call *call, const Dtss__V1__WatchResponse__Gap *gap, const char *cursor)
{
	const Dtss__V1__WatchRequest *request = (const void *)call->request;
	char expected[PROBLEM_EXPECTED_MAX];
	struct event_id latest;

	if (request->start_case != DTSS__V1__WATCH_REQUEST__START_AFTER || strcmp(gap->reason, "replaced") != 0 ||
	    event_id_parse(cursor, &latest) != 0)
		return;
	snprintf(expected, sizeof expected, "at most %" PRIu64 " (the latest event), not %" PRIu64, latest.seq,
		 request->after);
	gateway_invalid(call, "after", expected);
}

static void watch_translate(struct call *call, const struct message *lines)
{
	Dtss__V1__WatchResponse response = DTSS__V1__WATCH_RESPONSE__INIT;
	const int is_event = !lines->event[0] && lines->data[0], is_end = strcmp(lines->event, "end") == 0;
	const int is_ready = strcmp(lines->event, "ready") == 0 || !lines->data[0];
	void *content = NULL;

	if (!lines->id[0] && is_ready) /* This is advice for browsers, or a "ready" that a gap follows. */
		return;
	if (!is_ready) {
		content = response_decode(is_event ? &dtss__v1__event__descriptor :
						     &dtss__v1__watch_response__gap__descriptor,
					  lines->data, strlen(lines->data));
		if (!content) {
			gateway_no_memory(call);
			return;
		}
	}
	response.cursor = lines->id;
	if (is_event) {
		response.content_case = DTSS__V1__WATCH_RESPONSE__CONTENT_EVENT;
		response.event = content;
	} else if (strcmp(lines->event, "missing") == 0) {
		response.content_case = DTSS__V1__WATCH_RESPONSE__CONTENT_MISSING;
		response.missing = content;
	} else if (strcmp(lines->event, "resumed") == 0) {
		response.content_case = DTSS__V1__WATCH_RESPONSE__CONTENT_RESUMED;
		response.resumed = content;
	} else if (content && !is_end) {
		response.content_case = DTSS__V1__WATCH_RESPONSE__CONTENT_GAP;
		response.gap = content;
		watch_check_after(call, content, lines->id);
	}
	call_send_message(call, &response.base);
	if (is_end && content)
		watch_end(call, ((const Dtss__V1__WatchResponse__Gap *)content)->reason);
	response_free(content);
}

/* Translates the complete messages, and keeps the rest. */
static void watch_take(struct call *call, struct text *pending)
{
	struct message message;
	size_t at = 0;

	while (message_take(pending, &at, &message))
		watch_translate(call, &message);
	pending->len -= at;
	memmove(pending->bytes, pending->bytes + at, pending->len);
}

static void watch_send(struct call *call)
{
	struct text *pending = call->state;
	char data[STREAM_WRITE_BYTES];
	const ssize_t len = call_read(call, data, sizeof data);

	if (len < 0) {
		watch_end(call, "error");
		return;
	}
	text_add(pending, data, (size_t)len);
	if (pending->failed) {
		gateway_no_memory(call);
		return;
	}
	watch_take(call, pending);
	call_when_ready(call, watch_send);
}

static void watch_replied(struct call *call, const struct forward_reply *reply)
{
	if (!gateway_failed(call, reply))
		watch_send(call);
}

void rpc_watch(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__WatchRequest *request = (const void *)message;
	const int resumes = request->start_case == DTSS__V1__WATCH_REQUEST__START_CURSOR && request->cursor[0];
	const char *const headers[] = { MHD_HTTP_HEADER_ACCEPT, "text/event-stream", "Last-Event-ID",
					resumes ? request->cursor : NULL, NULL };

	if (resumes && !cursor_is_stream_id(request->cursor))
		gateway_invalid(call, "cursor", "the cursor of a WatchResponse, such as 9f2c41d07ab3e655-3-1041");
	else if (gateway_state(call, sizeof(struct text), watch_free))
		gateway_query(call,
			      (struct forward){ .handle = api_events, .headers = headers, .replied = watch_replied },
			      "cursor");
}
