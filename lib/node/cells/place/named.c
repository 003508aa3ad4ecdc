/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <string.h>
#include "core/driver.h"
#include "node/kernel/warn.h"

/* Finds a group, a schedule or the recipient of a message by a name, which does not say in which cell it is. */

/*
 * The name exists nowhere only if every cell says so. A schedule that was added while a cell was down may exist twice, so a
 * change waits for all reachable cells.
 */
static void named_responded(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    struct node_request *part)
{
	const int is_change = r->answer.type == DTSS_REQUEST_SCHEDULE && r->cell.call->writes;
	int is_partial = 0;

	(void)now;
	CELL_PARTS_EACH (other, r) {
		if (!other->cell.part->finished && is_change && cell_peer_problem(n, other->cell.part->cell) == NULL)
			return;
		is_partial |= !other->cell.part->finished || cell_is_missing(other);
		if (other->cell.part->finished && other->answer.result != DTSS_E_NOT_FOUND && !cell_is_missing(other) &&
		    part->answer.result != 0)
			part = other;
	}
	if (part->answer.result == DTSS_E_NOT_FOUND || cell_is_missing(part)) {
		if (r->cell.call->pending > 0)
			return;
		CELL_PARTS_EACH (other, r)
			if (cell_is_missing(other) && part->answer.result != DTSS_E_UNKNOWN)
				part = other;
	}
	if (is_change && is_partial && part->answer.result == 0 &&
	    node_warn(n, r, NULL, 0, DTSS_REASON_CELL_UNAVAILABLE,
		      "a cell is unreachable; if it also has a schedule of this name, that one may be unaffected, so "
		      "check dtss schedule ls when it is back"))
		return;
	cell_respond(n, r, part);
}

/* Returns 1 for a response that only the cell of the recipient gives. */
static int named_has_recipient(const struct node_request *part)
{
	const int result = part->answer.result;

	return result == 0 || result == DTSS_E_CONFLICT || part->reason == DTSS_REASON_TASK_FINISHED ||
	       part->reason == DTSS_REASON_MAILBOX_FULL || part->reason == DTSS_REASON_CANNOT_WAIT;
}

/* Another cell may fail first, for example because its disk is full, while the recipient's cell stores the message. */
static void named_sent(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	(void)now;
	if (named_has_recipient(part)) {
		cell_respond(n, r, part);
		return;
	}
	if (r->cell.call->pending > 0)
		return;
	CELL_PARTS_EACH (other, r)
		if (other->answer.result != DTSS_E_NOT_FOUND && part->answer.result != DTSS_E_UNKNOWN)
			part = other;
	cell_respond(n, r, part);
}

void place_find(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	cell_done *const done = request->type == DTSS_REQUEST_SEND ? named_sent : named_responded;

	CELL_SET_EACH (cell, &n->cells->members) {
		if (cell_ask(n, now, r, cell, request, CELL_ASK_LOCAL, done) == NULL) {
			node_answer(n, r,
				    r->cell.call != NULL && r->cell.call->pending > 0 ? DTSS_E_UNKNOWN : DTSS_E_NOMEM,
				    0);
			return;
		}
	}
}

int cell_route_group(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	const char *name = request->u.group.name;
	struct dtss_group group;

	if (name == NULL || strlen(name) > DTSS_NAME_LEN_MAX || group_get(n->sched, name, &group) == 0)
		return 0;
	place_find(n, now, r, request);
	return 1;
}
