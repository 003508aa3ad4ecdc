/* SPDX-License-Identifier: MIT */
#include <dtss/connection.h>
#include <string.h>
#include "codec/answer.h"
#include "codec/forward.h"
#include "codec/outcome.h"
#include "core/driver.h"
#include "node/kernel/warn.h"
#include "node/kernel/older.h"
#include "node/server/declared.h"

#define GUEST_ANSWER_MIN 512 /* most need no more room */

/* One that is linked to this node: its beginning and its end, and what waits for it. */

static char *guest_text(struct dtss_node *n, const char *text)
{
	char *copy = text != NULL ? n->mem.alloc(n->mem.ctx, strlen(text) + 1) : NULL;

	return copy != NULL ? memcpy(copy, text, strlen(text) + 1) : NULL;
}

int dtss_guest_open(struct dtss_guest **ret_guest, struct dtss_node *node, const struct dtss_guest_config *cfg)
{
	struct dtss_guest_config c;
	struct dtss_guest *guest;

	DTSS_ASSERT(ret_guest != NULL && node != NULL && cfg != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL || size_import(&c, sizeof c, cfg) != 0 ||
	    (c.actor != NULL && strlen(c.actor) > DTSS_ACTOR_LEN_MAX) ||
	    (c.principal != NULL && (c.peer != 0 || !access_is_valid(c.principal))))
		return DTSS_E_INVALID;
	if ((c.principal != NULL && node->ops->access == NULL) || (c.peer != 0 && node->ops->cells == NULL))
		return DTSS_E_UNSUPPORTED; /* That part is omitted. */
	if (node->guests->count - node->guests->agents.count >= DTSS_GUESTS_MAX)
		return DTSS_E_FULL;
	guest = node->mem.alloc(node->mem.ctx, sizeof *guest);
	if (guest == NULL)
		return DTSS_E_NOMEM;
	memset(guest, 0, sizeof *guest);
	keep_init(&guest->keep, &node->mem);
	guest->principal = access_keep(&guest->keep, c.principal);
	if (guest->keep.failed) {
		keep_fini(&guest->keep);
		node->mem.release(node->mem.ctx, guest, sizeof *guest);
		return DTSS_E_NOMEM;
	}
	node_server_attach(node);
	guest->node = node;
	guest->ctx = c.ctx;
	guest->peer = c.peer != 0;
	guest->actor = guest_text(node, c.actor);
	link_stream_init(&guest->in, &node->mem);
	link_stream_init(&guest->out, &node->mem);
	link_stream_init(&guest->declared, &node->mem);
	guest->next = node->guests->list;
	if (guest->next != NULL)
		guest->next->prev = guest;
	node->guests->list = guest;
	node->guests->count++;
	*ret_guest = guest;
	return 0;
}

/* Nobody points to it any more. */
static void guest_free(struct dtss_guest *guest)
{
	struct dtss_node *n = guest->node;

	DTSS_ASSERT(guest->closed && guest->asked == 0 && n->guests->count > 0);
	*(guest->prev != NULL ? &guest->prev->next : &n->guests->list) = guest->next;
	if (guest->next != NULL)
		guest->next->prev = guest->prev;
	n->guests->count--;
	if (guest->actor != NULL)
		n->mem.release(n->mem.ctx, guest->actor, strlen(guest->actor) + 1);
	node_guest_assigns_fini(guest);
	link_stream_fini(&guest->in);
	link_stream_fini(&guest->out);
	link_stream_fini(&guest->declared);
	keep_fini(&guest->keep);
	n->mem.release(n->mem.ctx, guest, sizeof *guest);
}

/* A program that said BYE has told of all that it began. The rest took no worker down, and must not count as lost. */
static void guest_release(struct dtss_node *n, struct dtss_time now, const struct dtss_guest *guest)
{
	struct dtss_report report = { .size = sizeof report, .kind = DTSS_REPORT_ENDED };
	struct dtss_held held;
	int rc = 0;

	report.outcome.cause = DTSS_CAUSE_RELEASED;
	report.outcome.err =
		outcome_pack_err(&(struct dtss_typed_outcome){ .circumstance = DTSS_CIRCUMSTANCE_PREFETCHED });
	report.outcome.detail = "the worker program disconnected before it started the task";
	while (rc == 0 && worker_unstarted(n->sched, guest->worker, guest->incarnation, &held)) {
		report.task = held.task;
		report.fence = held.fence;
		report.attempt = held.attempt;
		rc = node_engine_report(n, now, &report);
	}
}

/* Copies the tags that name a worker's queues, because a heartbeat frees the engine's own. */
static void guest_copy_queue_tags(struct dtss_node *n, const char *worker, struct dtss_queue_tags *ret_tags)
{
	struct dtss_worker_view view;

	ret_tags->count = 0;
	if (dtss_sched_worker_get(n->sched, worker, &view) != 0)
		return;
	for (size_t i = 0; i < view.tag_count && ret_tags->count < DTSS_QUEUE_TAGS_MAX; i++) {
		if (!dtss_tag_is_queue(view.tags[i]))
			continue;
		ret_tags->tags[ret_tags->count] =
			memcpy(ret_tags->text[ret_tags->count], view.tags[i], strlen(view.tags[i]) + 1);
		ret_tags->count++;
	}
}

/* Sends the heartbeat that replaces an exited worker. The description stays, so that an operator can see which process it was. */
static int guest_replace_worker(struct dtss_node *n, struct dtss_time now, const struct dtss_heartbeat *last)
{
	struct dtss_worker_description description = { sizeof description, last->name, last->incarnation,
						       description_get(n->sched, last->name) };
	char host[DTSS_NAME_LEN_MAX + 1];
	int rc;

	if (description.process.host != NULL) /* The heartbeat frees the original. */
		description.process.host = memcpy(host, description.process.host, strlen(description.process.host) + 1);
	rc = node_engine_heartbeat(n, now, last);
	if (rc == 0 && description.process.host != NULL)
		(void)description_set(n->sched, &description); /* It is only shown. */
	return rc;
}

/*
 * Its worker is followed by one of the same name that has nothing and takes nothing, so that what it had is lost at once, and
 * nothing new is given to it. The worker keeps its queues, because they decide which tokens may see it.
 */
static void guest_gone(struct dtss_node *n, struct dtss_time now, const struct dtss_guest *guest)
{
	struct dtss_heartbeat last = { .size = sizeof last };
	struct dtss_queue_tags queues;

	if (n->sched == NULL || guest->incarnation == 0)
		return;
	if (guest->left && !guest->agent)
		guest_release(n, now, guest);
	guest_copy_queue_tags(n, guest->worker, &queues);
	last.tags = queues.tags;
	last.tag_count = queues.count;
	last.name = guest->worker;
	last.incarnation = guest->incarnation + 1;
	last.kind = DTSS_WORKER_AGENT;
	last.flags = DTSS_HEARTBEAT_STOPPING;
	if (guest_replace_worker(n, now, &last) == DTSS_E_NOMEM)
		node_starve(n, now); /* its leases end by themselves */
	n->guests->may_have_departures = 1;
	n->dirty = 1;
}

/* It is not among those that have something to write. */
static void guest_unready(struct node_guests *g, struct dtss_guest *guest)
{
	struct dtss_guest *at = g->ready, *before = NULL;

	if (!guest->ready)
		return;
	while (at != guest) {
		before = at;
		at = at->next_ready;
	}
	*(before != NULL ? &before->next_ready : &g->ready) = guest->next_ready;
	if (g->ready_last == guest)
		g->ready_last = before;
	guest->ready = 0;
}

void dtss_guest_close(struct dtss_guest *guest, struct dtss_time now, uint32_t end)
{
	struct dtss_node *n;

	if (guest == NULL || !node_is_own(guest->node))
		return;
	n = guest->node;
	DTSS_ASSERT(!guest->closed);
	node_declared_store(guest, now);
	/* The processes that an agent started may outlive it. */
	if ((end == DTSS_GUEST_GONE && !guest->agent) || guest->left)
		guest_gone(n, now, guest);
	else if (guest->incarnation != 0)
		dtss_node_connection_closed(n, now, guest->worker, guest->incarnation,
					    guest->agent ? guest->heartbeat : UINT64_MAX);
	node_guest_unname(guest);
	guest_unready(n->guests, guest);
	if (guest->watches && n->ops->cells != NULL)
		n->ops->cells->waiters_forget(n, guest);
	node_guest_set_filter(guest, GUEST_FILTER_OFF);
	guest->closed = 1;
	if (guest->asked == 0)
		guest_free(guest);
	else
		node_values_abandon(n, guest);
}

void node_guests_close(struct dtss_node *n)
{
	struct dtss_guest *guest, *next;

	for (guest = n->guests->list; guest != NULL; guest = next) {
		next = guest->next;
		DTSS_ASSERT(guest->asked == 0);
		node_guest_set_filter(guest, GUEST_FILTER_OFF);
		guest->closed = 1;
		guest_free(guest);
	}
	map_fini(&n->guests->workers, &n->mem);
	map_fini(&n->guests->agents, &n->mem);
	map_fini(&n->guests->subscriptions, &n->mem);
	link_stream_fini(&n->guests->declarers);
}

/* ---- what waits for it ---- */

void node_guest_ready(struct dtss_guest *guest)
{
	struct node_guests *g = guest->node->guests;

	if (guest->ready || guest->closed)
		return;
	guest->ready = 1;
	guest->next_ready = NULL;
	if (g->ready != NULL)
		g->ready_last->next_ready = guest;
	else
		g->ready = guest;
	g->ready_last = guest;
}

void *dtss_guest_next(struct dtss_node *node)
{
	struct dtss_guest *guest = node->guests->ready;

	if (guest == NULL || !node_is_own(node))
		return NULL;
	guest_unready(node->guests, guest);
	return guest->ctx;
}

const void *dtss_guest_data(const struct dtss_guest *guest, size_t *ret_len)
{
	static const char nothing[1];

	*ret_len = guest->broken ? 0 : link_stream_len(&guest->out);
	if (guest->broken)
		return NULL;
	return *ret_len > 0 ? guest->out.bytes + guest->out.at : (const void *)nothing;
}

void dtss_guest_written(struct dtss_guest *guest, size_t len)
{
	link_stream_used(&guest->out, len);
	node_guest_assigns_flush(guest);
}

/* With the links of its tasks. */
static int guest_put(struct dtss_node *n, struct dtss_guest *guest, struct node_request *r)
{
	size_t count = answer_task_count(&r->answer), len = 0, cap, i;
	struct dtss_task_links *links = keep_array(&r->keep, count, sizeof *links);
	struct answer_held held = { .links = links };
	uint8_t *room;

	for (i = 0; i < count && links != NULL; i++) {
		links[i].size = sizeof links[i];
		if (node_answer_links(n, r, i, &links[i]) < 0)
			count = i;
	}
	held.answer = r->answer;
	held.reason = r->reason;
	held.link_count = count;
	held.cells = node_answer_cells(r);
	held.infos = node_answer_infos(r);
	held.has_zone = r->sender.origin != NULL && r->answer.type == DTSS_REQUEST_SCHEDULE && r->answer.result == 0 &&
			r->answer.u.schedules.views != NULL && r->answer.u.schedules.count > 0 &&
			r->answer.u.schedules.views->schedule->zone_len > 0;
	if ((links == NULL && count > 0) || node_warnings_for_link(r, &r->keep, &held) != 0)
		return DTSS_E_NOMEM;
	do { /* A page with a cursor cannot be cut, because the cursor is after its last task. */
		room = link_stream_room(&guest->out, len > 0 ? len : GUEST_ANSWER_MIN, &cap);
		if (room == NULL)
			return DTSS_E_NOMEM;
		len = answer_encode_held(&held, held.cells.cursor == NULL ? DTSS_LIST_BYTES_MAX : 0, room, cap);
	} while (len > cap);
	link_stream_added(&guest->out, len);
	return 0;
}

void node_guest_denied(const struct dtss_guest *guest, const struct dtss_problem *problem)
{
	if (guest->node->audit != NULL)
		guest->node->ops->access->denied(guest->node, guest->principal, guest->actor, problem);
}

static void guest_deliver(struct dtss_node *n, struct node_request *r)
{
	struct dtss_guest *guest = r->sender.guest;

	if (r->answer.result == DTSS_E_DENIED && !guest->peer) /* The entry cell reports a denial. */
		node_guest_denied(guest, &r->answer.problem);
	if (!guest->closed && !guest->broken) {
		if (n->cells != NULL && guest->watches && r->answer.type == DTSS_REQUEST_GET)
			n->ops->cells->waiters_note(n, r);
		if (guest->filter == GUEST_FILTER_ON && r->answer.type == DTSS_REQUEST_GET && r->answer.result == 0)
			node_guest_subscribe(n, r);
		if (r->answer.result == 0)
			node_older_response(r);
		guest->broken = guest_put(n, guest, r) != 0;
		node_guest_ready(guest);
	}
	node_request_free(n, r);
	if (guest->closed && guest->asked == 0)
		guest_free(guest);
}

struct node_sender node_guest_sender(struct dtss_guest *guest, const struct request_origin *origin)
{
	const uint32_t older_release = guest->release < DTSS_SPEC_RELEASE ? guest->release : 0;

	return (struct node_sender){ guest, &guest->asked, guest_deliver, origin, older_release };
}

struct node_request *node_guest_request_new(struct dtss_guest *guest, uint64_t token, uint32_t type)
{
	const struct node_sender sender = node_guest_sender(guest, NULL);
	struct node_request *r = node_request_new(guest->node, token, type);

	if (r != NULL)
		node_request_from(r, &sender);
	return r;
}

int node_guest_send(struct dtss_guest *guest, const struct dtss_message *message)
{
	size_t len = 0, cap;
	uint8_t *room;

	if (link_stream_len(&guest->out) > DTSS_LINK_UNREAD_MAX)
		return DTSS_E_FULL;
	do {
		room = link_stream_room(&guest->out, len > 0 ? len : GUEST_ANSWER_MIN, &cap);
		if (room == NULL)
			return DTSS_E_NOMEM;
		len = dtss_message_encode(message, room, cap);
	} while (len > cap);
	link_stream_added(&guest->out, len);
	node_guest_ready(guest);
	return 0;
}
