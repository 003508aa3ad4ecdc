/* SPDX-License-Identifier: MIT */
#include "dtssd/events/stream.h"

#include <string.h>
#include <sys/socket.h>
#include "common/os/tcp.h"

struct reason {
	const char *name;
	const char *message;
};

static const struct reason gaps[] = {
	[GAP_EVICTED] = { "evicted", "some events are no longer stored; read the current state again" },
	[GAP_REPLACED] = { "replaced",
			   "the store was restored or replaced, or has not reached this event number; saved task IDs "
			   "may refer to other tasks, so read the current state again" },
};

static const struct reason ends[] = {
	[END_SHUTDOWN] = { "shutdown", "the scheduler is shutting down; reconnect with Last-Event-ID" },
	[END_STANDBY] = { "standby", "the scheduler lost its leadership; reconnect with Last-Event-ID" },
	[END_REVOKED] = { "revoked", "the credential is no longer valid; reconnect with a valid token" },
	[END_SLOW] = { "slow", "the client did not read within http_write_ms; reconnect with Last-Event-ID, and read "
			       "faster or add a filter" },
	[END_ERROR] = { "error", "the scheduler cannot read the events; reconnect with Last-Event-ID" },
	[END_CELLS] = { "cells", "a cell was added or removed; reconnect with Last-Event-ID" },
};

static uint64_t now_ns(const struct stream *stream)
{
	return stream->exchange->server->now.mono_ns;
}

static void add(struct stream *stream, const char *text)
{
	text_add(&stream->out, text, strlen(text));
}

static void add_id(struct stream *stream)
{
	if (stream->write_id)
		stream->write_id(stream);
	else
		event_id_write(&stream->out, &stream->id, stream->id.seq);
}

static void message_begin(struct stream *stream, const char *name, int has_id)
{
	add(stream, "event: ");
	add(stream, name);
	add(stream, "\n");
	if (has_id)
		add_id(stream);
	add(stream, "data: ");
	text_begin(&stream->out);
	text_open(&stream->out, '{');
	if (!stream->write_id)
		text_put_number(&stream->out, "seq", stream->id.seq);
}

static void message_end(struct stream *stream, const struct reason *reason)
{
	if (reason) {
		text_put_string(&stream->out, "reason", reason->name);
		text_put_string(&stream->out, "message", reason->message);
	}
	text_close(&stream->out, '}');
	add(stream, "\n\n");
	stream_flush(stream);
}

/* libmicrohttpd calls this only when the kernel has taken everything that the call before returned. */
static ssize_t stream_read(void *cls, uint64_t pos, char *buf, size_t max)
{
	struct stream *stream = cls;
	size_t len = stream->out.len - stream->sent;

	(void)pos;
	if (stream->out.failed)
		return MHD_CONTENT_READER_END_WITH_ERROR;
	if (len > 0) {
		len = len < max ? len : max;
		memcpy(buf, stream->out.bytes + stream->sent, len);
		stream->sent += len;
		return (ssize_t)len;
	}
	if (stream->close_ns)
		return MHD_CONTENT_READER_END_OF_STREAM;
	stream->out.len = stream->sent = 0;
	stream->is_sending = 0;
	exchange_suspend(stream->exchange);
	stream->drained(stream);
	return 0;
}

/* The kernel would buffer megabytes for a slow reader, and then drop the connection before the reader is told why. */
static void tune_socket(int fd)
{
	const int buffer = STREAM_SOCKET_BYTES;

	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer, sizeof buffer);
	(void)tcp_set_write_timeout(fd, STREAM_PEER_MS); /* fails on a file socket */
}

int stream_begin(struct stream *stream, int has_position)
{
	struct exchange *x = stream->exchange;

	if (reply_stream(x, STREAM_WRITE_BYTES, stream_read, stream) != 0)
		return -1;
	if (!x->relay)
		tune_socket(x->peer->fd);
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONTENT_TYPE, "text/event-stream");
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store, no-transform");
	if (!x->server->stopping) /* Otherwise the response has this header already. */
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONNECTION, "close");
	add(stream, "retry: " STREAM_RETRY_MS "\n\n");
	/* With the new ID here, a client that is cut off before "reset" would never learn of its gap. */
	message_begin(stream, "ready", has_position);
	message_end(stream, NULL);
	return 0;
}

void stream_flush(struct stream *stream)
{
	if (stream->is_sending)
		return;
	stream->is_sending = 1;
	stream->flushed_ns = now_ns(stream);
	exchange_resume(stream->exchange);
}

void stream_changed(struct stream *stream, unsigned changes)
{
	static const char *const names[CHANGES] = { "tasks", "workers", "other" };

	message_begin(stream, "changed", 1);
	for (unsigned i = 0; i < CHANGES; i++) {
		text_key(&stream->out, names[i]);
		text_truth(&stream->out, (changes & 1U << i) != 0);
	}
	message_end(stream, NULL);
	stream->quiet_ns = now_ns(stream) + STREAM_COALESCE_MS * NS_PER_MS;
}

void stream_reset(struct stream *stream, enum stream_gap why, uint64_t seq)
{
	stream->id.seq = seq;
	message_begin(stream, "reset", 1);
	message_end(stream, &gaps[why]);
}

void stream_finish(struct stream *stream, enum stream_end why)
{
	const uint64_t close_ns = now_ns(stream) + (why == END_SLOW ? STREAM_SLOW_END_MS : STREAM_END_MS) * NS_PER_MS;

	if (!stream->close_ns) {
		message_begin(stream, "end", 1);
		message_end(stream, &ends[why]);
	}
	if (!stream->close_ns || close_ns < stream->close_ns)
		stream->close_ns = close_ns;
}

void stream_check(struct stream *stream)
{
	const struct exchange *x = stream->exchange;
	const uint64_t age_ms = (now_ns(stream) - stream->flushed_ns) / NS_PER_MS;

	if (x->relay && (stream->close_ns || stream->is_sending)) /* gRPC has its own limits for a slow reader. */
		return;
	if (stream->close_ns) {
		if (now_ns(stream) >= stream->close_ns)
			shutdown(x->peer->fd, SHUT_RDWR);
	} else if (stream->is_sending) {
		if (age_ms >= x->server->connections.limits->write_ms)
			stream_finish(stream, END_SLOW);
	} else if (age_ms >= STREAM_KEEP_ALIVE_MS) {
		/* The ID moves a client with a narrow filter past the events that it has skipped. */
		add(stream, ": keep-alive\n");
		add_id(stream);
		add(stream, "\n");
		stream_flush(stream);
	}
}
