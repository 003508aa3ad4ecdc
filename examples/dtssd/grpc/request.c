/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/job.h"
#include "dtssd/grpc/h2.h"
#include "dtssd/grpc/proto.h"

/* The request of a call, as gRPC's PROTOCOL-HTTP2.md defines it. */
#define TIMEOUT_DIGITS_MAX 8
#define TIMEOUT_NS_MAX (UINT64_MAX / 4) /* over a century */

/* ---- headers ---- */

static void read_method(struct h2_stream *stream, const char *value)
{
	stream->is_post = strcmp(value, "POST") == 0;
	stream->is_head = strcmp(value, "HEAD") == 0;
}

static void read_timeout(struct h2_stream *stream, const char *value)
{
	static const char units[] = "numSMH";
	static const uint64_t unit_ns[] = { 1, 1000, 1000000, 1000000000, 60000000000, 3600000000000 };
	const size_t digits = strspn(value, "0123456789");
	const char *unit = value[digits] && !value[digits + 1] ? strchr(units, value[digits]) : NULL;
	uint64_t count = strtoull(value, NULL, 10);

	if (digits == 0 || digits > TIMEOUT_DIGITS_MAX || !unit)
		stream->flaw = "grpc-timeout: expected 1 to 8 digits and one of the units H, M, S, m, u and n";
	else if (count <= TIMEOUT_NS_MAX / unit_ns[unit - units])
		stream->deadline_ns = dtss_now().mono_ns + count * unit_ns[unit - units];
}

static void read_encoding(struct h2_stream *stream, const char *value)
{
	stream->is_encoded = strcmp(value, "identity") != 0;
	stream->is_gzip = strcmp(value, "gzip") == 0;
}

static void keep_value(struct h2_stream *stream, char **where, const char *value, const char *if_repeated)
{
	if (*where)
		stream->flaw = if_repeated;
	else if (!(*where = strdup(value)))
		stream->flaw = "metadata: the scheduler has no memory for it";
}

static int is_grpc_type(const char *type)
{
	const size_t len = strcspn(type, "; ");

	return (len == strlen("application/grpc") || len == strlen("application/grpc+proto")) &&
	       strncasecmp(type, "application/grpc+proto", len) == 0;
}

#define NAME_IS(literal) (name_len == sizeof(literal) - 1 && memcmp(name, literal, sizeof(literal) - 1) == 0)

void h2_request_header(struct h2_stream *stream, const char *name, size_t name_len, const char *value, size_t value_len)
{
	stream->head_bytes += name_len + value_len;
	if (++stream->head_fields > HTTP_FIELDS_MAX || stream->head_bytes > HTTP_HEAD_MAX)
		return;
	if (NAME_IS(":path"))
		memcpy(stream->path, value, strnlen(value, sizeof stream->path - 1));
	else if (NAME_IS(":method"))
		read_method(stream, value);
	else if (NAME_IS("content-type"))
		stream->is_grpc = is_grpc_type(value);
	else if (NAME_IS("grpc-timeout"))
		read_timeout(stream, value);
	else if (NAME_IS("grpc-encoding"))
		read_encoding(stream, value);
	else if (NAME_IS("authorization"))
		keep_value(stream, &stream->authorization, value, "authorization: expected at most one value");
	else if (NAME_IS("idempotency-key"))
		keep_value(stream, &stream->once_key, value, "idempotency-key: expected at most one value");
	else if (NAME_IS("dtss-cell"))
		keep_value(stream, &stream->cell, value, "dtss-cell: expected at most one value");
	else if (NAME_IS("dtss-partial"))
		keep_value(stream, &stream->partial, value, "dtss-partial: expected at most one value");
	else if (NAME_IS("dtss-lease"))
		keep_value(stream, &stream->lease, value, "dtss-lease: expected at most one value");
	else if (NAME_IS("dtss-submitter"))
		keep_value(stream, &stream->submitter, value, "dtss-submitter: expected at most one value");
	else if (NAME_IS("dtss-step"))
		keep_value(stream, &stream->step, value, "dtss-step: expected at most one value");
	else if (NAME_IS("dtss-durable"))
		keep_value(stream, &stream->durable, value, "dtss-durable: expected at most one value");
	else if (NAME_IS("dtss-detach"))
		keep_value(stream, &stream->detach, value, "dtss-detach: expected at most one value");
	else if (NAME_IS(TRACE_HEADER) && !stream->traceparent) /* Tracing must not make a call fail. */
		stream->traceparent = strdup(value);
}

/* Returns 1 if it has ended the call. */
static int refuses_headers(struct h2_stream *stream)
{
	if (stream->head_fields > HTTP_FIELDS_MAX || stream->head_bytes > HTTP_HEAD_MAX)
		h2_fail(stream, GRPC_RESOURCE_EXHAUSTED,
			"metadata: expected at most %d fields and %d bytes, not %zu fields and %zu bytes",
			HTTP_FIELDS_MAX, HTTP_HEAD_MAX, stream->head_fields, stream->head_bytes);
	else if (!stream->is_grpc || !stream->is_post)
		h2_reject_http(stream, stream->is_grpc ? "405" : "415",
			       "HTTP/2 serves only gRPC here: expected POST with the content type application/grpc; "
			       "use HTTP/1.1 for the HTTP API\n");
	else if (stream->flaw)
		call_finish(&stream->call, GRPC_INVALID_ARGUMENT, stream->flaw);
	else if (!stream->method)
		h2_fail(stream, GRPC_UNIMPLEMENTED, "there is no method %s; dtss_grpc(7) lists them", stream->path);
	else if (stream->once_key && !(stream->method->flags & GRPC_ONCE))
		h2_fail(stream, GRPC_INVALID_ARGUMENT, "idempotency-key: %s does not accept this metadata; remove it",
			stream->path);
	return stream->phase == H2_ENDED;
}

void h2_metadata_free(struct h2_stream *stream)
{
	free(stream->authorization);
	free(stream->once_key);
	free(stream->cell);
	free(stream->partial);
	free(stream->traceparent);
	free(stream->lease);
	free(stream->submitter);
	free(stream->step);
	free(stream->detach);
	free(stream->durable);
	stream->lease = stream->submitter = stream->step = stream->detach = stream->durable = NULL;
	stream->authorization = stream->once_key = stream->cell = stream->partial = stream->traceparent = NULL;
	stream->metadata[0] = NULL;
}

static const char **add_pair(const char **pair, const char *name, const char *value)
{
	if (value) {
		*pair++ = name;
		*pair++ = value;
	}
	return pair;
}

void h2_request_admit(struct h2_stream *stream)
{
	const char **pair = stream->metadata;

	stream->phase = H2_BODY;
	stream->method = h2_method_find(stream->session->grpc, stream->path);
	pair = add_pair(pair, MHD_HTTP_HEADER_AUTHORIZATION, stream->authorization);
	pair = add_pair(pair, ONCE_HEADER, stream->once_key);
	pair = add_pair(pair, CELL_HEADER, stream->cell);
	pair = add_pair(pair, TRACE_HEADER, stream->traceparent);
	pair = add_pair(pair, LEASE_HEADER, stream->lease);
	pair = add_pair(pair, SUBMITTER_HEADER, stream->submitter);
	pair = add_pair(pair, STEP_HEADER, stream->step);
	pair = add_pair(pair, DETACH_HEADER, stream->detach);
	pair = add_pair(pair, DURABLE_HEADER, stream->durable);
	(void)add_pair(pair, PARTIAL_HEADER, stream->partial);
	if (refuses_headers(stream) || h2_exchange_renew(stream) != 0 || (stream->method->flags & GRPC_OPEN))
		h2_metadata_free(stream); /* A client without a token must not be able to hold much memory. */
	if (stream->phase == H2_ENDED)
		return;
	h2_expect(stream->session->grpc, stream->deadline_ns);
	h2_expect(stream->session->grpc, stream->begun_ns + h2_server(stream)->connections.limits->body_ms * NS_PER_MS);
}

/* ---- messages ---- */

static size_t message_max(const struct h2_stream *stream)
{
	return stream->method->flags & GRPC_OPEN ? GRPC_OPEN_MESSAGE_MAX : HTTP_BODY_MAX;
}

/* Returns the length of the first message with its prefix. Returns 0 if the prefix is incomplete or ends the call. */
static size_t read_prefix(struct h2_stream *stream)
{
	const uint8_t *prefix;
	size_t len;

	if (h2_buffer_len(&stream->in) < H2_PREFIX_LEN)
		return 0;
	prefix = stream->in.bytes + stream->in.at;
	len = (size_t)prefix[1] << 24 | (size_t)prefix[2] << 16 | (size_t)prefix[3] << 8 | prefix[4];
	if (prefix[0] == 1 && stream->is_encoded && !stream->is_gzip)
		call_finish(&stream->call, GRPC_UNIMPLEMENTED,
			    "grpc-encoding: expected gzip or identity; turn compression off in the client");
	else if (prefix[0] > stream->is_gzip)
		h2_fail(stream, GRPC_INTERNAL,
			"the compression flag of the message is %u: expected 0, or 1 with grpc-encoding gzip",
			prefix[0]);
	else if (len > message_max(stream))
		h2_fail(stream, GRPC_RESOURCE_EXHAUSTED, "the request message has %zu bytes: expected at most %zu", len,
			message_max(stream));
	return stream->phase == H2_ENDED ? 0 : H2_PREFIX_LEN + len;
}

void h2_request_data(struct h2_stream *stream, const uint8_t *data, size_t len)
{
	uint8_t *room;
	size_t first;

	if (stream->phase == H2_ENDED)
		return;
	room = h2_buffer_extend(h2_server(stream), &stream->in, len);
	if (!room) {
		h2_fail_memory(stream);
		return;
	}
	memcpy(room, data, len);
	body_advance(&stream->body, len, !(stream->method->flags & GRPC_OPEN), h2_server(stream)->now.mono_ns);
	first = read_prefix(stream);
	if (first > 0 && (stream->method->flags & GRPC_REQUEST_STREAM)) {
		if (h2_buffer_len(&stream->in) > H2_PREFIX_LEN + message_max(stream))
			h2_fail(stream, GRPC_RESOURCE_EXHAUSTED,
				"more than %zu bytes of requests are waiting; read the responses first",
				message_max(stream));
		h2_wake(stream);
	} else if (first > 0 && h2_buffer_len(&stream->in) > first) {
		h2_fail(stream, GRPC_UNIMPLEMENTED, "%s takes one request message, but got more", stream->path);
	}
	if (stream->phase == H2_ENDED)
		h2_buffer_free(h2_server(stream), &stream->in);
}

void h2_request_free(struct h2_stream *stream)
{
	proto_free((ProtobufCMessage *)stream->call.request);
	stream->call.request = NULL;
	h2_server(stream)->bodies -= stream->unpacked_bytes;
	stream->unpacked_bytes = 0;
}

static void decode(struct h2_stream *stream, const uint8_t *bytes, size_t len)
{
	const struct grpc_method *method = stream->method;
	struct server *s = h2_server(stream);
	struct call *call = &stream->call;
	struct problem p;

	if (proto_check(method->takes, bytes, len, (method->flags & GRPC_LENIENT) != 0, &p) != 0) {
		call_fail(call, &p);
		return;
	}
	call->request = proto_unpack(method->takes, bytes, len, &stream->unpacked_bytes);
	s->bodies += stream->unpacked_bytes;
	if (stream->unpacked_bytes > GRPC_UNPACKED_MAX)
		h2_fail(stream, GRPC_RESOURCE_EXHAUSTED,
			"the request needs more than %d bytes of memory when decoded; split it", GRPC_UNPACKED_MAX);
	else if (!call->request || s->bodies > HTTP_BODIES_MAX)
		h2_fail_memory(stream);
	if (stream->phase == H2_ENDED)
		h2_request_free(stream);
}

static int unpack(struct h2_stream *stream, size_t len)
{
	const uint8_t *prefix = stream->in.bytes + stream->in.at;
	struct h2_buffer plain = { 0 };

	h2_request_free(stream);
	stream->in.at += H2_PREFIX_LEN + len;
	if (prefix[0] == 0) {
		decode(stream, prefix + H2_PREFIX_LEN, len);
	} else {
		h2_gunzip(stream, prefix + H2_PREFIX_LEN, len, message_max(stream), &plain);
		if (stream->phase != H2_ENDED)
			decode(stream, plain.bytes, h2_buffer_len(&plain));
		h2_buffer_free(h2_server(stream), &plain);
	}
	return stream->phase != H2_ENDED;
}

int h2_request_next(struct h2_stream *stream)
{
	const int is_stream = (stream->method->flags & GRPC_REQUEST_STREAM) != 0;
	const size_t len = read_prefix(stream), have = h2_buffer_len(&stream->in);

	if (len > 0 && have >= len && (is_stream || stream->half_closed)) {
		stream->begun_ns = h2_server(stream)->now.mono_ns;
		return unpack(stream, len - H2_PREFIX_LEN);
	}
	if (!stream->half_closed)
		return 0;
	if (have > 0)
		h2_fail(stream, GRPC_INTERNAL, "the request ends in the middle of a message, after %zu bytes of it",
			have);
	else if (is_stream)
		call_finish(&stream->call, GRPC_OK, NULL);
	else
		h2_fail(stream, GRPC_UNIMPLEMENTED, "%s takes one request message, but got none", stream->path);
	return 0;
}
