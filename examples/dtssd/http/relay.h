/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_HTTP_RELAY_H
#define DTSSD_HTTP_RELAY_H

#include <microhttpd.h>
#include "common/json/json.h"

/* Takes the place of libmicrohttpd when a gRPC call or another cell runs the handler of a route. The exchange owns it. */
struct relay {
	const char *const *query; /* name, value, name, value, NULL */
	const char *const *headers;
	void *strings; /* the memory of both lists and of the exchange's segment, or NULL */
	void (*encode)(struct text *body, const struct json_shape *shape, const void *base); /* NULL: JSON */
	int from_cell;         /* The request came from another cell; see relay/host.c. */
	int is_http;           /* That cell's client uses HTTP, not gRPC. */
	struct caller *caller; /* holds that client's principal; or NULL */

	const char *text; /* the body of the response, unless it is a stream */
	size_t len;
	MHD_ContentReaderCallback read; /* of a stream */
	void *read_cls;
	struct problem problem; /* of an error response */
	int revoked;            /* The caller's credential is no longer valid. */

	void (*wake)(void *ctx); /* One of the above has changed, or the stream has more data. */
	void *ctx;
};

#endif
