/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/http/warnings.h"
#include "dtssd/metrics/metrics.h"
#include "dtssd/auth/auth.h"
#include "dtssd/auth/origin.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/cluster/cluster.h"
#include "dtssd/events/feed.h"
#include "dtssd/files/files.h"
#include "dtssd/http/relay.h"
#include "dtssd/link/identity.h"
#include "dtssd/dispatch/host.h"
#include "dtssd/outbox/sql_outbox.h"

/* ---- waiting ---- */

/* An exchange must not change its task while it waits. */
static struct exchange **waiting_list(struct server *s, uint64_t task)
{
	return &s->waiting[task ? 1 + task % TOUCH_BUCKETS : 0];
}

void exchange_wait_end(struct exchange *x)
{
	if (!x->due)
		return;
	*(x->prev ? &x->prev->next : waiting_list(x->server, x->task)) = x->next;
	if (x->next)
		x->next->prev = x->prev;
	x->due = NULL;
	x->prev = x->next = NULL;
}

void exchange_wait(struct exchange *x, uint64_t ms, void (*due)(struct exchange *x))
{
	struct server *s = x->server;
	const uint64_t grid = HTTP_WAIT_GRID_MS * NS_PER_MS;

	exchange_wait_end(x);
	x->deadline_ns = (s->now.mono_ns + ms * NS_PER_MS) / grid * grid + grid;
	x->due = due;
	x->next = *waiting_list(s, x->task);
	if (x->next)
		x->next->prev = x;
	*waiting_list(s, x->task) = x;
	if (x->deadline_ns < s->due_ns)
		s->due_ns = x->deadline_ns;
}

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

void server_touch(struct server *s, uint64_t task)
{
	struct exchange *next;

	s->touched[task % TOUCH_BUCKETS] = ++s->touches;
	for (struct exchange *x = *waiting_list(s, task); x; x = next) {
		void (*due)(struct exchange * x) = x->due;

		next = x->next;
		if (x->task == task) {
			exchange_wait_end(x);
			due(x);
		}
	}
}

void exchange_suspend(struct exchange *x)
{
	x->suspended = 1;
	if (!x->relay)
		MHD_suspend_connection(x->connection);
}

void exchange_resume(struct exchange *x)
{
	if (x->relay) {
		x->suspended = 0;
		if (x->connection)
			x->relay->wake(x->relay->ctx);
		return;
	}
	if (x->left_round)
		x->server->resumed = 1;
	if (!x->suspended)
		return;
	x->suspended = 0;
	x->server->resumed = 1;
	MHD_resume_connection(x->connection);
}

int exchange_socket(const struct exchange *x)
{
	if (!x->connection || x->relay)
		return -1;
	return MHD_get_connection_info(x->connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

int exchange_left(const struct exchange *x)
{
	struct pollfd fd = { .fd = exchange_socket(x), .events = POLLRDHUP };

	if (!x->connection) /* The client left while the store was working. */
		return 1;
	if (x->relay) /* A cancelled call ends its exchange at once. */
		return 0;
	return poll(&fd, 1, 0) == 1 && (fd.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
}

/* ---- asking the node ---- */

int exchange_put(struct exchange *x, struct ask *ask, struct dtss_request *request)
{
	char actor[DTSS_ACTOR_LEN_MAX + 1];
	struct dtss_principal owner;
	struct once once;
	int rc;

	if (x->route->flags & ROUTE_COMMIT)
		request->actor = exchange_actor(x, actor, sizeof actor);
	request->once = once_of(x, ask->index, request->actor, &once);
	request->principal = x->delegated ? NULL : x->principal;
	/* The entry cell has checked the attempt. A relayed route only reads, which an attempt does as its owner. */
	if (request->principal && x->relay && x->relay->from_cell) {
		owner = *x->principal;
		owner.task.v = owner.fence = 0;
		request->principal = &owner;
	}
	cell_headers_apply(x, request);
	request->size = sizeof *request;
	request->token = (uint64_t)(uintptr_t)ask;
	rc = dtss_node_request(x->server->node, x->server->now, request);
	x->asked += rc == 0;
	return rc;
}

void exchange_ask(struct exchange *x, struct dtss_request *request, answered_fn *answered)
{
	int rc;

	x->ask = (struct ask){ x, 0 };
	x->answered = answered;
	rc = exchange_put(x, &x->ask, request);
	if (rc != 0) {
		struct dtss_answer refusal = { .size = sizeof refusal, .type = request->type, .result = rc };

		answered(x, &refusal);
	}
}

static void fetch_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		reply_refusal(x, answer, NULL);
	else
		x->succeeded(x, answer);
}

void exchange_fetch(struct exchange *x, struct dtss_request *request, answered_fn *succeeded)
{
	x->succeeded = succeeded;
	exchange_ask(x, request, fetch_answered);
}

void *exchange_state(struct exchange *x, size_t size, void (*release)(void *state))
{
	x->state = calloc(1, size);
	if (x->state)
		x->release = release;
	else
		reply_nomem(x);
	return x->state;
}

/* Which refusals mean that the store did not take a write. */
static int trouble(int result)
{
	return result == DTSS_E_NOSPC || result == DTSS_E_IO || result == DTSS_E_CORRUPT;
}

static void exchange_free(struct exchange *x)
{
	const struct dtss_mem *mem = x->server->mem;

	exchange_wait_end(x); /* The last response of the node may have started another wait. */
	if (x->release)
		x->release(x->state);
	auth_request_end(x);
	if (x->response)
		MHD_destroy_response(x->response);
	x->server->open--;
	exchange_drop_body(x);
	if (x->relay) {
		free(x->relay->strings);
		free(x->relay->caller);
	}
	free(x->relay);
	free(x->warnings);
	mem->release(mem->ctx, x, x->size);
}

void exchange_release(struct exchange *x)
{
	if (--x->asked == 0 && !x->connection)
		exchange_free(x);
}

/* An exchange whose client has gone meanwhile gets its answers like any other: the last one is its end. */
static void take_answer(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	x->asked--;
	cell_headers_note(x);
	warnings_collect(x, index);
	if (answer->result == DTSS_E_DENIED)
		incidents_forbidden(x, answer);
	x->answer_index = index;
	x->answered(x, answer);
	if (!x->connection && x->asked == 0)
		exchange_free(x);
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
			take_answer(ask->exchange, ask->index, &answer);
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

/* ---- the path ---- */

int exchange_task(struct exchange *x, dtss_task_id *ret_id)
{
	size_t len = strspn(x->segment, "0123456789");

	if (len > 0 && len < 16 && x->segment[len] == '\0' && x->segment[0] != '0') {
		ret_id->v = strtoull(x->segment, NULL, 10);
		return 0;
	}
	reply_error(x, DTSS_E_NOT_FOUND, "there is no task %s: a task ID is a number, such as 17", x->segment);
	return DTSS_E_NOT_FOUND;
}

/* ---- a request arrives ---- */

struct exchange *exchange_create(struct server *s, struct connection *peer, const char *target)
{
	size_t len = strcspn(target, "?"), copy = s->membership ? strlen(target) + 1 : 0;
	size_t size = sizeof(struct exchange) + len + 1 + copy;
	struct exchange *x = s->mem->alloc(s->mem->ctx, size);

	if (!x)
		return NULL;
	*x = (struct exchange){ .server = s, .connection = peer->mhd, .peer = peer, .size = size };
	memcpy(x->path, target, len);
	x->path[len] = '\0';
	x->target = copy ? memcpy(x->path + len + 1, target, copy) : NULL;
	x->server->open++;
	return x;
}

void exchange_end(struct exchange *x)
{
	exchange_wait_end(x);
	x->peer = NULL;
	x->connection = NULL;
	if (x->asked == 0)
		exchange_free(x);
}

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

void exchange_drop_body(struct exchange *x)
{
	x->server->bodies -= x->body_cap;
	free(x->body);
	x->body = NULL;
	x->body_cap = 0;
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
	metrics_request(x->server->metrics, x->route, x->status);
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
