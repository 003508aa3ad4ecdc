/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_GRPC_H2_H
#define DTSSD_GRPC_H2_H

#include <nghttp2/nghttp2.h>
#include "dtssd/base/poller.h"
#include "dtssd/grpc/call.h"
#include "dtssd/base/ring.h"

/*
 * The private side of the transport. A session is an HTTP/2 connection, and each of its streams is one call.
 *
 *	socket ──► session.c ──► request.c: headers, messages ──► stream.c: the method's callbacks ◄──► forward.c: routes
 *	socket ◄── session.c ◄── response.c: messages, status ◄───┘
 *
 * Whatever happens to a stream only wakes it. loop.c then runs the woken streams and writes to the sessions that have
 * output, so no method runs inside nghttp2 or inside the handler of a route.
 */
#define H2_PREFIX_LEN 5 /* of a message: a flag for compression, and the length in 4 bytes */
#define H2_PATH_CAP 128

struct grpc {
	struct server *server;
	const struct grpc_method *const *services; /* see grpc_adopt() */
	struct poller *poller;
	nghttp2_session_callbacks *callbacks;
	nghttp2_option *option;
	struct ring sessions;
	struct ring dirty; /* sessions that may have output */
	struct ring woken; /* streams */
	uint64_t due_ns;   /* No time limit expires earlier. */
	uint64_t swept_ns;
	int stopping; /* The server's state that the streams have been told of. */
	int standby;
	size_t health_watchers;
};

/* A queue of bytes. Its memory counts towards HTTP_BODIES_MAX. */
struct h2_buffer {
	uint8_t *bytes; /* A NUL follows the last byte. */
	size_t at, end, cap;
};

struct h2_session {
	struct grpc *grpc;
	struct ring link, dirty;
	struct connection *peer;
	nghttp2_session *ng;
	struct ring streams;
	struct h2_buffer unsent; /* frames */
	int blocked;             /* The socket did not take them all. Nothing is read until it has. */
	uint64_t idle_ns;        /* when its last stream closed */
	uint64_t head_ns;        /* when the unfinished headers of a request began; 0: there are none */
};

enum h2_phase {
	H2_HEADERS,
	H2_BODY,    /* It is admitted, and the method has not started. */
	H2_RUNNING, /* The method has started. */
	H2_ENDED    /* It has its status, but some of the response may be unsent. */
};

struct h2_stream {
	struct call call;
	struct h2_session *session;
	struct ring link, woken;
	int32_t id;
	enum h2_phase phase;
	const struct grpc_method *method; /* NULL: unknown */

	char path[H2_PATH_CAP];
	char *authorization, *once_key, *cell, *partial, *traceparent, *lease, *submitter, *step, *detach, *durable;
	const char *metadata[21]; /* those ten as the headers of a relay */
	size_t head_bytes, head_fields;
	int is_post, is_head, is_grpc, is_encoded, is_gzip;
	const char *flaw; /* what is wrong with the headers */
	struct h2_buffer in;
	struct body_progress body;
	int half_closed;       /* The client has sent everything. */
	size_t unpacked_bytes; /* of call.request; they count towards HTTP_BODIES_MAX */

	void (*replied)(struct call *call, const struct forward_reply *reply);
	void (*ready)(struct call *call);
	void (*due)(struct call *call);
	uint64_t touches; /* the server's, when the latest reply was made */
	int touches_known;

	struct h2_buffer out;
	int responding; /* The response headers have been submitted. */
	int deferred;   /* nghttp2 waits for nghttp2_session_resume_data(). */
	enum grpc_code code;
	struct h2_trailers *trailers; /* NULL: there is only the code */

	uint64_t begun_ns;
	uint64_t deadline_ns; /* of the client */
	uint64_t due_ns;      /* for due() */
	uint64_t sent_ns;     /* when the client last took output, or had none to take */
};

/* loop.c */
void h2_wake(void *stream);
void h2_dirty(struct h2_session *session);
void h2_expect(struct grpc *grpc, uint64_t when_ns); /* A time limit expires then. */

/* buffer.c */
size_t h2_buffer_len(const struct h2_buffer *b);
uint8_t *h2_buffer_extend(struct server *s, struct h2_buffer *b, size_t len); /* Returns the new bytes, or NULL. */
void h2_buffer_free(struct server *s, struct h2_buffer *b);

/* session.c. The functions that return -1 leave it to the caller to destroy the session. */
int h2_callbacks_create(struct grpc *grpc);
int h2_session_create(struct grpc *grpc, struct connection *peer);
int h2_session_read(struct h2_session *session);
int h2_session_produce(struct h2_session *session); /* makes frames, which frees the streams that they complete */
int h2_session_write(struct h2_session *session);
void h2_session_goaway(struct h2_session *session); /* It takes no new calls, and closes after the last one. */
void h2_session_destroy(struct h2_session *session);

/* stream.c */
struct h2_stream *h2_stream_of(struct call *call);
struct h2_stream *h2_stream_create(struct h2_session *session, int32_t id);
struct server *h2_server(const struct h2_stream *stream);
void h2_stream_run(struct h2_stream *stream);
void h2_stream_end(struct h2_stream *stream, enum grpc_code code);
/* Applies the time limits, which may destroy the stream. Returns when the next one expires. */
uint64_t h2_stream_sweep(struct h2_stream *stream);
void h2_stream_destroy(struct h2_stream *stream);

/* request.c */
void h2_request_header(struct h2_stream *stream, const char *name, size_t name_len, const char *value,
		       size_t value_len);
void h2_request_admit(struct h2_stream *stream);
void h2_metadata_free(struct h2_stream *stream);
void h2_request_data(struct h2_stream *stream, const uint8_t *data, size_t len);
/* Unpacks the next message into call.request and returns 1. Returns 0 if there is none yet, or the call has ended. */
int h2_request_next(struct h2_stream *stream);
void h2_request_free(struct h2_stream *stream);

/* gzip.c */
extern const char h2_encodings[]; /* the value of grpc-accept-encoding */
/* Appends the decompressed message to plain. Ends the call if the message is invalid or has more than max bytes. */
void h2_gunzip(struct h2_stream *stream, const uint8_t *bytes, size_t len, size_t max, struct h2_buffer *plain);

/* forward.c: gives the stream an exchange that is authenticated and has run no handler. Returns -1 if the call has ended. */
int h2_exchange_renew(struct h2_stream *stream);
void h2_exchange_reply(const struct h2_stream *stream, struct forward_reply *ret);

/* response.c */
void h2_respond(struct h2_stream *stream); /* Sends the response headers, unless that has been done. */
void h2_fail(struct h2_stream *stream, enum grpc_code code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void h2_fail_memory(struct h2_stream *stream);
void h2_reject_http(struct h2_stream *stream, const char *status, const char *text);

/* method.c: all methods in turn, from index 0. Returns NULL after the last one. */
const struct grpc_method *h2_method_at(const struct grpc *grpc, size_t index);
const struct grpc_method *h2_method_find(const struct grpc *grpc, const char *path);
int h2_service_exists(const struct grpc *grpc, const char *name);

#endif
