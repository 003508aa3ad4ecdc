/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include "common/log.h"
#include "common/os/tcp.h"
#include "dtssd/metrics/metrics.h"
#include "dtssd/grpc/h2.h"
#include "dtssd/base/listen.h"
#include "dtssd/tls/stream.h"
#include "dtssd/http/tls.h"

#define IO_BYTES 65536  /* of one read or write */
#define KEPT_BYTES 2048 /* An empty output buffer of up to this size is reused. */

/* ---- what nghttp2 reports ---- */

static int is_request(const nghttp2_frame *frame)
{
	return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
}

static int on_begin_headers(nghttp2_session *ng, const nghttp2_frame *frame, void *ctx)
{
	struct h2_session *session = ctx;
	const struct server *s = session->grpc->server;

	(void)ng;
	if (!is_request(frame))
		return 0;
	if (!h2_stream_create(session, frame->hd.stream_id))
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	session->head_ns = s->now.mono_ns;
	h2_expect(session->grpc, session->head_ns + s->connections.limits->head_ms * NS_PER_MS);
	return 0;
}

static int on_header(nghttp2_session *ng, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
		     const uint8_t *value, size_t value_len, uint8_t flags, void *ctx)
{
	struct h2_stream *stream = nghttp2_session_get_stream_user_data(ng, frame->hd.stream_id);

	(void)flags;
	(void)ctx;
	if (stream && is_request(frame))
		h2_request_header(stream, (const char *)name, name_len, (const char *)value, value_len);
	return 0;
}

/* nghttp2 would drop such a header silently, and the call would run without it. */
static int on_invalid_header(nghttp2_session *ng, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
			     const uint8_t *value, size_t value_len, uint8_t flags, void *ctx)
{
	struct h2_stream *stream = nghttp2_session_get_stream_user_data(ng, frame->hd.stream_id);

	(void)name;
	(void)name_len;
	(void)value;
	(void)value_len;
	(void)flags;
	(void)ctx;
	if (stream)
		stream->flaw = "metadata: expected names and values without control characters or surrounding spaces";
	return 0;
}

static int on_data(nghttp2_session *ng, uint8_t flags, int32_t id, const uint8_t *data, size_t len, void *ctx)
{
	struct h2_stream *stream = nghttp2_session_get_stream_user_data(ng, id);

	(void)flags;
	(void)ctx;
	if (stream)
		h2_request_data(stream, data, len);
	return 0;
}

static int ends_stream(const nghttp2_frame *frame)
{
	return (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
	       (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
}

static int on_frame_received(nghttp2_session *ng, const nghttp2_frame *frame, void *ctx)
{
	struct h2_stream *stream = nghttp2_session_get_stream_user_data(ng, frame->hd.stream_id);
	struct h2_session *session = ctx;

	session->head_ns = 0;
	if (stream && is_request(frame))
		h2_request_admit(stream);
	if (stream && ends_stream(frame)) {
		stream->half_closed = 1;
		h2_wake(stream);
	}
	return 0;
}

/* After a complete response, the client need not send the rest of its request (RFC 9113, section 8.1). */
static int on_frame_sent(nghttp2_session *ng, const nghttp2_frame *frame, void *ctx)
{
	(void)ctx;
	if (ends_stream(frame) && nghttp2_session_get_stream_remote_close(ng, frame->hd.stream_id) == 0 &&
	    nghttp2_submit_rst_stream(ng, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR) != 0)
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	return 0;
}

static int on_stream_closed(nghttp2_session *ng, int32_t id, uint32_t error, void *ctx)
{
	struct h2_stream *stream = nghttp2_session_get_stream_user_data(ng, id);
	struct h2_session *session = ctx;

	(void)error;
	if (!stream)
		return 0;
	if (stream->phase == H2_HEADERS) /* nghttp2 has rejected them. */
		session->head_ns = 0;
	h2_stream_destroy(stream);
	return 0;
}

int h2_callbacks_create(struct grpc *g)
{
	if (nghttp2_session_callbacks_new(&g->callbacks) != 0 || nghttp2_option_new(&g->option) != 0)
		return -1;
	nghttp2_session_callbacks_set_on_begin_headers_callback(g->callbacks, on_begin_headers);
	nghttp2_session_callbacks_set_on_header_callback(g->callbacks, on_header);
	nghttp2_session_callbacks_set_on_invalid_header_callback(g->callbacks, on_invalid_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(g->callbacks, on_data);
	nghttp2_session_callbacks_set_on_frame_recv_callback(g->callbacks, on_frame_received);
	nghttp2_session_callbacks_set_on_frame_send_callback(g->callbacks, on_frame_sent);
	nghttp2_session_callbacks_set_on_stream_close_callback(g->callbacks, on_stream_closed);
	nghttp2_option_set_no_closed_streams(g->option, 1);
	return 0;
}

/* ---- the socket ---- */

int h2_session_read(struct h2_session *session)
{
	static uint8_t input[IO_BYTES];
	ssize_t len = tls_stream_read(tls_session_gnutls(session->peer->tls), session->peer->fd, input, sizeof input);

	if (len <= 0)
		return len < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : -1;
	len = nghttp2_session_mem_recv(session->ng, input, (size_t)len);
	if (len < 0)
		log_line(LOG_DEBUG, "grpc: closing a connection: %s", nghttp2_strerror((int)len));
	return len < 0 ? -1 : 0;
}

int h2_session_produce(struct h2_session *session)
{
	const uint8_t *frame;
	ssize_t len = 0;

	while (h2_buffer_len(&session->unsent) < IO_BYTES &&
	       (len = nghttp2_session_mem_send(session->ng, &frame)) > 0) {
		uint8_t *room = h2_buffer_extend(session->grpc->server, &session->unsent, (size_t)len);

		if (!room)
			return -1;
		memcpy(room, frame, (size_t)len);
	}
	return len < 0 ? -1 : 0;
}

static int set_blocked(struct h2_session *session, int blocked)
{
	if (blocked == session->blocked)
		return 0;
	session->blocked = blocked;
	return poller_change(session->grpc->poller, session->peer->fd, blocked ? POLLER_OUT : POLLER_IN, session);
}

int h2_session_write(struct h2_session *session)
{
	struct h2_buffer *unsent = &session->unsent;

	for (;;) {
		ssize_t sent;

		if (h2_session_produce(session) != 0)
			return -1;
		if (h2_buffer_len(unsent) == 0)
			break;
		sent = tls_stream_write(tls_session_gnutls(session->peer->tls), session->peer->fd,
					unsent->bytes + unsent->at, h2_buffer_len(unsent));
		if (sent < 0 && errno != EAGAIN && errno != EINTR)
			return -1;
		unsent->at += sent > 0 ? (size_t)sent : 0;
		if (h2_buffer_len(unsent) > 0)
			return set_blocked(session, 1);
	}
	if (unsent->cap > KEPT_BYTES)
		h2_buffer_free(session->grpc->server, unsent);
	if (!nghttp2_session_want_read(session->ng) && !nghttp2_session_want_write(session->ng))
		return -1;
	return set_blocked(session, 0);
}

/* ---- opening and closing ---- */

/* The kernel finds a peer that has vanished. A peer that is only slow is subject to the limits of its streams. */
static void tune_socket(int fd)
{
	listen_tune(fd);
	(void)tcp_set_write_timeout(fd, STREAM_PEER_MS);
}

static int session_start(struct h2_session *session)
{
	const struct grpc *g = session->grpc;
	const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, g->server->connections.limits->streams_max },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, GRPC_WINDOW_BYTES },
	};

	if (nghttp2_session_server_new2(&session->ng, g->callbacks, session, g->option) != 0 ||
	    nghttp2_submit_settings(session->ng, NGHTTP2_FLAG_NONE, settings, sizeof settings / sizeof *settings) !=
		    0 ||
	    nghttp2_session_set_local_window_size(session->ng, NGHTTP2_FLAG_NONE, 0, GRPC_WINDOW_BYTES) != 0)
		return -1;
	return poller_add(g->poller, session->peer->fd, POLLER_IN, session);
}

int h2_session_create(struct grpc *g, struct connection *peer)
{
	struct h2_session *session = calloc(1, sizeof *session);

	if (!session)
		return -1;
	*session = (struct h2_session){ .grpc = g, .peer = peer, .idle_ns = g->server->now.mono_ns };
	ring_init(&session->streams);
	if (session_start(session) != 0) {
		nghttp2_session_del(session->ng);
		free(session);
		return -1;
	}
	tune_socket(peer->fd);
	connection_enter(peer, CONNECTION_BUSY); /* From here on, loop.c applies the time limits. */
	ring_append(&g->sessions, &session->link);
	g->server->metrics->grpc_connections++;
	h2_dirty(session);
	h2_expect(g, session->idle_ns);
	return 0;
}

void h2_session_goaway(struct h2_session *session)
{
	(void)nghttp2_submit_goaway(session->ng, NGHTTP2_FLAG_NONE,
				    nghttp2_session_get_last_proc_stream_id(session->ng), NGHTTP2_NO_ERROR, NULL, 0);
	h2_dirty(session);
}

/* libmicrohttpd finds the socket shut down, and closes it. */
void h2_session_destroy(struct h2_session *session)
{
	struct server *s = session->grpc->server;

	for (struct ring *link; (link = ring_take(&session->streams));)
		h2_stream_destroy(RING_OWNER(link, struct h2_stream, link));
	nghttp2_session_del(session->ng);
	h2_buffer_free(s, &session->unsent);
	ring_remove(&session->link);
	ring_remove(&session->dirty);
	poller_remove(session->grpc->poller, session->peer->fd);
	tls_stream_shutdown(tls_session_gnutls(session->peer->tls), session->peer->fd);
	MHD_resume_connection(session->peer->mhd);
	s->resumed = 1;
	s->metrics->grpc_connections--;
	free(session);
}
