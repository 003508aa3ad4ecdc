/* SPDX-License-Identifier: MIT */
#include "node/features.h"

#include <stdio.h>
#include "codec/forward.h"
#include "codec/request.h"
#include "node/cells/map.h"
#include "node/ops/deps/notice.h"
#include "node/ops/events/events.h"
#include "node/ops/mail/child.h"
#include "node/ops/schedule/schedule_background.h"
#include "node/ops/task/cascade.h"
#include "node/ops/task/kept_rights.h"
#include "node/ops/usage/ledger.h"

/*
 * Attaches the parts of the node to the kernel's hooks. This file decides the order in which they run, and it is the only one
 * that knows which of them a build omits. WITH_CELLS() and WITH_ACCESS() turn a call into an omitted part into 0.
 */
#ifdef DTSS_OMIT_CELLS
#define WITH_CELLS(call) ((void)n, 0)
#define node_op_cells features_no_cells
#define node_op_relay features_no_cells
#else
#define WITH_CELLS(call) (call)
#endif

#ifdef DTSS_OMIT_ACCESS
#define WITH_ACCESS(call) ((void)n, 0)
#define node_op_token features_no_access
#define node_op_audit features_no_access
#define node_access_run features_no_access
#else
#define WITH_ACCESS(call) (call)
#endif

#ifdef DTSS_OMIT_FORECAST
#define node_op_eta features_no_forecast
#define node_op_what_if features_no_forecast
#endif

#define FEATURES_OMITTED(name, what, macro)                                                                            \
	static void name(struct dtss_node *n, struct dtss_time now, struct node_request *r,                            \
			 const struct dtss_request *request)                                                           \
	{                                                                                                              \
		const struct dtss_problem problem = { "type",                                                          \
						      "a library with " what "; this one was built with " macro, 0 };  \
		(void)now, (void)request;                                                                              \
		node_answer_problem(n, r, DTSS_E_UNSUPPORTED, &problem);                                               \
	}

#ifdef DTSS_OMIT_CELLS
FEATURES_OMITTED(features_no_cells, "cells", "DTSS_OMIT_CELLS")
#endif
#ifdef DTSS_OMIT_ACCESS
FEATURES_OMITTED(features_no_access, "access control", "DTSS_OMIT_ACCESS")
#endif
#ifdef DTSS_OMIT_FORECAST
FEATURES_OMITTED(features_no_forecast, "forecasts", "DTSS_OMIT_FORECAST")
#endif

/* ---- requests ---- */

static int features_accept(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_request *request)
{
#ifdef DTSS_OMIT_ACCESS
	if (request->principal != NULL)
		features_no_access(n, now, r, request);
	return request->principal != NULL;
#else
	if (request->principal != NULL && node_access_enter(n, r, request))
		return 1;
	if (n->audit != NULL)
		r->audit = node_audit_begin(n, now, r, request);
	return 0;
#endif
}

/* Without a map, or without a way to reach other cells, the node is its only cell. */
static int features_route_alone(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	if (request->cell_flags & DTSS_CELLS_ONE && request->cell != n->sched_cfg.cell) {
		char text[sizeof r->expected];

		(void)snprintf(text, sizeof text, "cell %u is not in the cell map", (unsigned)request->cell);
		node_answer_problem(n, r, DTSS_E_NOT_FOUND, &(struct dtss_problem){ DTSS_CELL_FIELD, text, 0 });
		return 1;
	}
	if (request->cursor == NULL || request->cursor[0] == '\0')
		return 0;
	node_answer_invalid(n, r, "cursor", "no cursor, because there is only one cell; use after");
	return 1;
}

static int features_route(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_request *request)
{
	if (r->principal != NULL && WITH_ACCESS(node_access_role(n, r)))
		return 1;
	if (request_takes_submitter(request->type) && node_step_request(n, now, r, request))
		return 1;
	if (!r->cell.routable || n->sched == NULL)
		return 0;
	if (n->cells != NULL && n->calls->config.open != NULL)
		return WITH_CELLS(node_route(n, now, r, request));
	return request_has_cells(request) && features_route_alone(n, r, request);
}

/* The cells that execute the parts of a routed request audit and filter them. */
static void features_respond(struct dtss_node *n, struct node_request *r, int result)
{
	if (result >= 0 && r->answer.type == DTSS_REQUEST_SUBMIT)
		node_step_submitted(n, r);
	if (n->audit != NULL && r->cell.call == NULL)
		(void)WITH_ACCESS(node_audit_end(n, r, result));
	if (r->principal != NULL && r->cell.call == NULL && r->answer.result == 0)
		(void)WITH_ACCESS(node_access_response(n, r));
}

/* ---- the engine ---- */

/* Returns DTSS_E_UNSUPPORTED, with the reason for dtss_node_open(), if the node cannot work without an omitted part. */
static int features_check(struct dtss_node *n)
{
	const void *data;
	size_t len;

	(void)data, (void)len;
#ifdef DTSS_OMIT_CELLS
	if (n->sched != NULL ? value_get(n->sched, RECORD_VALUE_CELLS, &data, &len) == 0 : n->sched_cfg.cell != 0)
		n->problem = "the store belongs to a cell, but this library was built with DTSS_OMIT_CELLS";
#endif
#ifdef DTSS_OMIT_ACCESS
	if (n->sched != NULL && value_get(n->sched, RECORD_VALUE_TOKENS, &data, &len) == 0)
		n->problem = "the store requires access tokens, but this library was built with DTSS_OMIT_ACCESS";
#endif
#ifdef DTSS_OMIT_TRACE
	if (n->cfg.trace != NULL)
		n->problem = "cannot record a trace, because this library was built with DTSS_OMIT_TRACE";
#endif
#ifdef DTSS_OMIT_LINK
	if (n->cfg.wire != NULL || n->cfg.path != NULL)
		n->problem = "cannot connect to a scheduler, because this library was built with DTSS_OMIT_LINK";
#endif
	return n->problem != NULL ? DTSS_E_UNSUPPORTED : 0;
}

static int features_lead(struct dtss_node *n, struct dtss_time now)
{
	int rc = features_check(n);

	n->ops->output_fence = dtss_sched_fence_last(n->sched);
	if (rc == 0)
		rc = node_ledger_load(n);
	if (rc == 0)
		rc = node_runs_load(n);
	if (rc == 0)
		rc = node_schedules_load(n, now);
	if (rc == 0)
		schedule_background_load(n);
	if (rc == 0 && WITH_ACCESS(token_in_use(n->sched)))
		rc = kept_rights_end(n, now);
	if (rc == 0)
		rc = WITH_CELLS(cell_map_load(n, now));
	if (rc == 0)
		node_notices_load(n);
	return rc;
}

static void features_unload(struct dtss_node *n)
{
	node_schedules_drop(n);
	node_runs_drop(n);
	node_ledger_drop(n);
	node_retention_again(n);
	n->ops->prune = (struct node_prune){ 0 };
	node_follow_forget(n);
	node_needed_forget(n);
	n->guests->knows_declarers = 0;
	node_pending_forget(n);
	node_values_wake_all(n);
	(void)WITH_ACCESS(node_audit_forget(n));
	(void)WITH_CELLS(cell_announce_forget(n));
}

/* ---- a round ---- */

static int features_tick(struct dtss_node *n, struct dtss_time now)
{
	const int rc = node_schedules_any(&n->ops->schedules) ? node_notices_again(n, now) : 0;

	if (rc != 0 || !node_schedules_any(&n->ops->schedules) || WITH_CELLS(cell_is_removed(n)))
		return rc;
	return node_schedules_run(n, now);
}

static int features_work(struct dtss_node *n, struct dtss_time now)
{
	int more;

	if (!node_pause_by_operator(&n->pause)) {
		node_retention(n, now);
		node_prune(n, now);
	}
	node_parked_resume(n, now);
	more = node_follow(n, now);
	more |= n->server != NULL && n->server->settle_declared(n, now);
	more |= node_runs_work(n, now);
	more |= node_pending_work(n, now);
	more |= node_values_work(n, now);
	more |= node_cascades_expire(n, now);
	more |= WITH_CELLS(node_cells_round(n, now));
	return node_needed(n, now) || more;
}

static int features_prepare(struct dtss_node *n, struct dtss_time now)
{
	int rc = node_notices(n, now);

	if (rc == 0)
		rc = node_runs_flush(n, now);
	if (rc >= 0 && n->ops->ledger != NULL)
		rc = node_ledger_flush(n, now);
	return rc < 0 || n->audit == NULL ? rc : WITH_ACCESS(node_audit_flush(n, now));
}

static int features_stored(struct dtss_node *n, struct dtss_time now)
{
	(void)now;
	return n->map != NULL && WITH_CELLS(cell_map_round(n, now));
}

static const char *features_token(struct dtss_node *n, const struct dtss_message_assign *assign,
				  char text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1])
{
	(void)assign, (void)text;
	return n->tokens->issue != NULL && WITH_ACCESS(node_attempt_token(n, assign, text)) ? text : NULL;
}

static void features_event(struct dtss_node *n, const struct dtss_event *event)
{
	names_note(n, event);
	node_values_wake(n, event->task);
	if (event->type == DTSS_EVENT_WORKER && event->to != DTSS_WORKER_ONLINE)
		n->guests->may_have_departures = 1;
}

static void features_completion(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	if (node_prune_done(n, now, done))
		return;
	if (node_retention_asked(n, done->token))
		node_retention_done(n, now, done);
	else if (n->ops->follow.serial != 0 && done->token == n->ops->follow.serial)
		node_follow_done(n, now, done);
}

static int features_await_store(const struct dtss_node *n)
{
	return n->ops->follow.serial != 0 || n->ops->prune.serial != 0 || node_retention_asked(n, 0);
}

static uint64_t features_due_ns(const struct dtss_node *n)
{
	uint64_t next = node_pause_by_operator(&n->pause) ?
				DTSS_NEVER :
				node_earlier(node_retention_next_ns(n), node_prune_next_ns(n));

	next = node_earlier(next, node_earlier(node_parked_next_ns(n), node_values_next_ns(n)));
	for (const struct node_request *r = n->guests->watchers.head; r != NULL; r = r->next)
		if (r->answer.type == DTSS_REQUEST_LOG_READ) /* See node_guest_await(). */
			next = node_earlier(next, OP_LOG(r).deadline_ns);
	if (n->calls->peers != NULL)
		next = node_earlier(next, WITH_CELLS(node_cells_next_ns(n)));
	if (n->map != NULL)
		next = node_earlier(next, WITH_CELLS(cell_map_next_ns(n)));
	if (n->sched == NULL || n->quiet || n->leaving)
		return next;
	next = node_earlier(next, node_earlier(node_follow_next_ns(n), node_runs_next_ns(n)));
	next = node_earlier(next, node_pending_next_ns(n));
	return n->map != NULL && WITH_CELLS(cell_is_removed(n)) ? next : node_earlier(next, node_schedules_next_ns(n));
}

/* ---- opening and closing ---- */

#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = (handler),
static node_handler *const features_handlers[] = { REQUEST_TYPES(X) };
#undef X

static const struct node_hooks features_hooks = {
	.accept = features_accept,
	.route = features_route,
	.admit = node_access_run,
	.handlers = features_handlers,
	.respond = features_respond,
	.lead = features_lead,
	.unload = features_unload,
	.tick = features_tick,
	.work = features_work,
	.prepare = features_prepare,
	.batch = node_needed_batch,
	.stored = features_stored,
	.token = features_token,
	.assign = schedule_background_assign,
	.event = features_event,
	.completion = features_completion,
	.awaits_store = features_await_store,
	.due_ns = features_due_ns,
};

void node_features_open(struct node_whole *whole)
{
	struct dtss_node *n = &whole->kernel;

	n->hooks = &features_hooks;
	n->ops = &whole->ops;
	n->local = &whole->local;
	n->linked = &whole->linked;
	n->linked->wire = n->cfg.wire;
	n->guests = &whole->guests;
	n->tokens = &whole->tokens;
	n->calls = &whole->calls;
	n->forecasts = &whole->forecasts;
	n->recorder = &whole->recorder;
	n->watched_files = &whole->ops.schedules.watched;
	node_local_attach(n);
	(void)WITH_ACCESS(node_access_attach(n));
	(void)WITH_CELLS(node_cells_attach(n));
}

int node_features_start(struct dtss_node *n, struct dtss_time now)
{
	const int rc = features_check(n);

	(void)now;
#ifndef DTSS_OMIT_TRACE
	if (n->cfg.trace != NULL)
		node_trace_attach(n);
#endif
#ifndef DTSS_OMIT_LINK
	if (rc == 0 && n->cfg.wire != NULL)
		return node_linked_open(n, now);
#endif
	return rc;
}

void node_features_stop(struct dtss_node *n)
{
	(void)WITH_CELLS(node_cells_close(n));
	node_queue_drop(n, &n->ops->needed.waiting);
	node_queue_drop(n, &n->ops->runs.removals);
	node_drop_requests(n);
	node_queue_drop(n, &n->ops->bulk);
	node_queue_drop(n, &n->ops->values.waiting);
	node_queue_drop(n, &n->ops->values.woken);
	node_queue_drop(n, &n->guests->watchers);
	for (struct dtss_guest *guest = n->guests->list; guest != NULL; guest = guest->next)
		node_queue_drop(n, &guest->idle_watches);
	node_queue_drop(n, &n->calls->awaits);
	node_queue_drop(n, &n->calls->relays);
	node_queue_drop(n, &n->calls->relays_taken);
	node_queue_drop(n, &n->forecasts->waiting);
	node_queue_drop(n, &n->calls->answered);
	DTSS_ASSERT(n->request_count == 0);
	node_replies_drop(n);
	if (n->server != NULL)
		n->server->close(n);
	node_local_last_word(n);
	node_local_close(n);
#ifndef DTSS_OMIT_LINK
	node_linked_close(n);
#else
	if (n->cfg.wire != NULL)
		n->cfg.wire->ops->close(n->cfg.wire);
#endif
}

void node_features_close(struct dtss_node *n)
{
	node_retention_close(n);
	names_close(n);
	if (n->recorder->buf != NULL)
		n->mem.release(n->mem.ctx, n->recorder->buf, n->recorder->cap);
	(void)WITH_ACCESS(node_tokens_close(n));
	(void)WITH_CELLS(cell_map_close(n));
	(void)WITH_ACCESS(node_audit_close(n));
}
