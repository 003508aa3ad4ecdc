/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/grpc/h2.h"
#include "dtssd/member/membership.h"

/* The response of a call: headers, messages, and trailers with the status. An early error has only the trailers. */
#define ESCAPED_CAP(bytes) (9 * (bytes)) /* Each byte may become U+FFFD, with its three bytes escaped. */
#define FIELDS_MAX 10

struct h2_trailers {
	char message[ESCAPED_CAP(PROBLEM_SENTENCE_MAX)];
	char field[ESCAPED_CAP(PROBLEM_FIELD_MAX)];
	char leader[ESCAPED_CAP(DTSS_MEMBER_URL_MAX + 1)];
	char missing[CELL_LIST_CAP];
	const char *code, *reason;
};

struct fields {
	nghttp2_nv all[FIELDS_MAX];
	size_t count;
};

/* ---- headers and trailers ---- */

static void add_field(struct fields *f, const char *name, const char *value)
{
	if (value && value[0])
		f->all[f->count++] = (nghttp2_nv){ (uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value),
						   NGHTTP2_NV_FLAG_NO_COPY_NAME };
}

static void add_headers(struct fields *f)
{
	add_field(f, ":status", "200");
	add_field(f, "content-type", "application/grpc");
	add_field(f, "grpc-accept-encoding", h2_encodings);
}

static void add_trailers(struct fields *f, const struct h2_stream *stream)
{
	static const char numbers[GRPC_CODE_COUNT][3] = { "0", "1",  "2",  "3",  "4",  "5",  "6",  "7", "8",
							  "9", "10", "11", "12", "13", "14", "15", "16" };

	add_field(f, "grpc-status", numbers[stream->code]);
	if (!stream->trailers)
		return;
	add_field(f, "grpc-message", stream->trailers->message);
	add_field(f, "dtss-code", stream->trailers->code);
	add_field(f, "dtss-reason", stream->trailers->reason);
	add_field(f, "dtss-field", stream->trailers->field);
	add_field(f, "dtss-leader", stream->trailers->leader);
	add_field(f, "dtss-missing-cells", stream->trailers->missing);
}

/* Percent-encodes at most max - 1 bytes of the text. A header value must not begin or end with a space. */
static void escape(char *out, const char *text, size_t max)
{
	char cut[PROBLEM_SENTENCE_MAX], sound[3 * PROBLEM_SENTENCE_MAX];

	(void)snprintf(cut, max < sizeof cut ? max : sizeof cut, "%s", text);
	utf8_repair(sound, cut);
	for (const char *at = sound; *at; at++) {
		const unsigned char byte = (unsigned char)*at;
		const int is_outer_space = byte == ' ' && (at == sound || !at[1]);

		if (byte < ' ' || byte > '~' || byte == '%' || is_outer_space)
			out += snprintf(out, sizeof "%00", "%%%02X", byte);
		else
			*out++ = *at;
	}
	*out = '\0';
}

/* ---- messages ---- */

/* nghttp2 calls this only while the client's window is open. */
static ssize_t read_output(nghttp2_session *ng, int32_t id, uint8_t *buffer, size_t cap, uint32_t *flags,
			   nghttp2_data_source *source, void *ctx)
{
	struct h2_stream *stream = nghttp2_session_get_stream_user_data(ng, id);
	struct fields trailers = { .count = 0 };
	size_t len;

	(void)source;
	(void)ctx;
	if (!stream)
		return NGHTTP2_ERR_DEFERRED;
	len = h2_buffer_len(&stream->out) < cap ? h2_buffer_len(&stream->out) : cap;
	stream->deferred = len == 0 && stream->phase != H2_ENDED;
	if (stream->deferred)
		return NGHTTP2_ERR_DEFERRED;
	if (len > 0)
		memcpy(buffer, stream->out.bytes + stream->out.at, len);
	stream->out.at += len;
	stream->sent_ns = h2_server(stream)->now.mono_ns;
	if (stream->phase != H2_ENDED)
		h2_wake(stream);
	if (stream->phase != H2_ENDED || h2_buffer_len(&stream->out) > 0)
		return (ssize_t)len;
	*flags |= NGHTTP2_DATA_FLAG_EOF;
	if (!stream->is_grpc)
		return (ssize_t)len;
	*flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
	add_trailers(&trailers, stream);
	return nghttp2_submit_trailer(ng, id, trailers.all, trailers.count) == 0 ?
		       (ssize_t)len :
		       NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
}

/* If this fails for lack of memory, the limit on unsent responses resets the stream. */
static void submit(struct h2_stream *stream, const struct fields *f, int has_body)
{
	const nghttp2_data_provider body = { .read_callback = read_output };

	stream->responding = 1;
	(void)nghttp2_submit_response(stream->session->ng, stream->id, f->all, f->count, has_body ? &body : NULL);
	h2_dirty(stream->session);
}

void h2_respond(struct h2_stream *stream)
{
	struct fields headers = { .count = 0 };

	if (!stream->responding) {
		add_headers(&headers);
		submit(stream, &headers, 1);
	} else if (stream->deferred) {
		stream->deferred = 0;
		(void)nghttp2_session_resume_data(stream->session->ng, stream->id);
		h2_dirty(stream->session);
	}
}

/* The client's time to take the output begins when there is some. */
static void expect_reader(struct h2_stream *stream)
{
	const struct server *s = h2_server(stream);
	const uint64_t ms = s->stopping ? STREAM_END_MS : s->connections.limits->write_ms;

	if (h2_buffer_len(&stream->out) == 0)
		stream->sent_ns = s->now.mono_ns;
	h2_expect(stream->session->grpc, s->now.mono_ns + ms * NS_PER_MS);
}

/* Returns the place for a message of that length, or NULL if the call has ended. */
static uint8_t *queue_message(struct h2_stream *stream, size_t len)
{
	uint8_t *prefix;

	if (stream->phase == H2_ENDED)
		return NULL;
	expect_reader(stream);
	prefix = h2_buffer_extend(h2_server(stream), &stream->out, H2_PREFIX_LEN + len);
	if (!prefix) {
		h2_fail_memory(stream);
		return NULL;
	}
	prefix[0] = 0;
	for (int i = 1; i < H2_PREFIX_LEN; i++)
		prefix[i] = (uint8_t)(len >> 8 * (H2_PREFIX_LEN - 1 - i));
	h2_respond(stream);
	return prefix + H2_PREFIX_LEN;
}

void call_send(struct call *call, const void *bytes, size_t len)
{
	uint8_t *place = queue_message(h2_stream_of(call), len);

	if (place && len > 0)
		memcpy(place, bytes, len);
}

void call_send_message(struct call *call, const ProtobufCMessage *message)
{
	uint8_t *place = queue_message(h2_stream_of(call), protobuf_c_message_get_packed_size(message));

	if (place)
		protobuf_c_message_pack(message, place);
}

/* ---- the status ---- */

static void add_details(struct h2_stream *stream, const struct problem *p)
{
	const struct membership *m = h2_server(stream)->membership;
	struct h2_trailers *t = stream->trailers;

	t->code = problem_code_name(p->code);
	t->reason = problem_reason_code(p);
	escape(t->field, p->field, PROBLEM_FIELD_MAX);
	if (p->code == DTSS_E_NOT_LEADER && m && h2_server(stream)->standby)
		escape(t->leader, m->leader_url, DTSS_MEMBER_URL_MAX + 1);
}

/* p may be NULL. The exchange stays until the stream runs again, because the method may still use its response. */
static void finish(struct h2_stream *stream, enum grpc_code code, const char *message, const struct problem *p)
{
	const struct exchange *x = stream->call.exchange;
	const int lacks_cells = x && cell_headers_lacks(x);
	struct fields only = { .count = 0 };

	if (stream->phase == H2_ENDED)
		return;
	h2_stream_end(stream, code);
	h2_wake(stream);
	expect_reader(stream);
	if (message || lacks_cells)
		stream->trailers = calloc(1, sizeof *stream->trailers);
	if (message && stream->trailers)
		escape(stream->trailers->message, message, PROBLEM_SENTENCE_MAX);
	if (lacks_cells && stream->trailers)
		cell_headers_missing(x, stream->trailers->missing);
	else if (lacks_cells)
		stream->code = GRPC_UNAVAILABLE; /* A partial response must not look complete. */
	if (p && stream->trailers)
		add_details(stream, p);
	if (stream->responding) {
		h2_respond(stream);
		return;
	}
	add_headers(&only);
	add_trailers(&only, stream);
	submit(stream, &only, 0);
	free(stream->trailers); /* nghttp2 has copied them. */
	stream->trailers = NULL;
}

void call_finish(struct call *call, enum grpc_code code, const char *message)
{
	finish(h2_stream_of(call), code, message, NULL);
}

void h2_fail(struct h2_stream *stream, enum grpc_code code, const char *fmt, ...)
{
	char message[PROBLEM_SENTENCE_MAX];
	va_list args;

	va_start(args, fmt);
	(void)vsnprintf(message, sizeof message, fmt, args);
	va_end(args);
	finish(stream, code, message, NULL);
}

void h2_fail_memory(struct h2_stream *stream)
{
	finish(stream, GRPC_UNAVAILABLE, "the scheduler has no memory for more messages now; try again later", NULL);
}

/* For a few errors, the HTTP status of the route's response is more specific than the error code. */
static enum grpc_code code_of(int error, unsigned status)
{
	if (status == MHD_HTTP_UNAUTHORIZED)
		return GRPC_UNAUTHENTICATED;
	if (status == MHD_HTTP_FORBIDDEN)
		return GRPC_PERMISSION_DENIED;
	if (error == DTSS_E_CONFLICT || error == DTSS_E_REUSED)
		return GRPC_ALREADY_EXISTS;
	switch (status == MHD_HTTP_CONFLICT && error == DTSS_E_AGAIN ? status : reply_status_of(error)) {
	case MHD_HTTP_BAD_REQUEST:
		return GRPC_INVALID_ARGUMENT;
	case MHD_HTTP_FORBIDDEN:
		return GRPC_PERMISSION_DENIED;
	case MHD_HTTP_NOT_FOUND:
		return GRPC_NOT_FOUND;
	case MHD_HTTP_CONFLICT:
		return GRPC_FAILED_PRECONDITION;
	case MHD_HTTP_GONE:
		return GRPC_OUT_OF_RANGE;
	case MHD_HTTP_TOO_MANY_REQUESTS:
		return GRPC_RESOURCE_EXHAUSTED;
	case MHD_HTTP_INTERNAL_SERVER_ERROR:
		return GRPC_INTERNAL;
	default:
		return GRPC_UNAVAILABLE;
	}
}

void call_fail(struct call *call, const struct problem *p)
{
	finish(h2_stream_of(call), code_of(p->code, call->exchange ? call->exchange->status : 0), p->sentence, p);
}

/* A client that does not speak gRPC would take the status 200 of a gRPC error for success. */
void h2_reject_http(struct h2_stream *stream, const char *status, const char *text)
{
	struct fields headers = { .count = 0 };
	uint8_t *body;

	stream->is_grpc = 0;
	h2_stream_end(stream, GRPC_UNKNOWN);
	expect_reader(stream);
	body = stream->is_head ? NULL : h2_buffer_extend(h2_server(stream), &stream->out, strlen(text));
	if (body)
		memcpy(body, text, h2_buffer_len(&stream->out));
	add_field(&headers, ":status", status);
	add_field(&headers, "content-type", "text/plain; charset=utf-8");
	add_field(&headers, "allow", "POST");
	submit(stream, &headers, body != NULL);
}
