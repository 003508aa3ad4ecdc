/* SPDX-License-Identifier: MIT */
#include "dtssd/dispatch/host.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/api/api_input.h"
#include "dtssd/api/api_tail.h"
#include "dtssd/api/pass.h"
#include "dtssd/auth/caller.h"
#include "dtssd/durable/durable.h"
#include "dtssd/files/api_files.h"
#include "dtssd/http/relay.h"
#include "dtssd/relay/frame.h"
#include "dtssd/summary/summary.h"

/*
 * Runs routes for the clients of other cells. These routes need this daemon's memory or files: live output, the trace, the
 * series, the event streams and the cleanup of files. A session holds one response, which the entry cell reads piece by piece.
 */
#define QUERY_STRINGS_MAX 32

struct session {
	struct session *next;
	struct host *host;
	uint64_t id;
	struct exchange *exchange;
	uint64_t ticket; /* of the read that waits; 0: none */
	uint64_t due_ns; /* when that read returns empty; without one, when the session expires */
	uint64_t sent;   /* bytes of the body */
	struct text body;
	enum frame_state state;
	int is_woken;
	int head_sent;
};

struct host {
	struct session *sessions;
	size_t count;
	uint64_t last_id;
	uint64_t due_ns;
};

/* The strings of an open operation. The exchange's relay owns them. */
struct opening {
	const char *headers[5];
	const char *query[QUERY_STRINGS_MAX + 1];
	char bytes[];
};

static void session_woken(void *ctx)
{
	struct session *session = ctx;

	session->is_woken = 1;
	session->host->due_ns = 0;
}

/* ---- responses ---- */

static void respond_bare(struct server *s, uint64_t ticket, uint64_t id, enum frame_state state)
{
	struct text t = { 0 };

	frame_put_number(&t, id);
	frame_put_number(&t, state);
	frame_put_number(&t, 0);
	dtss_node_relay_answer(s->node, ticket, t.failed ? DTSS_E_NOMEM : 0, t.bytes, t.len);
	text_fini(&t);
}

static enum MHD_Result put_header(void *cls, enum MHD_ValueKind kind, const char *name, const char *value)
{
	(void)kind;
	frame_put(cls, name);
	frame_put(cls, value);
	return MHD_YES;
}

static void put_head(struct text *t, const struct exchange *x)
{
	const struct problem *p = &x->relay->problem;

	frame_put_number(t, x->relay->read != NULL);
	frame_put_number(t, (uint64_t)-p->code);
	frame_put(t, p->field);
	frame_put(t, p->expected);
	frame_put(t, p->sentence);
	if (p->reason && p->reason != DTSS_REASON_OF_ERROR(p->code))
		(void)put_header(t, MHD_HEADER_KIND, FRAME_REASON, problem_reason_code(p));
	MHD_get_response_headers(x->response, put_header, t);
	frame_put(t, "");
}

/* The head is repeated until the body begins, because a link that breaks can lose a response. */
static void session_respond(struct server *s, struct session *session)
{
	const unsigned status = session->sent == 0 ? session->exchange->status : 0;
	struct text t = { 0 };

	frame_put_number(&t, session->id);
	frame_put_number(&t, session->state);
	frame_put_number(&t, status);
	if (status)
		put_head(&t, session->exchange);
	if (session->body.len > 0)
		text_add(&t, session->body.bytes, session->body.len);
	dtss_node_relay_answer(s->node, session->ticket, t.failed ? DTSS_E_NOMEM : 0, t.bytes, t.len);
	text_fini(&t);
	session->ticket = 0;
	session->head_sent |= status != 0;
	session->sent += session->body.len;
	text_fini(&session->body);
	session->body = (struct text){ 0 };
	session->due_ns = session->state == FRAME_MORE ? s->now.mono_ns + RELAY_IDLE_MS * NS_PER_MS : 0;
	session_woken(session); /* The buffer has room again. */
}

/* ---- sessions ---- */

/* Reads ahead, so that a distant cell gets more than one chunk for each round trip. */
static void session_fill(struct session *session)
{
	const struct exchange *x = session->exchange;
	char chunk[FOLLOW_CHUNK_MAX];

	if (x->status && !x->relay->read && session->state == FRAME_MORE) {
		const size_t at = (size_t)session->sent + session->body.len, left = x->relay->len - at;
		const size_t room = RELAY_WINDOW_BYTES - session->body.len;

		if (x->relay->text) {
			text_add(&session->body, x->relay->text + at, left < room ? left : room);
			session->state = left > room ? FRAME_MORE : FRAME_END;
		} else {
			session->state = FRAME_CUT;
		}
	}
	while (x->status && session->state == FRAME_MORE && !x->suspended && session->body.len < RELAY_WINDOW_BYTES) {
		const ssize_t len = x->relay->read(x->relay->read_cls, 0, chunk, sizeof chunk);

		if (len == 0)
			break;
		if (len > 0)
			text_add(&session->body, chunk, (size_t)len);
		else
			session->state = len == MHD_CONTENT_READER_END_OF_STREAM ? FRAME_END : FRAME_CUT;
	}
	if (session->body.failed) {
		session->state = FRAME_CUT;
		session->body.len = 0;
	}
}

static void session_free(struct server *s, struct session *session)
{
	if (session->ticket)
		respond_bare(s, session->ticket, session->id, FRAME_CUT);
	session->host->count--;
	exchange_end(session->exchange);
	text_fini(&session->body);
	free(session);
}

static void session_hold(const struct server *s, struct session *session, uint64_t ticket)
{
	session->ticket = ticket;
	session->due_ns = s->now.mono_ns + RELAY_HOLD_MS * NS_PER_MS;
	session_woken(session);
}

static int is_relayed(const struct route *r)
{
	return r->handle == api_task_log || r->handle == api_task_tail || r->handle == api_task_result ||
	       r->handle == api_task_explain || r->handle == api_events || r->handle == api_series_get ||
	       r->handle == api_files_gc || r->handle == api_task_input_use || r->handle == api_task_values;
}

static const struct route *route_relayed(const char *path)
{
	for (const struct route *r = routes; r < routes + route_count; r++)
		if (strcmp(r->path, path) == 0 && is_relayed(r))
			return r;
	return NULL;
}

/* Takes the rest of an open operation. Returns 0, DTSS_E_INVALID or DTSS_E_NOMEM. */
static int exchange_read(struct exchange *x, struct frame f, const struct dtss_principal *principal)
{
	struct opening *o = calloc(1, sizeof *o + f.left);

	x->relay->strings = o;
	if (!o)
		return DTSS_E_NOMEM;
	f.at = memcpy(o->bytes, f.at, f.left);
	x->segment = frame_get(&f);
	x->relay->is_http = frame_get_number(&f) == 0;
	o->headers[0] = MHD_HTTP_HEADER_ACCEPT;
	o->headers[1] = frame_get(&f);
	o->headers[2] = LAST_ID_HEADER;
	o->headers[3] = frame_get(&f);
	for (size_t i = 0; f.left > 0 && i < QUERY_STRINGS_MAX; i += 2) {
		o->query[i] = frame_get(&f);
		o->query[i + 1] = frame_get(&f);
	}
	x->relay->headers = o->headers;
	x->relay->query = o->query;
	if (f.failed || f.left > 0)
		return DTSS_E_INVALID;
	if (!principal)
		return 0;
	x->relay->caller = caller_of_principal(principal);
	x->principal = caller_principal(x->relay->caller);
	return x->principal ? 0 : DTSS_E_NOMEM;
}

/* Returns NULL if there is no memory. */
static struct session *session_new(struct server *s, const struct route *route)
{
	static struct connection peer; /* Handlers only compare the connection of a relayed exchange with NULL. */
	struct session *session = calloc(1, sizeof *session);
	struct relay *relay = malloc(sizeof *relay);

	peer.mhd = (struct MHD_Connection *)(void *)&peer;
	if (!session || !relay || !(session->exchange = exchange_create(s, &peer, route->path))) {
		free(session);
		free(relay);
		return NULL;
	}
	*relay = (struct relay){ .from_cell = 1, .wake = session_woken, .ctx = session };
	session->exchange->relay = relay;
	session->exchange->route = route;
	session->host = s->host;
	session->id = ++s->host->last_id;
	s->host->count++;
	return session;
}

/* Returns 0, or the error to respond with. */
static int session_open(struct server *s, const struct dtss_relayed *request, struct frame *f)
{
	const struct route *route = route_relayed(frame_get(f));
	struct session *session;
	int rc;

	if (!route)
		return DTSS_E_INVALID;
	if (s->host->count >= RELAY_SESSIONS_MAX)
		return DTSS_E_FULL;
	session = session_new(s, route);
	if (!session)
		return DTSS_E_NOMEM;
	rc = exchange_read(session->exchange, *f, request->principal);
	if (rc != 0) {
		session_free(s, session);
		return rc;
	}
	session->next = s->host->sessions;
	s->host->sessions = session;
	session_hold(s, session, request->ticket);
	session->exchange->begun = 1;
	if (!rule_refuses(session->exchange, route->rule))
		route->handle(session->exchange);
	return 0;
}

/* A wrong offset means that a response was lost with its link. */
static void session_continue(struct server *s, const char *operation, uint64_t ticket, struct frame *f)
{
	const uint64_t id = frame_get_number(f), offset = frame_get_number(f);
	struct session **link = &s->host->sessions, *session;

	while ((session = *link) && session->id != id)
		link = &session->next;
	if (!session || f->failed || offset != session->sent || session->ticket) {
		respond_bare(s, ticket, id, FRAME_CUT);
		if (session) {
			*link = session->next;
			session_free(s, session);
		}
	} else if (strcmp(operation, "read") == 0) {
		session_hold(s, session, ticket);
	} else {
		session->due_ns = s->now.mono_ns + RELAY_IDLE_MS * NS_PER_MS;
		respond_bare(s, ticket, id, FRAME_MORE);
	}
}

/* ---- the round ---- */

static void host_take(struct server *s, const struct dtss_relayed *request)
{
	struct frame f = { request->data, request->len, 0 };
	const char *operation = frame_get(&f);
	int rc = 0;

	/* The IDs begin at the time, so that a restarted daemon does not repeat them. */
	if (!s->host && (s->host = calloc(1, sizeof *s->host)))
		s->host->last_id = (uint64_t)s->now.wall_ns;
	if (!s->host) {
		rc = DTSS_E_NOMEM;
	} else if (strcmp(operation, "touch") == 0) {
		server_touch(s, frame_get_number(&f));
	} else if (strcmp(operation, "expect") == 0) {
		follower_expect(s, frame_get_number(&f));
	} else if (strcmp(operation, "open") == 0) {
		rc = session_open(s, request, &f);
		if (rc == 0)
			return;
	} else if (strcmp(operation, "read") == 0 || strcmp(operation, "keep") == 0 ||
		   strcmp(operation, "close") == 0) {
		session_continue(s, operation, request->ticket, &f); /* close has no offset, which ends the session. */
		return;
	} else {
		rc = DTSS_E_INVALID;
	}
	dtss_node_relay_answer(s->node, request->ticket, rc, NULL, 0);
}

/* Returns 1 if a part of the body, its end or the head of the response is ready to be sent. */
static int session_has_output(const struct session *session)
{
	if (session->body.len > 0 || session->state != FRAME_MORE)
		return 1;
	return session->exchange->status && !session->head_sent;
}

/* Returns 0 if the session is over. */
static int session_step(struct server *s, struct session *session)
{
	const int is_due = s->now.mono_ns >= session->due_ns;

	if (s->stopping || s->standby || (is_due && !session->ticket))
		return 0;
	if (session->is_woken) {
		session->is_woken = 0;
		session_fill(session);
	}
	if (session->ticket && (is_due || session_has_output(session)))
		session_respond(s, session);
	if (session->due_ns < session->host->due_ns)
		session->host->due_ns = session->due_ns;
	return 1;
}

void host_step(struct server *s)
{
	struct dtss_relayed request = { .size = sizeof request };

	while (s->node && dtss_node_relayed(s->node, &request) == 1)
		host_take(s, &request);
	if (!s->host || (s->now.mono_ns < s->host->due_ns && !s->stopping && !s->standby))
		return;
	s->host->due_ns = DTSS_NEVER;
	for (struct session **link = &s->host->sessions, *session; (session = *link);) {
		if (session_step(s, session)) {
			link = &session->next;
		} else {
			*link = session->next;
			session_free(s, session);
		}
	}
}

uint64_t host_next_ns(const struct server *s)
{
	return s->host ? s->host->due_ns : DTSS_NEVER;
}

void host_close(struct server *s)
{
	for (struct session *session; s->host && (session = s->host->sessions);) {
		s->host->sessions = session->next;
		session_free(s, session);
	}
	free(s->host);
	s->host = NULL;
}
