/* SPDX-License-Identifier: MIT */
#include "common/os/sockets.h"
#include "dtssd/http/server.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/http/cell_headers.h"
#include "dtssd/http/relay.h"
#include "dtssd/http/warnings.h"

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
	if (!x->connection) /* The client left while the store was working. */
		return 1;
	if (x->relay) /* A cancelled call ends its exchange at once. */
		return 0;
	return socket_peer_has_closed(exchange_socket(x));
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

static void exchange_free(struct exchange *x)
{
	const struct dtss_mem *mem = x->server->mem;

	exchange_wait_end(x); /* The last response of the node may have started another wait. */
	if (x->release)
		x->release(x->state);
	if (x->caller)
		x->release_caller(x);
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
void exchange_take_answer(struct exchange *x, size_t index, const struct dtss_answer *answer)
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

/* ---- beginning and end ---- */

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

void exchange_drop_body(struct exchange *x)
{
	x->server->bodies -= x->body_cap;
	free(x->body);
	x->body = NULL;
	x->body_cap = 0;
}
