/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/server/guest.h"

/*
 * A worker rejects an assignment that a newer one has overtaken, so a link carries them by growing fence and loses none. They
 * wait in a sorted queue in two cases. After the link's first heartbeat the engine repeats, newest first, what the last link
 * has lost. And a slow reader is given little at a time, so that the answers which renew its leases do not wait behind them.
 *
 * A worker counts the fence of a stop as seen, too. So a stop waits behind older assignments, in the place of its own.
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

static void guest_assign_remove(struct dtss_guest *guest, struct guest_assign **at)
{
	struct guest_assign *a = *at;

	DTSS_ASSERT(a != NULL && guest->assigns.count > 0);
	*at = a->next;
	guest->assigns.count--;
	guest->node->mem.release(guest->node->mem.ctx, a, sizeof *a + a->len);
}

/* The queue keeps the newest message about each fence. */
static int guest_assign_queue(struct dtss_guest *guest, uint64_t fence, const struct dtss_message *message)
{
	struct guest_assigns *q = &guest->assigns;
	struct guest_assign **at = q->first != NULL && q->last->fence < fence ? &q->last->next : &q->first, *a;
	size_t len = dtss_message_encode(message, NULL, 0);

	if (q->count >= DTSS_WORKER_TASKS_MAX)
		return DTSS_E_FULL;
	a = guest->node->mem.alloc(guest->node->mem.ctx, sizeof *a + len);
	if (a == NULL)
		return DTSS_E_NOMEM;
	while (*at != NULL && (*at)->fence < fence)
		at = &(*at)->next;
	if (*at != NULL && (*at)->fence == fence)
		guest_assign_remove(guest, at);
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

int node_guest_assign(struct dtss_guest *guest, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	struct guest_assigns *q = &guest->assigns;
	int repeated = assign->fence <= q->highest_fence;

	if (!repeated)
		q->highest_fence = assign->fence;
	if (assign->heartbeat <= q->first_heartbeat)
		return guest_assign_queue(guest, assign->fence, message);
	if (q->first == NULL && !guest_is_behind(guest))
		return node_guest_send(guest, message);
	return repeated ? 0 :
			  guest_assign_queue(guest, assign->fence, message); /* The first copy is still on its way. */
}

int node_guest_stop(struct dtss_guest *guest, const struct dtss_message *message)
{
	const struct guest_assign *first = guest->assigns.first;
	uint64_t fence = message->u.stop.fence;

	if (first != NULL && first->fence <= fence && guest_assign_queue(guest, fence, message) == 0)
		return 0;
	return node_guest_send(guest,
			       message); /* Without room in the queue it overtakes, so that its task does not start. */
}

static void guest_hold_end(struct dtss_guest *guest)
{
	struct guest_assigns *q = &guest->assigns;

	if (q->held_seq == 0)
		return;
	q->held_seq = 0;
	*q->held_link = q->next_held;
	if (q->next_held != NULL)
		q->next_held->assigns.held_link = q->held_link;
}

/* The engine's repeats wait behind all its uncommitted actions, and those may include a newer assignment for this worker. */
void node_guest_assigns_hold(struct dtss_guest *guest)
{
	struct dtss_node *n = guest->node;
	struct node_guests *g = n->guests;
	struct guest_assigns *q = &guest->assigns;

	if (n->quiet || snapshot_seq(n->sched) <= n->stored)
		return;
	guest_hold_end(guest);
	q->held_seq = snapshot_seq(n->sched);
	q->held_link = &g->held;
	q->next_held = g->held;
	if (g->held != NULL)
		g->held->assigns.held_link = &q->next_held;
	g->held = guest;
	if (g->held_seq == 0)
		g->held_seq = q->held_seq;
}

void node_guest_assigns_release(struct dtss_node *n)
{
	struct node_guests *g = n->guests;
	uint64_t stored;

	if (g->held_seq == 0)
		return;
	/* After a failed commit, the engine is reloaded and may never reach the awaited event. */
	stored = n->sched != NULL && snapshot_seq(n->sched) > n->stored ? n->stored : UINT64_MAX;
	if (stored < g->held_seq)
		return;
	g->held_seq = 0;
	for (struct dtss_guest *guest = g->held, *next; guest != NULL; guest = next) {
		const uint64_t seq = guest->assigns.held_seq;

		next = guest->assigns.next_held;
		if (seq <= stored) {
			guest_hold_end(guest);
			node_guest_assigns_flush(guest);
		} else if (g->held_seq == 0 || seq < g->held_seq) {
			g->held_seq = seq;
		}
	}
}

void node_guest_assigns_flush(struct dtss_guest *guest)
{
	while (guest->assigns.first != NULL && guest->assigns.held_seq == 0 && !guest->broken &&
	       !guest_is_behind(guest)) {
		guest->broken = link_stream_add(&guest->out, guest->assigns.first->frame, guest->assigns.first->len) !=
				0;
		guest_assign_remove(guest, &guest->assigns.first);
		node_guest_ready(guest);
	}
}

void node_guest_assigns_fini(struct dtss_guest *guest)
{
	guest_hold_end(guest);
	while (guest->assigns.first != NULL)
		guest_assign_remove(guest, &guest->assigns.first);
}
