/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/fields.h"
#include "codec/request.h"
#include "core/driver.h"
#include "node/cells/map_store.h"
#include "node/cells/peer.h"

/*
 * A part waits in a queue of this node or of a peer, and then in calls.answered. After its callback it is in no queue.
 * A whole is in no queue until it is answered, so calls.wholes lists it.
 */
#define CALL_FRAME_MIN 512 /* Most requests are shorter, and are encoded only once. */

/* ---- lifetime ---- */

static node_callback call_free;

static struct cell_call *call_of(struct dtss_node *n, struct node_request *whole)
{
	struct cell_call *call = whole->cell.call;

	if (call == NULL) {
		call = whole->cell.call = keep_take(&whole->keep, sizeof *call);
		if (call == NULL)
			return NULL;
		call->cleanup = whole->cleanup;
		whole->cleanup = call_free;
		call->whole = whole;
		call->next = n->calls->wholes;
		if (call->next != NULL)
			call->next->prev = call;
		n->calls->wholes = call;
	}
	return call;
}

static int call_attach(struct dtss_node *n, struct node_request *whole, struct node_request *part)
{
	struct cell_call *call = call_of(n, whole);

	if (call == NULL)
		return DTSS_E_NOMEM;
	*(call->last != NULL ? &call->last->cell.part->next : &call->parts) = part;
	call->last = part;
	call->pending++;
	call->writes |= !part->cell.reads;
	part->cell.part->whole = whole;
	part->sender.older_release = whole->sender.older_release;
	return 0;
}

/* Ends a part that has no whole, before its callback. */
static void cell_cancel(struct dtss_node *n, struct node_request *part)
{
	part->cell.part->whole = NULL;
	part->cell.part->done = NULL;
	if (part->cell.part->peer != NULL)
		cell_peer_withdraw(part);
	else if (part->queue == &n->calls->answered)
		node_queue_remove(part);
	else if (!part->cell.part->finished)
		return; /* This cell is executing it. It is freed after its response. */
	node_request_free(n, part);
}

void cell_forget(struct dtss_node *n, struct node_request *whole)
{
	struct cell_call *call = whole->cell.call;
	struct node_request *part, *next;

	for (part = call->parts; part != NULL; part = next) {
		next = part->cell.part->next;
		cell_cancel(n, part);
	}
	call->parts = call->last = whole->cell.adopted = NULL;
	call->pending = 0;
}

static void call_free(struct dtss_node *n, struct node_request *whole)
{
	const struct cell_call *call = whole->cell.call;

	cell_forget(n, whole);
	*(call->prev != NULL ? &call->prev->next : &n->calls->wholes) = call->next;
	if (call->next != NULL)
		call->next->prev = call->prev;
}

int cell_detour_begin(struct dtss_node *n, struct node_request *r)
{
	DTSS_ASSERT(r->cell.call == NULL);
	if (call_of(n, r) == NULL)
		return DTSS_E_NOMEM;
	r->cell.call->is_detour = 1;
	return 0;
}

void cell_detour_end(struct dtss_node *n, struct node_request *r)
{
	call_free(n, r);
	r->cleanup = r->cell.call->cleanup;
	r->cell.call = NULL;
}

/* A whole that has its response is in a queue, or has been handed out. */
static int call_is_open(const struct dtss_node *n, const struct node_request *whole)
{
	return whole->queue == NULL && whole != n->given;
}

void cell_calls_end(struct dtss_node *n, int answer)
{
	struct cell_call *call, *next;

	for (call = n->calls->wholes; call != NULL; call = next) {
		struct node_request *whole = call->whole;

		next = call->next;
		if (call->is_detour) {
			cell_detour_end(n, whole);
			if (answer)
				node_answer(n, whole, DTSS_E_NOT_LEADER, 0);
			else
				node_queue_push(&n->later,
						whole); /* It may be a part, so it is freed after the wholes. */
		} else if (!call_is_open(n, whole)) {
			if (!answer)
				cell_forget(n, whole);
		} else if (answer) {
			cell_forget(n, whole);
			node_answer(n, whole, call->writes ? DTSS_E_UNKNOWN : DTSS_E_NOT_LEADER, 0);
		} else {
			node_request_free(n, whole);
		}
	}
}

/* ---- responses ---- */

/* n is the peer, if another cell has responded. */
static void call_part_answered(struct dtss_node *n, struct node_request *part)
{
	n = part->cell.part->node;
	n->again = 1;
	part->cell.part->peer = NULL;
	node_queue_push(&n->calls->answered, part);
}

/* A cell of the last release cannot decode a newer request. Clients handle that as they handle an unfinished upgrade. */
static void call_explain_version(const struct dtss_node *n, struct node_request *part)
{
	const uint32_t cell = part->cell.part->cell;

	if (part->answer.result != DTSS_E_VERSION || n->cells == NULL || !cell_peer_is_older(n->cells->peers[cell]))
		return;
	(void)snprintf(part->expected, sizeof part->expected, "release 0.%d in cell %u; upgrade that cell first",
		       DTSS_RELEASE, (unsigned)cell);
	part->answer.result = DTSS_E_UNSUPPORTED;
	part->reason = DTSS_REASON_CELL_OUTDATED;
	part->answer.problem = (struct dtss_problem){ "request", part->expected, 0 };
}

static void call_finish(struct dtss_node *n, struct dtss_time now, struct node_request *part)
{
	struct node_request *whole = part->cell.part->whole;
	cell_all_done *all_done;

	part->cell.part->finished = 1;
	if (whole == NULL) {
		if (part->cell.part->done != NULL)
			part->cell.part->done(n, now, NULL, part);
		node_request_free(n, part);
		return;
	}
	whole->cell.call->pending--;
	if (!call_is_open(n, whole))
		return;
	call_explain_version(n, part);
	if (part->cell.part->done != NULL) {
		part->cell.part->done(n, now, whole, part);
	} else if (whole->cell.call->pending == 0 && (all_done = whole->cell.call->all_done) != NULL) {
		whole->cell.call->all_done = NULL;
		all_done(n, now, whole);
	}
}

/* A callback may start a part that is answered at once, so a round has a limit. */
int cell_calls_round(struct dtss_node *n, struct dtss_time now)
{
	for (int i = 0; i < NODE_ROUND_MAX && n->calls->answered.head != NULL; i++) {
		struct node_request *part = n->calls->answered.head;

		node_queue_remove(part);
		call_finish(n, now, part);
	}
	return 1;
}

void cell_pause(struct dtss_node *n, struct dtss_time now, struct node_request *whole, cell_all_done *done)
{
	struct cell_call *call = call_of(n, whole);

	if (call == NULL) {
		node_answer(n, whole, DTSS_E_NOMEM, 0);
		return;
	}
	call->all_done = done;
	call->paused = 1;
	if (n->cells->resume_ns == 0)
		n->cells->resume_ns = node_ns_after(now, CELL_PAUSE_MS);
}

void cell_calls_resume(struct dtss_node *n, struct dtss_time now)
{
	struct cell_call *call, *next;

	n->cells->resume_ns = 0;
	for (call = n->calls->wholes; call != NULL; call = next) {
		cell_all_done *const done = call->all_done;

		next = call->next;
		if (!call->paused || !call_is_open(n, call->whole))
			continue;
		call->paused = 0;
		call->all_done = NULL;
		done(n, now, call->whole);
	}
}

void cell_when_all(struct node_request *whole, cell_all_done *done)
{
	DTSS_ASSERT(whole->cell.call->pending > 0);
	whole->cell.call->all_done = done;
}

void cell_respond(struct dtss_node *n, struct node_request *whole, struct node_request *part)
{
	DTSS_ASSERT(part->cell.part->whole == whole && part->cell.part->finished);
	whole->cell.adopted = part;
	whole->answer.problem = part->answer.problem;
	whole->reason = part->reason;
	whole->answer.u = part->answer.u;
	if (part->answer.type == DTSS_REQUEST_SCHEDULE && part->cell.reads && part->answer.result == 0 &&
	    part->answer.u.schedules.count == 1)
		cell_result_item(whole, part->cell.part->cell);
	/* The part may have changed something, so a lack of memory must not hide its response. */
	whole->keep.failed = whole->keep.failed && whole->cell.result != NULL;
	node_answer(n, whole, part->answer.result, 0);
}

int cell_is_missing(const struct node_request *part)
{
	return part->answer.result == DTSS_E_NOT_LEADER || part->answer.result == DTSS_E_UNKNOWN;
}

struct cell_result *cell_result(struct node_request *whole)
{
	if (whole->cell.result == NULL)
		whole->cell.result = keep_take(&whole->keep, sizeof *whole->cell.result);
	return whole->cell.result;
}

void cell_result_item(struct node_request *r, uint32_t cell)
{
	const uint8_t item = (uint8_t)cell;

	if (r->sender.guest != NULL || cell_result(r) == NULL)
		return;
	r->cell.result->cells.items = keep_bytes(&r->keep, &item, 1);
	r->cell.result->cells.item_count = r->cell.result->cells.items != NULL;
}

void cell_result_missing(struct node_request *whole, const struct cell_set *missing)
{
	uint8_t cells[DTSS_CELLS_MAX];
	size_t count = 0;

	CELL_SET_EACH (cell, missing)
		cells[count++] = (uint8_t)cell;
	if (cell_result(whole) == NULL)
		return;
	whole->cell.result->cells.missing = keep_bytes(&whole->keep, cells, count);
	whole->cell.result->cells.missing_count = whole->cell.result->cells.missing != NULL ? count : 0;
}

/* ---- asking ---- */

static struct node_request *call_part(struct dtss_node *n, struct node_request *whole, uint32_t cell,
				      const struct dtss_request *request, uint32_t flags, cell_done *done)
{
	struct node_request *part = node_request_new(n, request->token, request->type);
	struct cell_part *p = part != NULL ? keep_take(&part->keep, sizeof *p) : NULL;

	if (p != NULL) {
		*p = (struct cell_part){ .cell = cell, .node = n, .done = done, .flags = flags };
		part->cell.reads = request_only_reads(request) || flags & CELL_ASK_LOOKUP;
		p->repeatable = part->cell.reads || request_serves_attempt(request->type) ||
				(request->once != NULL && request_is(request->type, REQUEST_ONCE));
		part->cell.part = p;
		part->sender.deliver = call_part_answered;
	}
	if (p != NULL && (whole == NULL || call_attach(n, whole, part) == 0)) {
		n->dirty = 1;
		return part;
	}
	if (part != NULL)
		node_request_free(n, part);
	return NULL;
}

/* Returns 0 and the request in r->link.frame, or 1 if it has answered r. */
static int call_encode(struct dtss_node *n, struct node_request *r, const struct dtss_request *request,
		       const struct request_origin *origin)
{
	uint8_t bytes[CALL_FRAME_MIN];
	struct dtss_problem problem;
	int rc = origin != NULL ? request_check_forwarded(request, &problem) : request_check(request, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	rc = node_linked_encode(r, request, origin, bytes, sizeof bytes);
	if (rc < 0)
		node_answer(n, r, rc, 0);
	return rc < 0;
}

int cell_refuse(struct dtss_node *n, struct node_request *r, int error, uint32_t cell, const char *reason)
{
	char text[sizeof r->expected];

	(void)snprintf(text, sizeof text, "cell %u %s", (unsigned)cell, reason);
	node_answer_because(n, r, error, error == DTSS_E_NOT_LEADER ? DTSS_REASON_CELL_UNAVAILABLE : DTSS_REASON_NONE,
			    DTSS_CELL_FIELD, text);
	return 1;
}

static void call_remote(struct dtss_node *n, struct dtss_time now, struct node_request *part,
			struct dtss_request *request)
{
	const struct cell_part *p = part->cell.part;
	const struct request_origin *before = p->whole != NULL ? p->whole->sender.origin : NULL;
	struct request_origin origin = { .cell = cell_self(n), .flags = p->flags & FORWARD_FLAGS };

	origin.hops = before != NULL && !(p->flags & CELL_ASK_LOCAL) ? before->hops + 1 : 1;
	if (n->cells == NULL || !cell_set_has(&n->cells->members, p->cell)) {
		cell_refuse(n, part, DTSS_E_NOT_FOUND, p->cell, "is not in the cell map");
	} else if (cell_is_restored(n) && !cell_is_sync(request)) { /* Its old map may not even lead to that cell. */
		cell_refuse(n, part, DTSS_E_STATE, cell_self(n), CELL_RESTORED_TEXT);
	} else if (origin.hops > FORWARD_HOPS_MAX) {
		cell_refuse(n, part, DTSS_E_NOT_LEADER, p->cell, "has another version of the cell map; try again");
	} else if (n->cells->peers[p->cell] == NULL) {
		node_answer(n, part, DTSS_E_NOMEM, 0);
	} else {
		origin.version = n->cells->version;
		if (cell_is_restored(n) &&
		    cell_map(n)->recovery.base != 0) /* It asks for the versions that it has lost. */
			origin.version = cell_map(n)->recovery.base;
		cell_site_identity(n, origin.identity);
		part->link.token = request->token = ++n->serial;
		if (!call_encode(n, part, request, &origin))
			cell_peer_send(n->cells->peers[p->cell], now, part);
	}
}

/* It keeps its own copies, because it may outlive its whole. */
static void call_local(struct dtss_node *n, struct dtss_time now, struct node_request *part,
		       const struct dtss_request *request)
{
	const uint64_t before = n->sched != NULL ? snapshot_seq(n->sched) : 0;
	const struct dtss_principal *principal = access_keep(&part->keep, request->principal);

	part->actor = keep_string(&part->keep, request->actor);
	if (request_is(request->type, REQUEST_ONCE))
		part->once = node_once_keep(&part->keep, request->once);
	if (part->keep.failed || node_actor_reserve(n, request->actor) != 0) {
		node_answer(n, part, DTSS_E_NOMEM, 0);
		return;
	}
	part->principal = principal;
	part->audit = node_audit_begin(n, now, part, request);
	node_request_begin(n, now, part, request);
	node_actor_did(n, request->actor, before);
}

struct node_request *cell_ask(struct dtss_node *n, struct dtss_time now, struct node_request *whole, uint32_t cell,
			      const struct dtss_request *request, uint32_t flags, cell_done *done)
{
	struct node_request *part = call_part(n, whole, cell, request, flags, done);
	struct dtss_request asked = *request;

	if (part == NULL)
		return NULL;
	asked.size = sizeof asked;
	asked.actor = whole != NULL ? whole->actor : NULL;
	asked.principal = whole != NULL && !(flags & CELL_ASK_SYSTEM) ? whole->principal : NULL;
	asked.cell = 0;
	asked.cell_flags = flags & CELL_ASK_LOCAL ? 0 :
						    request->cell_flags & (DTSS_CELLS_PARTIAL | DTSS_CELLS_REPEATED);
	asked.cursor = flags & CELL_ASK_LOCAL ? NULL : request->cursor;
	if (cell == cell_self(n))
		call_local(n, now, part, &asked);
	else
		call_remote(n, now, part, &asked);
	return part;
}

struct node_request *cell_ask_url(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
				  const char *urls, const char *token, const struct dtss_request *request,
				  cell_done *done)
{
	struct node_request *part = call_part(n, whole, DTSS_CELLS_MAX, request, 0, done);
	struct dtss_request asked = { .size = sizeof asked, .type = request->type, .u = request->u };
	struct cell_peer *peer;

	if (part == NULL)
		return NULL;
	part->link.token = asked.token = ++n->serial;
	asked.once = request->once;
	if (call_encode(n, part, &asked, NULL))
		return part;
	peer = cell_peer_open(n, now, &(struct cell_address){ DTSS_CELLS_MAX, urls, NULL }, token != NULL ? token : "");
	if (peer != NULL)
		cell_peer_send(peer, now, part);
	else
		node_answer(n, part, DTSS_E_NOMEM, 0);
	return part;
}

static void call_forwarded(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
			   struct node_request *part)
{
	(void)now;
	cell_respond(n, whole, part);
}

void cell_forward(struct dtss_node *n, struct dtss_time now, struct node_request *whole, uint32_t cell,
		  const struct dtss_request *request, uint32_t flags)
{
	if (cell_ask(n, now, whole, cell, request, flags, call_forwarded) == NULL)
		node_answer(n, whole, DTSS_E_NOMEM, 0);
}

void cell_fan_out(struct dtss_node *n, struct dtss_time now, struct node_request *whole, const struct cell_set *cells,
		  const struct dtss_request *request, uint32_t flags, cell_all_done *done)
{
	CELL_SET_EACH (cell, cells) {
		if (cell_ask(n, now, whole, cell, request, flags | CELL_ASK_LOCAL, NULL) == NULL) {
			node_answer(n, whole,
				    whole->cell.call != NULL && whole->cell.call->writes ? DTSS_E_UNKNOWN :
											   DTSS_E_NOMEM,
				    0);
			return;
		}
	}
	cell_when_all(whole, done);
}
