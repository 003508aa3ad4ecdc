/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/forward.h"
#include "codec/wire.h"
#include "node/cells/call.h"
#include "node/cells/relay.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/task/cascade.h"

/*
 * Any cell may have descendants of a cancelled job, so the job's cell repeats the cascade to each of them until it confirms:
 *
 *      unannounced ── stored ──► RELAY_CANCEL ──► the other cell begins a cascade, and responds once that is stored
 *                                             ◄── all cells have confirmed: announced
 *
 * Each cell has its own position among the unannounced cascades, so an outage of one does not hold up the others. The positions
 * are not stored, because a cell ignores a cascade that it has. The request has a record for each cascade:
 *
 *      | u64 the job's first try | i64 the time of its cancellation |
 */
#define ANNOUNCE_RECORD 16
#define ANNOUNCE_BATCH 256     /* cascades in a request, and those that a round marks as announced */
#define ANNOUNCE_AGAIN_MS 1000 /* after a failure; the probes of the links wake the node that often */

/* ---- the receiving cell ---- */

static int announce_is_valid(const struct node_request *r)
{
	const uint8_t *data = OP_RELAY(r).body.data;

	if (OP_RELAY(r).body.len % ANNOUNCE_RECORD != 0)
		return 0;
	for (size_t at = 0; at < OP_RELAY(r).body.len; at += ANNOUNCE_RECORD)
		if (DTSS_TASK_CELL(wire_load64(data + at)) != r->sender.origin->cell)
			return 0;
	return 1;
}

void cell_announce_receive(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const uint8_t *data = OP_RELAY(r).body.data;
	int rc = node_refusal(n, DTSS_REQUEST_CANCEL);

	if (!announce_is_valid(r)) {
		node_answer_invalid(n, r, "relay", "cancelled jobs of the sender's cell");
		return;
	}
	if (rc == 0 && node_gate_postpone(n, now, r, "cancellations of other cells"))
		return;
	for (size_t at = 0; rc >= 0 && at < OP_RELAY(r).body.len; at += ANNOUNCE_RECORD)
		rc = node_engine_cascade_begin(n, now, wire_load64(data + at), (int64_t)wire_load64(data + at + 8));
	n->dirty = 1;
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else
		node_answer(n, r, 0, node_engine_seq(n));
}

/* ---- the job's cell ---- */

/* A cascade leaves its place when it has been announced, or when its job is cancelled again. */
static int announce_is_in_place(const struct dtss_node *n, const struct cascade *noted)
{
	struct cascade current;

	return noted->first != 0 && cascade_get(n->sched, noted->first, &current) &&
	       current.stage == CASCADE_UNANNOUNCED && current.cancelled_ns == noted->cancelled_ns;
}

/* Returns the job after which the cell's next request begins, or 0 for the oldest. */
static uint64_t announce_position(const struct dtss_node *n, const struct cell_announcer *a)
{
	return announce_is_in_place(n, &a->confirmed) ? a->confirmed.first : 0;
}

static void announce_answered(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
			      struct node_request *part)
{
	struct cell_announcer *a = n->cells != NULL ? &n->cells->announcers[part->cell.part->cell] : NULL;

	(void)whole;
	if (a == NULL || a->token != part->answer.token)
		return;
	if (part->answer.result == 0)
		a->confirmed = a->last;
	else
		a->again_ns = node_ns_after(now, ANNOUNCE_AGAIN_MS);
	a->last.first = 0;
	a->token = 0;
}

/* Chooses the end of the next request. */
static void announce_plan(struct dtss_node *n, struct cell_announcer *a)
{
	struct cascade next = { .first = announce_position(n, a) };

	a->last.first = 0;
	a->seq = node_engine_seq(n);
	for (int i = 0; i < ANNOUNCE_BATCH && cascade_next(n->sched, CASCADE_UNANNOUNCED, next.first, &next); i++)
		a->last = next;
}

/* If the cell has lost its position since the plan, the request ends before the planned cascade. */
static void announce_send(struct dtss_node *n, struct dtss_time now, uint32_t cell, struct cell_announcer *a)
{
	struct dtss_request request = { .token = ++n->serial, .type = DTSS_REQUEST_RELAY };
	struct cascade next = { .first = announce_position(n, a) };
	uint8_t records[ANNOUNCE_BATCH * ANNOUNCE_RECORD], *end = records;

	while (end < records + sizeof records && next.first != a->last.first &&
	       cascade_next(n->sched, CASCADE_UNANNOUNCED, next.first, &next))
		end = wire_add64(wire_add64(end, next.first), (uint64_t)next.cancelled_ns);
	a->last = next;
	request.u.relay.kind = RELAY_CANCEL;
	request.u.relay.data = records;
	request.u.relay.len = (size_t)(end - records);
	if (cell_ask(n, now, NULL, cell, &request, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, announce_answered) != NULL)
		a->token = request.token;
	else
		a->again_ns = node_ns_after(now, ANNOUNCE_AGAIN_MS);
}

/* A crash could still undo a cancellation that is not stored, so no other cell may act on it before. */
static void announce_advance(struct dtss_node *n, struct dtss_time now, uint32_t cell)
{
	struct cell_announcer *a = &n->cells->announcers[cell];

	if (a->token != 0 || now.mono_ns < a->again_ns || cell_peer_problem(n, cell) != NULL)
		return;
	if (!announce_is_in_place(n, &a->last))
		announce_plan(n, a);
	if (a->last.first != 0 && n->stored >= a->seq)
		announce_send(n, now, cell, a);
}

/* A cell that has a position has confirmed every cascade up to it, and so the oldest. */
static int announce_oldest_is_confirmed(const struct dtss_node *n)
{
	CELL_SET_EACH (cell, &n->cells->members)
		if (cell != cell_self(n) && announce_position(n, &n->cells->announcers[cell]) == 0)
			return 0;
	return 1;
}

int cell_announce_round(struct dtss_node *n, struct dtss_time now)
{
	struct cascade oldest;
	int count = 0;

	if (!cascade_next(n->sched, CASCADE_UNANNOUNCED, 0, &oldest))
		return 0;
	while (count < ANNOUNCE_BATCH && !n->quiet && announce_oldest_is_confirmed(n) &&
	       cascade_next(n->sched, CASCADE_UNANNOUNCED, 0, &oldest) &&
	       node_engine_cascade_announced(n, now, oldest.first, oldest.cancelled_ns) > 0)
		count++;
	n->dirty |= count > 0;
	CELL_SET_EACH (cell, &n->cells->members)
		if (cell != cell_self(n))
			announce_advance(n, now, cell);
	return count > 0;
}

void cell_announce_forget(struct dtss_node *n)
{
	if (n->cells != NULL)
		memset(n->cells->announcers, 0, sizeof n->cells->announcers);
}
