/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "dtssd/metrics/metrics.h"
#include "dtssd/grpc/h2.h"
#include "dtssd/http/relay.h"

/* The life of a call: when its callbacks run, and what ends it early. */

struct h2_stream *h2_stream_of(struct call *call)
{
	return RING_OWNER(call, struct h2_stream, call);
}

struct server *h2_server(const struct h2_stream *stream)
{
	return stream->session->grpc->server;
}

struct h2_stream *h2_stream_create(struct h2_session *session, int32_t id)
{
	struct server *s = session->grpc->server;
	struct h2_stream *stream = s->mem->alloc(s->mem->ctx, sizeof *stream);

	if (!stream)
		return NULL;
	*stream = (struct h2_stream){
		.session = session, .id = id, .begun_ns = s->now.mono_ns, .deadline_ns = DTSS_NEVER
	};
	ring_append(&session->streams, &stream->link);
	(void)nghttp2_session_set_stream_user_data(session->ng, id, stream);
	s->open++; /* A shutdown waits until the response has been sent. */
	s->metrics->grpc_calls++;
	return stream;
}

void h2_stream_end(struct h2_stream *stream, enum grpc_code code)
{
	stream->phase = H2_ENDED;
	stream->code = code;
	metrics_call(h2_server(stream)->metrics, stream->method ? stream->method->path : NULL, code);
}

static void drop_exchange(struct h2_stream *stream)
{
	if (stream->call.exchange)
		exchange_end(stream->call.exchange);
	stream->call.exchange = NULL;
}

void h2_stream_destroy(struct h2_stream *stream)
{
	struct h2_session *session = stream->session;
	struct server *s = h2_server(stream);

	if (stream->phase != H2_ENDED)
		h2_stream_end(stream, s->now.mono_ns >= stream->deadline_ns ? GRPC_DEADLINE_EXCEEDED : GRPC_CANCELLED);
	drop_exchange(stream);
	if (stream->call.release)
		stream->call.release(stream->call.state);
	(void)nghttp2_session_set_stream_user_data(session->ng, stream->id, NULL);
	ring_remove(&stream->link);
	ring_remove(&stream->woken);
	h2_request_free(stream);
	h2_buffer_free(s, &stream->in);
	h2_buffer_free(s, &stream->out);
	h2_metadata_free(stream);
	free(stream->trailers);
	s->mem->release(s->mem->ctx, stream, sizeof *stream);
	s->open--;
	s->metrics->grpc_calls--;
	session->idle_ns = s->now.mono_ns;
	h2_expect(session->grpc, session->idle_ns + connections_idle_ms(&s->connections) * NS_PER_MS);
}

/* ---- running ---- */

static int is_streaming(const struct h2_stream *stream)
{
	return stream->method && (stream->method->flags & GRPC_STREAM);
}

static __attribute__((noinline)) void interrupt(struct h2_stream *stream, int error, const char *reason)
{
	struct problem p;

	problem_set(&p, error, "%s; repeat the call", reason);
	call_fail(&stream->call, &p);
}

/* A request to a route gets its response in any case, because it may have had an effect. */
static void check_server(struct h2_stream *stream)
{
	const struct server *s = h2_server(stream);
	const int is_endless = is_streaming(stream) || stream->due;

	if (stream->call.exchange->relay->revoked) {
		call_finish(&stream->call, GRPC_UNAUTHENTICATED,
			    "the credential is no longer valid; call again with a valid token");
	} else if (is_endless && s->stopping) {
		interrupt(stream, DTSS_E_CLOSED, "the scheduler is shutting down");
	} else if (is_endless && s->standby && !(stream->method->flags & GRPC_STANDBY)) {
		interrupt(stream, DTSS_E_NOT_LEADER, "the scheduler is no longer the leader");
	}
}

static int has_room(const struct h2_stream *stream)
{
	return h2_buffer_len(&stream->out) < GRPC_QUEUE_BYTES;
}

static void run_replied(struct h2_stream *stream)
{
	void (*replied)(struct call * call, const struct forward_reply *reply) = stream->replied;
	struct forward_reply reply;

	stream->replied = NULL;
	h2_exchange_reply(stream, &reply);
	if (!reply.problem && !reply.body && is_streaming(stream))
		h2_respond(stream); /* The headers tell the client that its stream is established. */
	replied(&stream->call, &reply);
}

static void run_once(struct h2_stream *stream, void (**callback)(struct call *call))
{
	void (*function)(struct call * call) = *callback;

	*callback = NULL;
	function(&stream->call);
}

static void run_start(struct h2_stream *stream)
{
	if (!has_room(stream) || !h2_request_next(stream))
		return;
	stream->phase = H2_RUNNING;
	stream->method->start(&stream->call, stream->call.request);
	if (stream->method->flags & GRPC_REQUEST_STREAM)
		h2_wake(stream);
}

static void run_callback(struct h2_stream *stream)
{
	const struct exchange *x = stream->call.exchange;

	if (stream->replied) {
		if (x->status)
			run_replied(stream);
	} else if (stream->ready) {
		if (has_room(stream) && !x->suspended)
			run_once(stream, &stream->ready);
	} else if (stream->due) {
		if (x->server->now.mono_ns >= stream->due_ns)
			run_once(stream, &stream->due);
	} else if (stream->phase == H2_BODY || (stream->method->flags & GRPC_REQUEST_STREAM)) {
		run_start(stream);
	}
}

static void check_deadline(struct h2_stream *stream, uint64_t now_ns)
{
	if (now_ns >= stream->deadline_ns)
		call_finish(&stream->call, GRPC_DEADLINE_EXCEEDED, "the deadline of the call has passed");
}

void h2_stream_run(struct h2_stream *stream)
{
	if (stream->phase == H2_HEADERS)
		return;
	if (stream->phase == H2_BODY && stream->deadline_ns != DTSS_NEVER) /* A late request must have no effect. */
		check_deadline(stream, dtss_now().mono_ns);
	if (stream->phase != H2_ENDED)
		check_server(stream);
	if (stream->phase != H2_ENDED)
		run_callback(stream);
	if (stream->phase == H2_ENDED)
		drop_exchange(stream);
}

/* ---- time limits ---- */

/* As for an HTTP body. A stream of requests is long-lived, and may be silent like an idle connection. */
static uint64_t request_limit_ns(const struct h2_stream *stream)
{
	if (stream->phase == H2_HEADERS || stream->phase == H2_ENDED || stream->half_closed)
		return DTSS_NEVER;
	if (stream->method->flags & GRPC_REQUEST_STREAM)
		return stream->begun_ns + STREAM_PEER_MS * NS_PER_MS;
	return body_deadline_ns(&stream->body, stream->begun_ns, h2_server(stream)->connections.limits);
}

static uint64_t response_limit_ns(const struct h2_stream *stream)
{
	const struct server *s = h2_server(stream);
	uint64_t ms = s->connections.limits->write_ms;

	if (stream->phase != H2_ENDED && h2_buffer_len(&stream->out) == 0)
		return DTSS_NEVER;
	if (is_streaming(stream))
		ms = s->stopping ? STREAM_END_MS : STREAM_PEER_MS;
	return stream->sent_ns + ms * NS_PER_MS;
}

/* Trailers cannot overtake unsent messages. Clients report ENHANCE_YOUR_CALM as RESOURCE_EXHAUSTED. */
static uint64_t stream_reset(struct h2_stream *stream, enum grpc_code code)
{
	const uint32_t error = code == GRPC_RESOURCE_EXHAUSTED ? NGHTTP2_ENHANCE_YOUR_CALM : NGHTTP2_CANCEL;

	if (stream->phase != H2_ENDED)
		h2_stream_end(stream, code);
	if (!h2_server(stream)->stopping) /* Then the connection closes, which clients report as UNAVAILABLE. */
		(void)nghttp2_submit_rst_stream(stream->session->ng, NGHTTP2_FLAG_NONE, stream->id, error);
	h2_dirty(stream->session);
	h2_stream_destroy(stream);
	return DTSS_NEVER;
}

static uint64_t earlier(uint64_t a_ns, uint64_t b_ns)
{
	return a_ns < b_ns ? a_ns : b_ns;
}

uint64_t h2_stream_sweep(struct h2_stream *stream)
{
	const uint64_t now_ns = h2_server(stream)->now.mono_ns;
	uint64_t next_ns;

	if (stream->phase == H2_HEADERS)
		return DTSS_NEVER;
	if (now_ns >= response_limit_ns(stream))
		return stream_reset(stream, GRPC_RESOURCE_EXHAUSTED);
	if (now_ns >= stream->deadline_ns && h2_buffer_len(&stream->out) > 0)
		return stream_reset(stream, GRPC_DEADLINE_EXCEEDED);
	check_deadline(stream, now_ns);
	if (now_ns >= request_limit_ns(stream))
		h2_fail(stream, GRPC_DEADLINE_EXCEEDED, "timeout while reading the request, after %zu bytes",
			stream->body.len);
	next_ns = earlier(request_limit_ns(stream), response_limit_ns(stream));
	if (stream->deadline_ns > now_ns)
		next_ns = earlier(next_ns, stream->deadline_ns);
	if (stream->phase == H2_ENDED || !stream->due)
		return next_ns;
	if (now_ns >= stream->due_ns)
		h2_wake(stream);
	return earlier(next_ns, stream->due_ns);
}
