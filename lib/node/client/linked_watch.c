/* SPDX-License-Identifier: MIT */
#include "node/client/linked.h"

/* What happens at the other end, for dtss_node_event() or dtss_node_completion(): asked for from the first call on. */

static void watch_frame(struct dtss_node *n, struct node_request *r)
{
	const uint32_t flags = n->wants_events == NODE_WANTS_COMPLETIONS ? LINK_WATCH_OWN : 0;

	r->link.token = ++n->serial;
	r->link.frame_len = link_watch_encode(r->link.token, n->linked->watch_after, flags, NULL, 0);
	r->link.frame = keep_take(&r->keep, r->link.frame_len);
	if (r->link.frame != NULL)
		(void)link_watch_encode(r->link.token, n->linked->watch_after, flags, r->link.frame, r->link.frame_len);
}

/* Without room they are asked for again. What is not kept there any more is not told. */
static void node_linked_events(struct dtss_node *n, struct node_request *r)
{
	const struct dtss_answer *a = &r->answer;
	struct node_linked *l = n->linked;
	size_t i;

	l->watching = 0;
	if (a->result == DTSS_E_COMPACTED)
		l->watch_after = LINK_WATCH_NOW;
	if (a->result == 0 && l->watch_after == LINK_WATCH_NOW)
		l->watch_after = a->u.events.last;
	for (i = 0; a->result == 0 && i < a->u.events.count && node_event_room(n); i++) {
		n->events[n->event_count++] = a->u.events.events[i];
		l->watch_after = a->u.events.events[i].seq;
	}
	/* A read that was queued ahead of the new watch has not subscribed, so the loss is reported again once that is in place. */
	n->completions_lost |= l->watch_failed;
	l->watch_failed = n->wants_events == NODE_WANTS_COMPLETIONS && (a->result != 0 || i < a->u.events.count);
	if (l->watch_failed) {
		n->completions_lost = 1;
		l->watch_after = LINK_WATCH_NOW;
	}
	if (!n->wants_events)
		l->watch_after = LINK_WATCH_NOW;
	node_request_free(n, r);
}

void node_linked_watch(struct dtss_node *n, struct dtss_time now)
{
	struct node_linked *l = n->linked;
	struct node_request *r;

	if (!n->wants_events || l->replaced || l->watching || l->client[0] == '\0')
		return;
	r = node_request_new(n, 0, DTSS_REQUEST_EVENTS);
	if (r == NULL) {
		node_starve(n, now);
		return;
	}
	r->waited = NODE_WATCHED;
	r->sender.deliver = node_linked_events;
	r->link.queued_ns = now.mono_ns;
	watch_frame(n, r);
	if (r->link.frame == NULL) {
		node_request_free(n, r);
		node_starve(n, now);
		return;
	}
	l->watching = 1;
	node_linked_push(n, r);
}
