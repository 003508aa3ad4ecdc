/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_GRPC_CALL_H
#define DTSSD_GRPC_CALL_H

#include <protobuf-c/protobuf-c.h>
#include "dtssd/http/grpc_status.h"
#include "dtssd/http/server.h"

/*
 * What a gRPC method sees of the transport. The method runs the handlers of HTTP routes, one after another and with the
 * client's credentials, and translates their responses:
 *
 *	request ──► start() ──► call_forward() ──► the route's handler ──► replied() ──► call_send(), call_finish()
 *	                              ▲                                        │
 *	                              └────────────────────────────────────────┘
 *
 * The callbacks run from the event loop, and never inside a function of this header or a route's handler. None runs
 * after the call has ended, except release(). A call ends with call_finish(), at its deadline, when the client cancels
 * it, or when its credential is revoked. A stream also ends when the scheduler stops or loses its leadership. The functions
 * below ignore a call that has ended.
 */
struct call {
	struct exchange *exchange;       /* call_forward() and call_wait() replace it. */
	const ProtobufCMessage *request; /* valid until release(), or until the next message of a request stream */
	void *state;                     /* the method's own */
	void (*release)(void *state);
};

enum grpc_method_flag {
	GRPC_STREAM = 1,         /* It sends a stream of messages. */
	GRPC_REQUEST_STREAM = 2, /* start() runs for each request. The call ends with OK after the last one. */
	GRPC_LENIENT = 4,        /* Unknown fields in the request are skipped, and not rejected. */
	GRPC_OPEN = 8,           /* It needs no token. */
	GRPC_STANDBY = 16,       /* A standby serves it too. */
	GRPC_ONCE = 32           /* It accepts the metadata idempotency-key. */
};

/* Every string in the request is valid UTF-8 without a NUL. */
struct grpc_method {
	const char *path; /* "/dtss.v1.Scheduler/Get" */
	const ProtobufCMessageDescriptor *takes;
	void (*start)(struct call *call, const ProtobufCMessage *request);
	unsigned flags;
};

/* Each table ends with an entry whose path is NULL. */
extern const struct grpc_method health_methods[], reflection_methods[];

/* The response of a route's handler. It is valid until the callback returns or forwards again. */
struct forward_reply {
	unsigned status;               /* of HTTP */
	const struct problem *problem; /* NULL: the status is 2xx */
	const char *body;              /* NULL: the body is a stream; see call_read() */
	size_t len;
};

/* A request for a route. Everything is copied. */
struct forward {
	void (*handle)(struct exchange *x); /* selects the route, for example api_task_get */
	const char *segment;                /* the {} in the route's path, not escaped; NULL: it has none */
	const char *const *query;           /* name, value, name, value, NULL; a NULL value is skipped; NULL: none */
	const char *const *headers;         /* likewise; ONCE_HEADER here takes precedence over the metadata */
	const char *body;
	size_t body_len;
	/* Writes the body in place of json_write() if the handler succeeds with reply_object(). May be NULL. */
	void (*encode)(struct text *body, const struct json_shape *shape, const void *base);
	void (*replied)(struct call *call, const struct forward_reply *reply);
};

/* Ends the previous request, even in the middle of its stream. Applies the route's access rule and runs its handler. */
void call_forward(struct call *call, const struct forward *request);
/* A header of the latest response; NULL: it has none. */
const char *call_reply_header(const struct call *call, const char *name);

#define CALL_READ_END ((ssize_t)MHD_CONTENT_READER_END_OF_STREAM)
#define CALL_READ_ERROR ((ssize_t)MHD_CONTENT_READER_END_WITH_ERROR)

/* Reads a body that is a stream. Returns the number of bytes, CALL_READ_END, CALL_READ_ERROR, or 0 if none is ready. */
ssize_t call_read(struct call *call, char *buffer, size_t cap);
/*
 * Flow control. Calls ready() once, when the client has room for more messages. If the last call_read() returned 0, it
 * also waits until the handler has more. A stream is therefore a loop of call_read(), call_send() and call_when_ready().
 */
void call_when_ready(struct call *call, void (*ready)(struct call *call));
/*
 * Ends the previous request, and calls due() after ms. It calls due() earlier if task is not 0 and has an event. The call
 * fails with UNAVAILABLE instead if the scheduler stops or loses its leadership.
 */
void call_wait(struct call *call, uint64_t task, uint64_t ms, void (*due)(struct call *call));

/* Queues one response message. Without memory, the call fails. */
void call_send(struct call *call, const void *bytes, size_t len);
void call_send_message(struct call *call, const ProtobufCMessage *message);
/* Ends the call after the queued messages. message may be NULL. */
void call_finish(struct call *call, enum grpc_code code, const char *message);
/* Ends the call with the status that matches p->code. p->field is sent in the trailer dtss-field. */
void call_fail(struct call *call, const struct problem *p);

#endif
