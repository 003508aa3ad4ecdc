/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/forward.h"
#include "node/cells/call.h"
#include "node/cells/map.h"
#include "node/cells/merge/merge.h"
#include "node/cells/place/plan.h"
#include "node/cells/relay.h"
#include "node/ops/mail/mail.h"

/* Decides which cells execute a request. Each function returns 1 if it has taken the request, and 0 if it runs here. */

/* A request that must run in this cell still cannot create a task or a schedule that belongs to another. */
static int route_here(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	if (request->type == DTSS_REQUEST_SUBMIT)
		return cell_route_submit(n, now, r, request, 1);
	return request->type == DTSS_REQUEST_SCHEDULE && cell_route_schedule(n, now, r, request, 1);
}

static int route_to(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request, uint32_t cell)
{
	if (cell == cell_self(n))
		return route_here(n, now, r, request);
	cell_forward(n, now, r, cell, request, CELL_ASK_LOCAL);
	return 1;
}

/* An ID that no cell of the map can have gets the usual response for a task that does not exist. */
static int route_id(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request, dtss_task_id id)
{
	if (id.v <= DTSS_TASK_ID_MAX && cell_map(n) != NULL && cell_map_removed(cell_map(n), DTSS_TASK_CELL(id.v)) &&
	    !cell_is_removed(n))
		return cell_refuse(n, r, DTSS_E_NOT_FOUND, DTSS_TASK_CELL(id.v),
				   "was removed, so its tasks are no longer available");
	return id.v <= DTSS_TASK_ID_MAX && cell_set_has(&n->cells->members, DTSS_TASK_CELL(id.v)) &&
	       route_to(n, now, r, request, DTSS_TASK_CELL(id.v));
}

static int route_task(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	return route_id(n, now, r, request, request->u.task);
}

/* The handlers of the next three report an invalid body. */
static int route_values(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	struct dtss_request forwarded = *request;
	struct dtss_values_read read;
	struct dtss_problem problem;

	if (request_check_values(request, &problem) < 0)
		return 0;
	(void)size_import(&read, sizeof read, request->u.values);
	read.wait_ms = node_values_wait_ms(r, read.wait_ms);
	forwarded.u.values = &read;
	return route_id(n, now, r, &forwarded, read.task);
}

static int route_wait(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	struct dtss_problem problem;

	return request_check_wait(request, &problem) == 0 && route_id(n, now, r, request, request->u.wait->task);
}

static int route_send(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	struct dtss_problem problem;
	struct dtss_send send;
	dtss_task_id id;

	if (request_check_send(request, &problem) < 0)
		return 0;
	(void)size_import(&send, sizeof send, request->u.send);
	if (send.task_key == NULL)
		return route_id(n, now, r, request, send.task);
	if (send.task.v != 0 || node_mail_find_key(n, r, &send, &id) != DTSS_E_NOT_FOUND)
		return 0;
	/* A key names one task in all cells, so at most one of them takes the message. */
	place_find(n, now, r, request);
	return 1;
}

/* A client that waits for a task also polls it. Its wait should outlast a restart, as it does in the task's own cell. */
static int route_get(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	if (!cell_waiters_has(n, r->sender.guest, request->u.task))
		return route_task(n, now, r, request);
	cell_forward(n, now, r, DTSS_TASK_CELL(request->u.task.v), request, CELL_ASK_LOCAL | CELL_ASK_PATIENT);
	return 1;
}

static int route_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	return cell_route_submit(n, now, r, request, 0);
}

/* A worker serves one cell, and must not depend on the others. */
static int route_is_worker(const struct node_request *r)
{
	return r->principal != NULL && r->principal->role == DTSS_ROLE_WORKER;
}

static int route_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_request *request)
{
	if (request->u.schedule != NULL && request->u.schedule->what == DTSS_SCHEDULE_LIST)
		return !route_is_worker(r) && merge_names(n, now, r, request);
	return cell_route_schedule(n, now, r, request, 0);
}

/* The request concerns the cell that it was sent to, as the heartbeat of a worker does. */
static int route_local(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_request *request)
{
	(void)n, (void)now, (void)r, (void)request;
	return 0;
}

static int route_type(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
#define ROUTE(router)                                                                                                  \
	{                                                                                                              \
		router, 0                                                                                              \
	}
#define MERGE(router)                                                                                                  \
	{                                                                                                              \
		router, 1                                                                                              \
	}
/* NOLINTNEXTLINE(bugprone-macro-parentheses): The column expands to a braced initializer. */
#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = route,
	static const struct {
		node_filter *router;
		int merges;
	} routes[] = { REQUEST_TYPES(X) };
#undef X
#undef MERGE
#undef ROUTE

	DTSS_ASSERT(routes[request->type].router != NULL);
	return !(routes[request->type].merges && route_is_worker(r)) &&
	       routes[request->type].router(n, now, r, request);
}

/* A restored store may know revoked tokens and an old map, so it may only exchange its copy for the newest. */
static int route_distrusts(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const uint32_t sender = r->sender.origin->cell;

	if (cell_map(n) != NULL && cell_map_removed(cell_map(n), sender) && !cell_is_report(request))
		return cell_refuse(n, r, DTSS_E_STATE, sender, CELL_REMOVED_TEXT);
	if (!cell_map_rejects(cell_map(n), sender, r->sender.origin->identity) || cell_is_sync(request))
		return 0;
	return cell_refuse(n, r, DTSS_E_STATE, sender, CELL_RESTORED_TEXT);
}

int node_route(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_request routed;

	if (request->cursor != NULL && request->cursor[0] != '\0' &&
	    (request->cell_flags & DTSS_CELLS_HERE || !request_is(request->type, REQUEST_CURSOR))) {
		node_answer_invalid(n, r, "cursor", "no cursor for this request");
		return 1;
	}
	if (r->sender.origin != NULL && route_distrusts(n, r, request))
		return 1;
	if (request->type == DTSS_REQUEST_TOKEN && request->cell_flags & (DTSS_CELLS_HERE | DTSS_CELLS_ONE)) {
		node_answer_invalid(n, r, "cells", "no selection of a cell, because all cells share their tokens");
		return 1;
	}
	if (request->cell_flags & DTSS_CELLS_HERE ||
	    (r->sender.origin != NULL && r->sender.origin->flags & CELL_ASK_LOCAL))
		return route_here(n, now, r, request);
	if (r->actor == NULL)
		r->actor = keep_string(&r->keep, request->actor);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	routed = *request;
	routed.once = r->once;
	if (request->type == DTSS_REQUEST_CELLS)
		return 0; /* It does its own routing. */
	if (!cell_set_has(&n->cells->members, cell_self(n)) && !request_serves_attempt(request->type))
		return cell_refuse(n, r, DTSS_E_STATE, cell_self(n),
				   cell_is_removed(n) ? CELL_REMOVED_TEXT :
							"is not in the cell map yet; repeat dtss cell add");
	if (request->cell_flags & DTSS_CELLS_ONE)
		return route_to(n, now, r, &routed, request->cell);
	return route_type(n, now, r, &routed);
}
