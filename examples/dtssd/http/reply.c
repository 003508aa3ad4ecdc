/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include "dtssd/http/warnings.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/http/relay.h"

unsigned reply_status_of(int code)
{
	switch (code) {
	case DTSS_E_INVALID:
	case DTSS_E_TOO_BIG:
	case DTSS_E_UNSUPPORTED:
		return MHD_HTTP_BAD_REQUEST;
	case DTSS_E_DENIED:
		return MHD_HTTP_FORBIDDEN;
	case DTSS_E_NOT_FOUND:
		return MHD_HTTP_NOT_FOUND;
	case DTSS_E_CONFLICT:
	case DTSS_E_FENCED:
	case DTSS_E_STATE:
	case DTSS_E_STALE:
	case DTSS_E_OFFSET:
		return MHD_HTTP_CONFLICT;
	case DTSS_E_REUSED:
		return HTTP_UNPROCESSABLE;
	case DTSS_E_COMPACTED:
		return MHD_HTTP_GONE;
	case DTSS_E_FULL:
		return MHD_HTTP_TOO_MANY_REQUESTS;
	case DTSS_E_BUG:
		return MHD_HTTP_INTERNAL_SERVER_ERROR;
	default:
		return MHD_HTTP_SERVICE_UNAVAILABLE; /* the store, the leadership, memory: it may work later */
	}
}

void reply_response(struct exchange *x, unsigned status, struct MHD_Response *response)
{
	exchange_wait_end(x);
	x->status = status;
	x->response = response;
	if (x->relay) {
		exchange_resume(x);
		return;
	}
	cell_headers_report(x);
	if (status == MHD_HTTP_TOO_MANY_REQUESTS || status == MHD_HTTP_SERVICE_UNAVAILABLE)
		MHD_add_response_header(response, MHD_HTTP_HEADER_RETRY_AFTER, HTTP_RETRY_AFTER);
	MHD_add_response_header(response, "X-Content-Type-Options", "nosniff"); /* a task's output is no page */
	if (x->server->stopping)
		MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
	exchange_resume(x);
}

void reply_text(struct exchange *x, unsigned status, const char *type, char *text, size_t len)
{
	static char nothing[] = "{\"error\":\"out of memory\",\"code\":\"NOMEM\",\"reason\":\"NOMEM\"}\n";
	int lost = text == NULL;
	struct MHD_Response *response =
		lost ? MHD_create_response_from_buffer(sizeof nothing - 1, nothing, MHD_RESPMEM_PERSISTENT) :
		       MHD_create_response_from_buffer(len, text, MHD_RESPMEM_MUST_FREE);

	if (!response)
		abort(); /* not even a few bytes: a restart finds everything in the store */
	if (x->relay) {
		x->relay->text = text;
		x->relay->len = len;
	}
	if (!x->relay || x->relay->is_http)
		MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
	reply_response(x, lost ? MHD_HTTP_SERVICE_UNAVAILABLE : status, response);
}

int reply_stream(struct exchange *x, size_t block_bytes, MHD_ContentReaderCallback read, void *cls)
{
	struct MHD_Response *response =
		MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, x->relay ? 1 : block_bytes, read, cls, NULL);

	if (!response)
		return -1;
	if (x->relay) {
		x->relay->read = read;
		x->relay->read_cls = cls;
	}
	MHD_add_response_header(response, "X-Accel-Buffering", "no"); /* nginx would hold the output back. */
	reply_response(x, MHD_HTTP_OK, response);
	return 0;
}

void reply_bytes(struct exchange *x, unsigned status, const void *data, size_t len)
{
	char *copy = malloc(len + 1);

	if (copy) {
		if (len > 0)
			memcpy(copy, data, len);
		reply_text(x, status, "application/octet-stream", copy, len);
	} else {
		reply_nomem(x);
	}
}

void reply_written(struct exchange *x, unsigned status, struct text *t)
{
	if (status < MHD_HTTP_MULTIPLE_CHOICES)
		warnings_append(x, t);
	text_add(t, "\n", 1);
	reply_text(x, status, "application/json", t->bytes, t->len);
	*t = (struct text){ 0 };
}

void reply_object(struct exchange *x, unsigned status, const struct json_shape *shape, const void *base)
{
	struct text t = { 0 };

	if (x->relay && x->relay->encode && status < MHD_HTTP_MULTIPLE_CHOICES) {
		text_add(&t, "", 0); /* An empty body needs memory too. */
		x->relay->encode(&t, shape, base);
		reply_text(x, status, "application/octet-stream", t.bytes, t.len);
		return;
	}
	json_write(&t, shape, base);
	reply_written(x, status, &t);
}

int reply_is_v1(const struct exchange *x)
{
	return strncmp(x->path, "/api/v1/", strlen("/api/v1/")) == 0;
}

void reply_status(struct exchange *x, unsigned status, const struct problem *p)
{
	if (x->relay)
		x->relay->problem = *p;
	reply_object(x, status, reply_is_v1(x) ? &json_error_v1 : &json_error, p);
}

void reply_problem(struct exchange *x, const struct problem *p)
{
	reply_status(x, reply_status_of(p->code), p);
}

int reply_because(struct exchange *x, int code, uint32_t reason, const char *fmt, ...)
{
	struct problem p = { .code = code, .reason = reason };
	va_list args;

	va_start(args, fmt);
	vsnprintf(p.sentence, sizeof p.sentence, fmt, args);
	va_end(args);
	reply_problem(x, &p);
	return code;
}

int reply_field(struct exchange *x, int code, const char *field, const char *expected)
{
	struct problem p;

	problem_field(&p, code, field, expected);
	reply_problem(x, &p);
	return code;
}

void reply_nomem(struct exchange *x)
{
	reply_error(x, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* Returns 1 if the missing object is not the one that the request names. */
static int names_other_object(const char *field)
{
	return strcmp(field, DTSS_CELL_FIELD) == 0 || strcmp(field, "retried_by") == 0;
}

void reply_refusal(struct exchange *x, const struct dtss_answer *answer, const char *what)
{
	struct problem p = { 0 };

	problem_of_answer(&p, x->server, answer, -1);
	if (answer->result == DTSS_E_NOT_FOUND && what && !names_other_object(p.field))
		problem_set(&p, answer->result, "there is no %s", what);
	reply_problem(x, &p);
}

struct json_shown shown_task(const struct exchange *x, const struct dtss_task_view *task, size_t of_answer)
{
	struct json_shown shown = { .task = task, .links = { .size = sizeof shown.links } };

	(void)dtss_node_answer_links(x->server->node, of_answer, &shown.links); /* else it has none */
	shown.links.reason = task ? dtss_task_reason(task, &shown.links) : DTSS_REASON_NONE;
	return shown;
}

void leave_tell_address(struct exchange *x)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(x->connection, MHD_CONNECTION_INFO_CONNECTION_FD);
	char host[NI_MAXHOST], port[NI_MAXSERV], text[NI_MAXHOST + NI_MAXSERV];
	struct sockaddr_storage here;
	socklen_t len = sizeof here;
	int mapped;

	if (!info || getsockname(info->connect_fd, (struct sockaddr *)&here, &len) != 0 ||
	    getnameinfo((struct sockaddr *)&here, len, host, sizeof host, port, sizeof port,
			NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		return;
	mapped = strncmp(host, "::ffff:", 7) == 0; /* a socket for both families */
	snprintf(text, sizeof text, "%s %s", host + (mapped ? 7 : 0), port);
	MHD_add_response_header(x->response, HTTP_ADDRESS, text);
}
