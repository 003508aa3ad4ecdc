/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/auth/origin.h"
#include "dtssd/dispatch/host.h"
#include "dtssd/events/feed.h"
#include "dtssd/files/files.h"
#include "dtssd/http/standby.h"
#include "dtssd/link/identity.h"
#include "dtssd/metrics/metrics.h"
#include "dtssd/outbox/sql_outbox.h"

/* ---- once a round ---- */

/* The request may have had an effect, so this is not the response of a standby. */
static void reply_stepped_down(struct exchange *x)
{
	reply_error(x, DTSS_E_NOT_LEADER, "the scheduler is no longer the leader; repeat the request");
}

static void sweep_list(struct server *s, struct exchange *first)
{
	struct exchange *next;

	for (struct exchange *x = first; x; x = next) {
		void (*due)(struct exchange * x) = x->due;

		next = x->next;
		if (s->standby && !x->status) {
			reply_stepped_down(x);
		} else if (x->deadline_ns <= s->now.mono_ns || s->stopping || s->standby) {
			exchange_wait_end(x);
			due(x);
		} else if (x->deadline_ns < s->due_ns) {
			s->due_ns = x->deadline_ns;
		}
	}
}

void server_sweep(struct server *s)
{
	api_link_sweep(s);
	feed_step(s);
	host_step(s);
	if (s->now.mono_ns < s->due_ns && !s->stopping && !s->standby)
		return;
	s->due_ns = DTSS_NEVER;
	for (size_t i = 0; i <= TOUCH_BUCKETS; i++)
		sweep_list(s, s->waiting[i]);
}

/* Which refusals mean that the store did not take a write. */
static int trouble(int result)
{
	return result == DTSS_E_NOSPC || result == DTSS_E_IO || result == DTSS_E_CORRUPT;
}

void server_answers(struct server *s)
{
	struct dtss_answer answer = { .size = sizeof answer };
	struct dtss_event event;

	while (dtss_node_answer(s->node, &answer) == 1) {
		struct ask *ask = (struct ask *)(uintptr_t)answer.token; /* NOLINT: our own pointer comes back */

		if (trouble(answer.result)) {
			s->trouble = answer.result;
			s->trouble_ns = s->now.mono_ns + (uint64_t)STORE_TROUBLE_MS * NS_PER_MS;
		}
		if (!ask) /* Nobody waits for this response. */
			continue;
		if (ask->exchange)
			exchange_take_answer(ask->exchange, ask->index, &answer);
		else if (s->files && ask == &s->files->cleanup.ask)
			file_cleanup_answered(&s->files->cleanup, &answer);
		else
			sql_outbox_answered(s->sql_outbox, s, &answer);
	}
	while (dtss_node_event(s->node, &event) == 1) {
		incidents_event(s, &event);
		feed_event(s, &event);
		if (event.task)
			server_touch(s, event.task);
	}
	incidents_flush(s);
}

/* ---- a request arrives ---- */

/* Begins the exchange. The target as it was sent: a %2F in it ends no segment, and a route has none. */
void *server_target(void *cls, const char *target, struct MHD_Connection *connection)
{
	struct connection *peer = connection_of(connection);
	/* Bytes that an HTTP/2 session has left unread must not run as a request. */
	struct exchange *x = peer && !peer->http2 ? exchange_create(cls, peer, target) : NULL;

	if (!x)
		return NULL;
	connection_enter(peer, CONNECTION_HEAD);
	peer->requests++;
	x->connection = connection;
	x->flaw = framing_of_target(target);
	return x;
}

/* 0, or -1: give the connection up. */
static int take_body(struct exchange *x, const char *data, size_t len)
{
	struct problem p;

	x->body_len += len;
	body_advance(&x->peer->body, len, x->peer->is_admitted, x->server->now.mono_ns);
	if (x->due && !x->suspended) /* It waits for memory, so TCP must hold the rest back; see api_files_admit(). */
		exchange_suspend(x);
	/* refused, or not wanted: read on, so that the answer is seen */
	if (x->status || x->route->method[0] == 'G')
		return x->body_len > HTTP_DISCARD_MAX ? -1 : 0;
	if (x->body_len > HTTP_BODY_MAX) {
		problem_set(&p, DTSS_E_TOO_BIG, "the body is too long: expected at most %d bytes", HTTP_BODY_MAX);
		reply_status(x, MHD_HTTP_CONTENT_TOO_LARGE, &p);
		return 0;
	}
	if (x->body_len >= x->body_cap) {
		size_t cap = x->body_cap ? x->body_cap * 2 : x->body_len + 1; /* most are one piece */

		while (cap <= x->body_len)
			cap *= 2;
		if (x->server->bodies + (cap - x->body_cap) > HTTP_BODIES_MAX) {
			reply_error(x, DTSS_E_NOMEM,
				    "the scheduler is receiving too many large requests at once; try again later");
			return 0;
		}
		char *grown = realloc(x->body, cap);

		if (!grown)
			return -1;
		x->server->bodies += cap - x->body_cap;
		x->body = grown;
		x->body_cap = cap;
	}
	memcpy(x->body + x->body_len - len, data, len);
	x->body[x->body_len] = '\0';
	return 0;
}

static enum MHD_Result send_reply(struct exchange *x)
{
	enum MHD_Result result;

	if (x->flaw.status || (connection_is_last(x->peer) && x->status != MHD_HTTP_SWITCHING_PROTOCOLS))
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONNECTION, "close");
	if (x->server->expiry_warning[0])
		MHD_add_response_header(x->response, EXPIRY_HEADER, x->server->expiry_warning);
	identity_report(x);
	leader_report(x);
	origin_report(x);
	metrics_request(x->server, x->route, x->status);
	result = MHD_queue_response(x->connection, x->status, x->response);
	MHD_destroy_response(x->response);
	x->response = NULL;
	return result;
}

/* What waits for a commit should have its reply in the next round; a store that takes longer has it suspended then. */
static int soon_answered(const struct exchange *x)
{
	return x->asked > 0 && (x->route->flags & ROUTE_COMMIT) && x->left_round == x->server->round;
}

/* The replies of a crowd wait for one another, once, to leave together. */
static int has_company(const struct exchange *x)
{
	return x->server->crowded && !x->left_round;
}

/* 1: libmicrohttpd is left to call again, at its next look. Nobody is suspended before that: libmicrohttpd would read on
 * when it is resumed, and drop who has asked, closed its direction, and waits for the reply. */
static int leave(struct exchange *x)
{
	if (x->status ? !has_company(x) : x->left_round && !soon_answered(x))
		return 0;
	x->left_round = x->server->round;
	x->server->resumed |= x->status != 0 || !(x->route->flags & ROUTE_COMMIT);
	return 1;
}

/* The whole request is there; or this is a later round, and there may be a reply. */
static enum MHD_Result answer(struct exchange *x)
{
	if (x->peer->state != CONNECTION_BUSY)
		connection_enter(x->peer, CONNECTION_BUSY);
	/* The leadership may have ended since the head came. */
	if (!x->status && !x->begun && !standby_refuses(x) && !exchange_refuses_body(x)) {
		x->begun = 1;
		x->server->requests++;
		x->route->handle(x);
		if (!x->status && x->server->node)
			server_answers(x->server); /* what waits for no disk need not be suspended */
	}
	if (leave(x))
		return MHD_YES;
	if (x->status)
		return send_reply(x);
	x->left_round = x->server->round; /* who is resumed has company anyway */
	exchange_suspend(x);
	return MHD_YES;
}

enum MHD_Result server_access(void *cls, struct MHD_Connection *connection, const char *url, const char *method,
			      const char *version, const char *data, size_t *len, void **con_cls)
{
	struct exchange *x = *con_cls;
	size_t n = *len;

	(void)cls;
	(void)url;
	if (!x)
		return MHD_NO;
	if (!x->admitted) {
		x->admitted = 1;
		connection_enter(x->peer, CONNECTION_BODY);
		admit(x, method, version);
		x->peer->is_admitted = !x->status && !(x->route->flags & ROUTE_OPEN);
		/* who asks before sending is told before sending; and where a flawed one ends nobody knows */
		if (x->status && (x->flaw.status ||
				  MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_EXPECT)))
			return send_reply(x);
		return MHD_YES;
	}
	if (n == 0)
		return answer(x);
	*len = 0;
	return take_body(x, data, n) == 0 ? MHD_YES : MHD_NO;
}

void server_completed(void *cls, struct MHD_Connection *connection, void **con_cls,
		      enum MHD_RequestTerminationCode code)
{
	struct exchange *x = *con_cls;

	(void)cls;
	(void)connection;
	(void)code;
	if (!x)
		return;
	*con_cls = NULL;
	connection_enter(x->peer, CONNECTION_IDLE);
	exchange_end(x);
}
