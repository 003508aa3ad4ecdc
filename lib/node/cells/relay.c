/* SPDX-License-Identifier: MIT */
#include "node/cells/relay.h"
#include "node/cells/cells.h"

/* Hands a DTSS_REQUEST_RELAY to the program that serves the node. */

static int relay_allows_kind(const struct node_request *r, uint32_t kind)
{
	if (kind == RELAY_AWAIT || kind == RELAY_AWAIT_ANEW)
		return r->sender.guest != NULL && r->principal == NULL;
	if (kind == RELAY_CANCEL)
		return r->sender.origin != NULL && r->principal == NULL;
	return kind == RELAY_SERVER;
}

void node_op_relay(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	const uint32_t kind = request->u.relay.kind;

	if (!relay_allows_kind(r, kind) || (request->u.relay.data == NULL && request->u.relay.len > 0)) {
		node_answer_invalid(n, r, "relay", "kind 0 and a pointer to the data");
		return;
	}
	OP_RELAY(r).body.len = request->u.relay.len;
	OP_RELAY(r).body.data = keep_bytes(&r->keep, request->u.relay.data, request->u.relay.len);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (kind == RELAY_SERVER)
		node_queue_push(&n->calls->relays, r);
	else if (kind == RELAY_CANCEL)
		cell_announce_receive(n, now, r);
	else
		cell_await_begin(n, r, kind);
}

int dtss_node_relayed(struct dtss_node *node, struct dtss_relayed *ret_request)
{
	struct node_request *r = node->calls->relays.head;

	if (r == NULL || !node_is_own(node))
		return 0;
	DTSS_ASSERT(ret_request->size >= sizeof *ret_request);
	node_queue_remove(r);
	node_queue_push(&node->calls->relays_taken, r);
	ret_request->ticket = OP_RELAY(r).ticket = ++node->serial;
	ret_request->principal = r->principal;
	ret_request->data = OP_RELAY(r).body.data;
	ret_request->len = OP_RELAY(r).body.len;
	return 1;
}

/* The search begins at the newest, because the old ones are those that wait. */
void dtss_node_relay_answer(struct dtss_node *node, uint64_t ticket, int result, const void *data, size_t len)
{
	struct node_request *r = node_is_own(node) ? node->calls->relays_taken.tail : NULL;

	while (r != NULL && OP_RELAY(r).ticket != ticket)
		r = r->prev;
	if (r == NULL)
		return;
	node_queue_remove(r);
	if (result == 0 && len > DTSS_LOG_CHUNK_MAX)
		result = DTSS_E_TOO_BIG;
	if (result == 0) {
		r->answer.u.log.data = keep_bytes(&r->keep, data, len);
		r->answer.u.log.len = len;
	}
	node_answer(node, r, result, 0);
	node->dirty = 1;
}

size_t dtss_node_cell_numbers(const struct dtss_node *node, uint8_t *ret_cells)
{
	size_t count = 0;

	if (node->cells == NULL) {
		ret_cells[0] = (uint8_t)cell_self(node);
		return 1;
	}
	CELL_SET_EACH (cell, &node->cells->members)
		ret_cells[count++] = (uint8_t)cell;
	return count;
}
