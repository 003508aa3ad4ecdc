/* SPDX-License-Identifier: MIT */
#include "node/ops/events/events.h"
#include "node/server/guest.h"

/*
 * Guests that want to hear what happens. Each asks for what came after an event, and is answered when there is something: so
 * nothing is missed when a connection breaks in between.
 *
 *      WATCH ──► watchers ── a batch is stored ──► its events, from memory; or older ones, from the store ──► answer
 */
int node_guest_watch(struct dtss_guest *guest, const uint8_t *frame, size_t len)
{
	struct dtss_node *n = guest->node;
	struct node_request *r;
	uint64_t token, after;
	int rc = link_watch_decode(frame, len, &token, &after);

	if (rc < 0)
		return rc;
	r = node_guest_request_new(guest, token, DTSS_REQUEST_EVENTS);
	if (r == NULL)
		return DTSS_E_NOMEM;
	r->principal = guest->principal;
	if (r->principal != NULL && n->ops->access->role(n, r))
		return 0;
	/* An earlier connection may have awaited tasks of other cells, which its event number does not cover. */
	if (n->cells != NULL && !guest->watches && after != LINK_WATCH_NOW)
		guest->news |= GUEST_NEWS_LOST;
	guest->watches = 1;
	if (after == LINK_WATCH_NOW) {
		r->answer.u.events.last = n->stored;
		node_answer(n, r, 0, 0);
		return 0;
	}
	r->watch_after = after;
	node_queue_push(&n->guests->watchers, r);
	return 0;
}

/* Those of this round, when nothing is missing between them and what it knows. */
static int guest_recent(struct dtss_node *n, struct node_request *r)
{
	size_t first = 0;

	if (n->event_count == 0 || n->events[0].seq > r->watch_after + 1)
		return 0;
	while (first < n->event_count && n->events[first].seq <= r->watch_after)
		first++;
	if (first == n->event_count || n->event_count - first > DTSS_EVENTS_MAX)
		return 0;
	r->answer.u.events.events = &n->events[first];
	r->answer.u.events.count = n->event_count - first;
	if (!access_reads_all(r->principal))
		r->answer.u.events.events =
			keep_bytes(&r->keep, &n->events[first], (n->event_count - first) * sizeof *n->events);
	r->answer.u.events.actors = keep_array(&r->keep, n->event_count - first, sizeof(const char *));
	r->answer.u.events.last = n->stored;
	return 1;
}

int node_guests_tell(struct dtss_node *n)
{
	const struct cell_hooks *cells = n->ops->cells;
	struct node_request *r, *next;
	int count = 0;

	for (r = n->guests->watchers.head; r != NULL; r = next) {
		next = r->next;
		if (cells != NULL && cells->waiters_tell(n, r)) {
			count++;
			continue;
		}
		if (n->stored <= r->watch_after && !r->guest->closed)
			continue;
		node_queue_remove(r);
		count++;
		if (r->guest->closed || guest_recent(n, r)) {
			node_events_answer(n, r);
			continue;
		}
		node_events_read(n, r, r->watch_after, 0);
	}
	return (cells != NULL && cells->await_round(n)) || count > 0;
}
