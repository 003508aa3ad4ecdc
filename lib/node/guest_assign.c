/* SPDX-License-Identifier: MIT */
#include "node/node.h"

/*
 * A worker rejects an assignment that a newer one has overtaken, so a link carries them by growing fence and loses none. They
 * wait in a sorted queue in two cases. After the link's first heartbeat the engine repeats, newest first, what the last link
 * has lost. And a slow reader is given little at a time, so that the answers which renew its leases do not wait behind them.
 */
#define GUEST_BACKLOG 65536 /* unread bytes, from which on assignments wait */

struct guest_assign {
	struct guest_assign *next;
	uint64_t fence;
	size_t len;
	uint8_t frame[];
};

static int guest_is_behind(const struct dtss_guest *guest)
{
	return link_stream_len(&guest->out) > GUEST_BACKLOG;
}

static int guest_assign_queue(struct dtss_guest *guest, const struct dtss_message *message)
{
	struct guest_assigns *q = &guest->assigns;
	uint64_t fence = message->u.assign.fence;
	struct guest_assign **at = q->first != NULL && q->last->fence < fence ? &q->last->next : &q->first, *a;
	size_t len = dtss_message_encode(message, NULL, 0);

	if (q->count >= DTSS_WORKER_TASKS_MAX)
		return DTSS_E_FULL;
	a = guest->node->mem.alloc(guest->node->mem.ctx, sizeof *a + len);
	if (a == NULL)
		return DTSS_E_NOMEM;
	while (*at != NULL && (*at)->fence < fence)
		at = &(*at)->next;
	a->fence = fence;
	a->len = dtss_message_encode(message, a->frame, len);
	a->next = *at;
	*at = a;
	if (a->next == NULL)
		q->last = a;
	q->count++;
	node_guest_ready(guest);
	return 0;
}

static void guest_assign_pop(struct dtss_guest *guest)
{
	struct guest_assign *a = guest->assigns.first;

	DTSS_ASSERT(a != NULL && guest->assigns.count > 0);
	guest->assigns.first = a->next;
	guest->assigns.count--;
	guest->node->mem.release(guest->node->mem.ctx, a, sizeof *a + a->len);
}

int node_guest_assign(struct dtss_guest *guest, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	struct guest_assigns *q = &guest->assigns;
	int repeated = assign->fence <= q->highest_fence;

	if (!repeated)
		q->highest_fence = assign->fence;
	if (assign->heartbeat <= q->first_heartbeat)
		return guest_assign_queue(guest, message);
	if (q->first == NULL && !guest_is_behind(guest))
		return node_guest_send(guest, message);
	return repeated ? 0 : guest_assign_queue(guest, message); /* The first copy is still on its way. */
}

void node_guest_assigns_flush(struct dtss_guest *guest)
{
	while (guest->assigns.first != NULL && !guest->broken && !guest_is_behind(guest)) {
		guest->broken = link_stream_add(&guest->out, guest->assigns.first->frame, guest->assigns.first->len) !=
				0;
		guest_assign_pop(guest);
		node_guest_ready(guest);
	}
}

void node_guests_flush(struct dtss_node *n)
{
	struct dtss_guest *guest;

	for (guest = n->guests.ready; guest != NULL; guest = guest->next_ready)
		node_guest_assigns_flush(guest);
}

void node_guest_assigns_fini(struct dtss_guest *guest)
{
	while (guest->assigns.first != NULL)
		guest_assign_pop(guest);
}
