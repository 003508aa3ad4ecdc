/* SPDX-License-Identifier: MIT */
#include "node/ops/events/events.h"

/* Events of the past, from the store: only what is durable is there, so the answer rests on nothing else. */

static node_resume events_resume;

void node_events_read(struct dtss_node *n, struct node_request *r, uint64_t after, uint32_t limit)
{
	struct dtss_store_op op = { .type = DTSS_STORE_EVENTS };

	op.u.follow.seq = OP_EVENTS(r).after = after;
	OP_EVENTS(r).limit = limit > 0 ? limit : DTSS_EVENTS_MAX;
	r->seq = 0;
	node_store_ask(n, r, &op, events_resume);
}

void node_op_events(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	(void)now;
	OP_EVENTS(r).describe = request->describe != 0;
	if (request->u.events.limit > DTSS_EVENTS_MAX)
		node_answer_invalid(n, r, "limit", "at most 10000 events at a time");
	else
		node_events_read(n, r, request->u.events.after, request->u.events.limit);
}

/* Those of the batch that are asked for; events NULL: only counts them. */
static size_t node_watch_take(struct node_request *r, const struct dtss_batch *batch, size_t count,
			      struct dtss_event *events, const char **actors)
{
	size_t i;

	for (i = 0; i < batch->event_count && count < OP_EVENTS(r).limit; i++) {
		const struct dtss_event *e = &batch->events[i];

		if (e->seq <= OP_EVENTS(r).after)
			continue;
		if (events != NULL) {
			events[count] = *e;
			events[count].reserved = 0; /* a number within its batch */
			if (e->reserved > 0 && e->reserved <= batch->actor_count)
				actors[count] = batch->actors[e->reserved - 1];
		}
		count++;
	}
	return count;
}

/* Batches follow each other, and a name stands in many events: it is copied when it is another than before. */
static void node_watch_keep(struct node_request *r, const char **actors, size_t count)
{
	const char *from = NULL, *copy = NULL;
	size_t i;

	for (i = 0; i < count; i++) {
		if (actors[i] != NULL && actors[i] != from) {
			from = actors[i];
			copy = keep_string(&r->keep, from);
		}
		actors[i] = actors[i] != NULL ? copy : NULL;
	}
}

static void events_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_store_done *done)
{
	struct dtss_event *events;
	const char **actors;
	size_t i, count = 0;

	(void)now;
	r->answer.u.events.last = n->stored;
	if (done->result < 0) {
		node_answer(n, r, done->result == DTSS_E_AGAIN ? 0 : done->result, 0);
		return;
	}
	for (i = 0; i < done->u.events.count; i++)
		count = node_watch_take(r, done->u.events.batches[i], count, NULL, NULL);
	events = keep_array(&r->keep, count, sizeof *events);
	actors = keep_array(&r->keep, count, sizeof *actors);
	if (events != NULL && actors != NULL) {
		for (count = 0, i = 0; i < done->u.events.count; i++)
			count = node_watch_take(r, done->u.events.batches[i], count, events, actors);
		node_watch_keep(r, actors, count);
	}
	r->answer.u.events.events = events;
	r->answer.u.events.actors = actors;
	r->answer.u.events.count = count;
	node_events_answer(n, r);
}
