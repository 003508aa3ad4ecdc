/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "dtssd/grpc/h2.h"
#include "dtssd/http/relay.h"
#include "dtssd/http/standby.h"

/*
 * Runs the handlers of HTTP routes for a call. Each request gets its own exchange, because the node may still have to
 * respond to the previous one. That one is then treated like the request of a client that has disconnected.
 */

/* ---- the exchange ---- */

static void relay_woken(void *ctx)
{
	struct h2_stream *stream = ctx;

	if (!stream->touches_known)
		stream->touches = h2_server(stream)->touches;
	stream->touches_known = 1;
	h2_wake(stream);
}

/* Returns NULL if there is no memory. */
static struct exchange *exchange_for(struct h2_stream *stream)
{
	static const struct route leader_only = { .method = "POST", .path = "" };
	static const struct route anywhere = { .method = "POST", .path = "", .flags = ROUTE_STANDBY };
	struct relay *relay = malloc(sizeof *relay);
	struct exchange *x = relay ? exchange_create(h2_server(stream), stream->session->peer, stream->path) : NULL;

	if (!x) {
		free(relay);
		return NULL;
	}
	*relay = (struct relay){ .headers = stream->metadata, .wake = relay_woken, .ctx = stream };
	x->relay = relay;
	x->route = stream->method->flags & GRPC_STANDBY ? &anywhere : &leader_only;
	return x;
}

/* Replaces an exchange that has been used, and returns it in *ret_old for the caller to end. */
static int exchange_replace(struct h2_stream *stream, struct exchange **ret_old)
{
	struct exchange *x = stream->call.exchange;

	*ret_old = NULL;
	if (stream->phase == H2_ENDED)
		return -1;
	stream->replied = NULL;
	stream->ready = stream->due = NULL;
	if (x && !x->begun && !x->status)
		return 0;
	x = exchange_for(stream);
	if (!x) {
		h2_fail_memory(stream);
		return -1;
	}
	*ret_old = stream->call.exchange;
	if (*ret_old) /* The trailers name the missing cells of the whole call. */
		memcpy(x->missing, (*ret_old)->missing, sizeof x->missing);
	stream->call.exchange = x;
	if (((stream->method->flags & GRPC_OPEN) || !admit_refuses_caller(x, "POST")) && !standby_refuses(x))
		return 0;
	call_fail(&stream->call, &x->relay->problem);
	return -1;
}

int h2_exchange_renew(struct h2_stream *stream)
{
	struct exchange *old;
	int rc = exchange_replace(stream, &old);

	if (old)
		exchange_end(old);
	return rc;
}

void h2_exchange_reply(const struct h2_stream *stream, struct forward_reply *ret)
{
	const struct exchange *x = stream->call.exchange;
	struct relay *relay = x->relay;

	*ret = (struct forward_reply){ .status = x->status, .body = relay->text, .len = relay->text ? relay->len : 0 };
	if (x->status < MHD_HTTP_MULTIPLE_CHOICES)
		return;
	if (!relay->problem.code)
		problem_set(&relay->problem, relay->text ? DTSS_E_AGAIN : DTSS_E_NOMEM, "%s",
			    relay->text ? "the scheduler is not ready" : "out of memory");
	ret->problem = &relay->problem;
}

/* ---- copying a request ---- */

/* Fills one block of memory: first the lists of pointers, then their text. Without a block, it only counts. */
struct packer {
	const char **slots;
	char *text;
	size_t slot_count, text_len;
};

static const char *pack_text(struct packer *p, const char *text)
{
	const size_t size = text ? strlen(text) + 1 : 0;

	p->text_len += size;
	return text && p->text ? memcpy(p->text + p->text_len - size, text, size) : NULL;
}

static void pack_slot(struct packer *p, const char *text)
{
	const char *copy = pack_text(p, text);

	if (p->slots)
		p->slots[p->slot_count] = copy;
	p->slot_count++;
}

static const char *value_in(const char *const *pairs, const char *name)
{
	for (; pairs && pairs[0]; pairs += 2)
		if (pairs[1] && strcmp(pairs[0], name) == 0)
			return pairs[1];
	return NULL;
}

static void pack_pairs(struct packer *p, const char *const *pairs, const char *const *unless_in)
{
	for (; pairs && pairs[0]; pairs += 2) {
		if (!pairs[1] || value_in(unless_in, pairs[0]))
			continue;
		pack_slot(p, pairs[0]);
		pack_slot(p, pairs[1]);
	}
}

/* Returns the slot at which the headers begin. */
static size_t pack_request(struct packer *p, const struct h2_stream *stream, const struct forward *request)
{
	size_t headers;

	stream->call.exchange->segment = pack_text(p, request->segment);
	pack_pairs(p, request->query, NULL);
	pack_slot(p, NULL);
	headers = p->slot_count;
	pack_pairs(p, request->headers, NULL);
	pack_pairs(p, stream->metadata, request->headers);
	pack_slot(p, NULL);
	return headers;
}

static int copy_request(const struct h2_stream *stream, const struct forward *request)
{
	struct exchange *x = stream->call.exchange;
	struct packer size = { 0 }, p = { 0 };

	(void)pack_request(&size, stream, request);
	p.slots = malloc(size.slot_count * sizeof *p.slots + size.text_len);
	if (!p.slots)
		return -1;
	p.text = (char *)(p.slots + size.slot_count);
	x->relay->strings = p.slots;
	x->relay->query = p.slots;
	x->relay->headers = p.slots + pack_request(&p, stream, request);
	if (request->body_len == 0)
		return 0;
	if (x->server->bodies + request->body_len >= HTTP_BODIES_MAX || !(x->body = malloc(request->body_len + 1)))
		return -1;
	memcpy(x->body, request->body, request->body_len);
	x->body[request->body_len] = '\0';
	x->body_len = request->body_len;
	x->body_cap = request->body_len + 1;
	x->server->bodies += x->body_cap;
	return 0;
}

/* ---- requests ---- */

static const struct route *route_of(void (*handle)(struct exchange *x))
{
	for (size_t i = 0; i < route_count; i++)
		if (routes[i].handle == handle)
			return &routes[i];
	abort(); /* The method names a handler that has no route. */
}

void call_forward(struct call *call, const struct forward *request)
{
	struct h2_stream *stream = h2_stream_of(call);
	struct exchange *old, *x;

	if (exchange_replace(stream, &old) == 0 && copy_request(stream, request) != 0)
		h2_fail_memory(stream);
	if (old) /* The request may have pointed into its response. */
		exchange_end(old);
	if (stream->phase == H2_ENDED)
		return;
	x = call->exchange;
	x->route = route_of(request->handle);
	x->relay->encode = request->encode;
	stream->replied = request->replied;
	stream->touches_known = 0;
	admit_route(x);
	if (x->status)
		return;
	x->begun = 1;
	x->route->handle(x);
}

const char *call_reply_header(const struct call *call, const char *name)
{
	const struct exchange *x = call->exchange;

	return x && x->response ? MHD_get_response_header(x->response, name) : NULL;
}

ssize_t call_read(struct call *call, char *buffer, size_t cap)
{
	const struct exchange *x = call->exchange;

	if (h2_stream_of(call)->phase == H2_ENDED || !x->relay->read)
		return CALL_READ_ERROR;
	return x->suspended ? 0 : x->relay->read(x->relay->read_cls, 0, buffer, cap);
}

void call_when_ready(struct call *call, void (*ready)(struct call *call))
{
	h2_stream_of(call)->ready = ready;
	h2_wake(h2_stream_of(call));
}

static void task_touched(struct exchange *x)
{
	struct h2_stream *stream = x->relay->ctx;

	stream->due_ns = 0;
	h2_wake(stream);
}

void call_wait(struct call *call, uint64_t task, uint64_t ms, void (*due)(struct call *call))
{
	struct h2_stream *stream = h2_stream_of(call);
	const struct server *s = h2_server(stream);

	if (h2_exchange_renew(stream) != 0)
		return;
	stream->due = due;
	stream->due_ns = s->now.mono_ns + ms * NS_PER_MS;
	if (task && s->touched[task % TOUCH_BUCKETS] > stream->touches) {
		stream->due_ns = 0; /* The event came between the latest reply and its callback. */
	} else if (task) {
		call->exchange->begun = 1;
		call->exchange->task = task;
		exchange_wait(call->exchange, ms, task_touched);
	} else {
		h2_expect(stream->session->grpc, stream->due_ns);
	}
	h2_wake(stream);
}
