/* SPDX-License-Identifier: MIT */
#include "node/ops/events/events.h"
#include "node/ops/log/log.h"
#include "node/ops/log/result.h"
#include "node/server/guest.h"

#define GUEST_AWAIT_MS 15 /* For a longer task, the cost of watching events does not matter. */

/* A worker's right to read a task can end before the task does, so each of its events needs an access check. */
static void guest_choose_filter(struct dtss_guest *guest, uint64_t after, int wants_filter)
{
	const int is_worker = guest->principal != NULL && guest->principal->role == DTSS_ROLE_WORKER;

	if (wants_filter && after == LINK_WATCH_NOW)
		node_guest_set_filter(guest, is_worker ? GUEST_FILTER_DECLINED : GUEST_FILTER_ON);
	else if (after != LINK_WATCH_NOW && (!wants_filter || guest->filter == GUEST_FILTER_OFF))
		node_guest_set_filter(guest, wants_filter ? GUEST_FILTER_LOST : GUEST_FILTER_OFF);
}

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
	uint32_t flags;
	int rc = link_watch_decode(frame, len, &token, &after, &flags);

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
	guest_choose_filter(guest, after, (flags & LINK_WATCH_OWN) != 0);
	if (after == LINK_WATCH_NOW) {
		r->answer.u.events.last = n->stored;
		node_answer(n, r, 0, 0);
		return 0;
	}
	OP_EVENTS(r).after = after;
	node_queue_push(&n->guests->watchers, r);
	return 0;
}

/* Those of this round, when nothing is missing between them and what it knows. */
static int guest_recent(struct dtss_node *n, struct node_request *r)
{
	size_t first = 0;

	if (n->event_count == 0 || n->events[0].seq > OP_EVENTS(r).after + 1)
		return 0;
	while (first < n->event_count && n->events[first].seq <= OP_EVENTS(r).after)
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

/* The request waits among the watchers. One that needs an access check is not held. */
int node_guest_await(struct dtss_guest *guest, struct dtss_time now, const struct dtss_request *request)
{
	const struct dtss_log_chunk *chunk = &request->u.log_read.chunk;
	struct dtss_node *n = guest->node;
	struct dtss_task_view view = { 0 };
	struct node_request *r;

	if (request->type != DTSS_REQUEST_LOG_READ || request->u.log_read.attempt != RESULT_OF_SUCCESS ||
	    chunk->stream != DTSS_LOG_RESULT || chunk->offset != 0 || request->cell_flags != 0 ||
	    guest->principal != NULL || n->sched == NULL || n->request_count >= DTSS_NODE_REQUESTS_MAX ||
	    dtss_sched_task_get(n->sched, request->u.log_read.task, &view) < 0 || view.attempt_count == 0 ||
	    (view.state != DTSS_TASK_LEASED && view.state != DTSS_TASK_RUNNING))
		return 0;
	r = node_guest_request_new(guest, request->token, request->type);
	if (r == NULL)
		return 0;
	r->task = view.id;
	OP_LOG(r).attempt = RESULT_OF_SUCCESS;
	OP_LOG(r).chunk = *chunk;
	OP_LOG(r).chunk.fence = view.attempts[view.attempt_count - 1].fence;
	r->answer.u.log.offset = (uint64_t)view.created_ns;
	OP_LOG(r).deadline_ns = node_ns_after(now, GUEST_AWAIT_MS);
	node_result_begin_read(r);
	node_queue_push(&n->guests->watchers, r);
	return 1;
}

/* Returns 1 if a task has finished with a warning since the last call. */
static int guests_note_warnings(struct dtss_node *n)
{
	struct dtss_attempt_stats stats = { .size = sizeof stats };
	const uint64_t before = n->guests->warnings;

	if (n->sched == NULL)
		return 0;
	dtss_sched_attempt_stats(n->sched, &stats);
	n->guests->warnings = 0;
	for (size_t i = 0; i < sizeof stats.warnings / sizeof stats.warnings[0]; i++)
		n->guests->warnings += stats.warnings[i];
	return n->guests->warnings != before;
}

/*
 * Returns 1 if the wait is over. An event is durable, and spares the store a lookup of the task. It does not show warnings, so
 * the client must read a task that may have one.
 */
static int guest_awaited(struct dtss_node *n, struct node_request *r, int may_have_warning)
{
	const int is_live = n->sched != NULL && dtss_sched_fence_live(n->sched, r->task, OP_LOG(r).chunk.fence);
	const struct dtss_event *end = NULL;

	for (size_t i = 0; !is_live && i < n->event_count; i++)
		if (n->events[i].type == DTSS_EVENT_TASK && n->events[i].task == r->task.v &&
		    dtss_task_state_terminal(n->events[i].to))
			end = &n->events[i];
	if (!may_have_warning && end == NULL && n->awake_ns < OP_LOG(r).deadline_ns)
		return 0;
	node_queue_remove(r);
	if (may_have_warning || end == NULL || end->to != DTSS_TASK_SUCCEEDED || end->fence != OP_LOG(r).chunk.fence) {
		node_answer(n, r, 0, 0);
		return 1;
	}
	r->answer.u.log.attempt = end->attempt;
	r->answer.u.log.ended = 1;
	node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, 0);
	return 1;
}

/* Returns 1 if it has responded to the watch. */
static int guest_tell_filtered(struct dtss_node *n, struct node_request *r)
{
	const int is_lost = r->sender.guest->filter == GUEST_FILTER_LOST,
		  has_news = is_lost || r->sender.guest->completions != NULL;

	node_queue_remove(r);
	if (is_lost)
		node_answer(n, r, DTSS_E_AGAIN, 0);
	else if (has_news)
		node_guest_complete(n, r);
	else
		node_queue_push(&r->sender.guest->idle_watches, r);
	return has_news;
}

int node_guests_tell(struct dtss_node *n)
{
	const struct cell_hooks *cells = n->ops->cells;
	const int has_new_warnings = n->guests->watchers.head != NULL && guests_note_warnings(n);
	struct node_request *r, *next;
	int count = 0;

	node_guests_match(n);
	for (r = n->guests->watchers.head; r != NULL; r = next) {
		next = r->next;
		if (r->answer.type == DTSS_REQUEST_LOG_READ) {
			count += guest_awaited(n, r, has_new_warnings);
			continue;
		}
		if (cells != NULL && cells->waiters_tell(n, r)) {
			count++;
			continue;
		}
		if (r->sender.guest->filter == GUEST_FILTER_ON || r->sender.guest->filter == GUEST_FILTER_LOST) {
			count += guest_tell_filtered(n, r);
			continue;
		}
		if (n->stored <= OP_EVENTS(r).after && !r->sender.guest->closed)
			continue;
		node_queue_remove(r);
		count++;
		if (r->sender.guest->closed || guest_recent(n, r)) {
			node_events_answer(n, r);
			continue;
		}
		node_events_read(n, r, OP_EVENTS(r).after, 0);
	}
	return (cells != NULL && cells->await_round(n)) || count > 0;
}
