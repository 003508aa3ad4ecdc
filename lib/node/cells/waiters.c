/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/wire.h"
#include "node/cells/call.h"
#include "node/cells/relay.h"

/*
 * The tasks of other cells that linked clients wait for; see relay.h. If this file loses track of a task, the client's WATCH
 * fails once with DTSS_E_AGAIN. The client then reads its tasks again.
 */
#define WAITERS_BATCH 1024  /* tasks in one request */
#define WAITERS_REQUESTS 32 /* to one cell; the next one replaces all of them */
#define WAITERS_UNTOLD 1024 /* finished tasks for one client, which may have stopped watching */
#define WAITERS_AGAIN_MS 250
#define WAITERS_POLL_MS 1000 /* for the clients that found no room */

struct waiter {
	uint64_t task;
	struct dtss_guest *guest;
	uint64_t token; /* of the request that asks about it; 0: none */
	uint32_t state; /* 0 until the task has finished */
};

struct node_waiters {
	struct waiter *all; /* by task, and so by cell */
	size_t count, cap;
	uint64_t ask_ns;                  /* when to ask about those that have no request */
	uint64_t poll_ns;                 /* when to wake the clients that found no room */
	uint8_t requests[DTSS_CELLS_MAX]; /* since the last RELAY_AWAIT_ANEW */
	struct cell_set failed;           /* These cells are not asked again before retry_ns. */
	uint64_t retry_ns;
};

/* Returns the index of the first waiter whose task is not below this one. */
static size_t waiters_from(const struct node_waiters *w, uint64_t task)
{
	size_t low = 0, high = w->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (w->all[middle].task < task)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Removes the waiters that have no guest. */
static void waiters_compact(struct node_waiters *w)
{
	size_t kept = 0;

	for (size_t i = 0; i < w->count; i++)
		if (w->all[i].guest != NULL)
			w->all[kept++] = w->all[i];
	w->count = kept;
}

static void waiters_report_loss(struct dtss_guest *guest)
{
	guest->news = GUEST_NEWS_LOST;
	node_guest_wake(guest);
}

static void waiter_lose(struct waiter *waiter)
{
	waiters_report_loss(waiter->guest);
	waiter->guest = NULL;
}

/* ---- the clients ---- */

static int waiters_room(struct dtss_node *n, struct node_waiters *w)
{
	const size_t cap = w->cap > 0 ? 2 * w->cap : 16;
	struct waiter *all;

	if (w->count < w->cap)
		return 1;
	all = cap <= DTSS_CELL_WAITS_MAX ? n->mem.alloc(n->mem.ctx, cap * sizeof *all) : NULL;
	if (all == NULL)
		return 0;
	if (w->cap > 0) {
		memcpy(all, w->all, w->count * sizeof *all);
		n->mem.release(n->mem.ctx, w->all, w->cap * sizeof *all);
	}
	w->all = all;
	w->cap = cap;
	return 1;
}

int cell_waiters_has(const struct dtss_node *n, const struct dtss_guest *guest, dtss_task_id task)
{
	const struct node_waiters *w = n->calls->waiters;

	if (w == NULL)
		return 0;
	for (size_t at = waiters_from(w, task.v); at < w->count && w->all[at].task == task.v; at++)
		if (w->all[at].guest == guest)
			return 1;
	return 0;
}

static void waiters_add(struct dtss_node *n, struct node_waiters *w, struct dtss_guest *guest, uint64_t task)
{
	const size_t at = waiters_from(w, task);

	if (!waiters_room(n, w)) {
		guest->news |= GUEST_NEWS_NO_ROOM;
		if (w->poll_ns == DTSS_NEVER)
			w->poll_ns = n->awake_ns + WAITERS_POLL_MS * NS_PER_MS;
		return;
	}
	memmove(&w->all[at + 1], &w->all[at], (w->count++ - at) * sizeof *w->all);
	w->all[at] = (struct waiter){ .task = task, .guest = guest };
	w->ask_ns = 0;
}

void cell_waiters_note(struct dtss_node *n, const struct node_request *r)
{
	const struct dtss_task_view *task = r->answer.u.task;

	if (r->answer.result != 0 || DTSS_TASK_CELL(task->id.v) == cell_self(n) ||
	    dtss_task_state_terminal(task->state) || cell_waiters_has(n, r->sender.guest, task->id))
		return;
	if (n->calls->waiters == NULL) {
		n->calls->waiters = n->mem.alloc(n->mem.ctx, sizeof *n->calls->waiters);
		if (n->calls->waiters != NULL)
			*n->calls->waiters = (struct node_waiters){ .poll_ns = DTSS_NEVER, .retry_ns = DTSS_NEVER };
	}
	if (n->calls->waiters != NULL)
		waiters_add(n, n->calls->waiters, r->sender.guest, task->id.v);
	else
		waiters_report_loss(r->sender.guest);
	n->dirty = 1;
}

/* The events repeat the number that the client has, so that its position in this cell's log stays. */
static void waiters_respond(struct dtss_node *n, struct node_waiters *w, struct node_request *r)
{
	struct dtss_guest *guest = r->sender.guest;
	struct dtss_event *events = keep_array(&r->keep, guest->finished, sizeof *events);
	size_t count = 0;

	r->answer.u.events.actors = keep_array(&r->keep, guest->finished, sizeof(const char *));
	for (struct waiter *at = w->all; at < w->all + w->count && !r->keep.failed; at++) {
		if (at->guest != guest || at->state == 0)
			continue;
		events[count++] = (struct dtss_event){ .seq = OP_EVENTS(r).after,
						       .task = at->task,
						       .wall_ns = (int64_t)(n->awake_ns + n->wall_offset),
						       .type = DTSS_EVENT_TASK,
						       .to = (uint8_t)at->state };
		at->guest = NULL;
	}
	waiters_compact(w);
	guest->finished -= count;
	r->answer.u.events.events = events;
	r->answer.u.events.count = count;
	r->answer.u.events.last = n->stored;
	node_answer(n, r, 0, 0);
}

int cell_waiters_tell(struct dtss_node *n, struct node_request *r)
{
	if (r->sender.guest->finished == 0 && !(r->sender.guest->news & GUEST_NEWS_LOST))
		return 0;
	node_queue_remove(r);
	if (r->sender.guest->finished > 0) {
		waiters_respond(n, n->calls->waiters, r);
	} else {
		r->sender.guest->news &= (uint8_t)~GUEST_NEWS_LOST;
		node_answer(n, r, DTSS_E_AGAIN, 0);
	}
	return 1;
}

void cell_waiters_forget(struct dtss_node *n, struct dtss_guest *guest)
{
	struct node_waiters *w = n->calls->waiters;

	if (w == NULL)
		return;
	for (size_t i = 0; i < w->count; i++)
		if (w->all[i].guest == guest)
			w->all[i].guest = NULL;
	waiters_compact(w);
	guest->finished = 0;
}

/* ---- the other cells ---- */

/* state 0: the task is gone. The caller compacts. */
static void waiters_finish(struct node_waiters *w, uint64_t task, uint32_t state)
{
	for (size_t i = waiters_from(w, task); i < w->count && w->all[i].task == task; i++) {
		struct waiter *waiter = &w->all[i];

		if (waiter->guest == NULL || waiter->state != 0)
			continue;
		if (state == 0 || waiter->guest->finished == WAITERS_UNTOLD) {
			waiter_lose(waiter);
		} else {
			waiter->state = state;
			waiter->guest->finished++;
			node_guest_wake(waiter->guest);
		}
	}
}

/* The tasks that the request has left open are asked about again. DTSS_E_NOT_FOUND: the task or its cell was removed. */
static void waiters_request_ended(struct node_waiters *w, struct dtss_time now, const struct node_request *part,
				  int failed)
{
	for (struct waiter *at = w->all; at < w->all + w->count; at++) {
		if (at->token != part->answer.token)
			continue;
		at->token = 0;
		if (part->answer.result == DTSS_E_NOT_FOUND && at->guest != NULL && at->state == 0)
			waiter_lose(at);
	}
	waiters_compact(w);
	w->ask_ns = 0;
	if (failed)
		cell_set_add(&w->failed, part->cell.part->cell);
	if (failed && w->retry_ns == DTSS_NEVER)
		w->retry_ns = node_ns_after(now, WAITERS_AGAIN_MS);
}

static void waiters_looked(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
			   struct node_request *part)
{
	const struct dtss_task_view *task = part->answer.u.task;
	const int ended = part->answer.result == 0 && dtss_task_state_terminal(task->state);

	(void)whole;
	if (n->calls->waiters == NULL)
		return;
	if (ended)
		waiters_finish(n->calls->waiters, task->id.v, task->state);
	waiters_request_ended(n->calls->waiters, now, part, !ended && part->answer.result != DTSS_E_NOT_FOUND);
}

/* Only the store of the task's cell still has its state. */
static void waiters_look(struct dtss_node *n, struct dtss_time now, struct node_waiters *w, uint64_t task)
{
	const struct dtss_request get = { .token = ++n->serial, .type = DTSS_REQUEST_GET, .u.task = { task } };
	const size_t first = waiters_from(w, task);

	if (first == w->count || w->all[first].task != task)
		return;
	for (size_t i = first; i < w->count && w->all[i].task == task; i++)
		w->all[i].token = get.token;
	if (cell_ask(n, now, NULL, DTSS_TASK_CELL(task), &get, CELL_ASK_LOCAL, waiters_looked) == NULL)
		waiters_finish(w, task, 0);
}

static void waiters_awaited(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
			    struct node_request *part)
{
	const size_t count = part->answer.result == 0 ? part->answer.u.log.len / AWAIT_RECORD : 0;
	struct node_waiters *w = n->calls->waiters;

	(void)whole;
	if (w == NULL)
		return;
	for (size_t i = 0; i < count; i++) {
		const uint8_t *record = (const uint8_t *)part->answer.u.log.data + i * AWAIT_RECORD;

		if (dtss_task_state_terminal(record[8]))
			waiters_finish(w, wire_load64(record), record[8]);
		else
			waiters_look(n, now, w, wire_load64(record));
	}
	waiters_request_ended(w, now, part, part->answer.result != 0);
}

static int waiter_is_unasked(const struct node_waiters *w, const struct waiter *waiter)
{
	return waiter->token == 0 && waiter->state == 0 && !cell_set_has(&w->failed, DTSS_TASK_CELL(waiter->task));
}

/* Asks the cell of this waiter about a batch of its tasks. Returns the index at which the next batch may begin. */
static size_t waiters_ask(struct dtss_node *n, struct dtss_time now, struct node_waiters *w, size_t at)
{
	const uint32_t cell = DTSS_TASK_CELL(w->all[at].task);
	const size_t end = waiters_from(w, DTSS_CELL_LAST_ID(cell) + 1);
	struct dtss_request request = { .token = ++n->serial, .type = DTSS_REQUEST_RELAY };
	uint8_t ids[8 * WAITERS_BATCH], *p = ids;
	size_t first;

	request.u.relay.kind = RELAY_AWAIT;
	if (++w->requests[cell] > WAITERS_REQUESTS) {
		request.u.relay.kind = RELAY_AWAIT_ANEW;
		w->requests[cell] = 1;
		at = waiters_from(w, DTSS_CELL_FIRST_ID(cell));
		for (size_t i = at; i < end; i++)
			w->all[i].token = 0;
	}
	for (first = at; at < end && p < ids + sizeof ids; at++) {
		if (waiter_is_unasked(w, &w->all[at])) {
			w->all[at].token = request.token;
			p = wire_add64(p, w->all[at].task);
		}
	}
	request.u.relay.data = ids;
	request.u.relay.len = (size_t)(p - ids);
	if (cell_ask(n, now, NULL, cell, &request, CELL_ASK_LOCAL | CELL_ASK_WAIT, waiters_awaited) != NULL)
		return at;
	for (; first < at; first++)
		if (w->all[first].token == request.token)
			w->all[first].token = 0;
	cell_set_add(&w->failed, cell);
	w->retry_ns = node_ns_after(now, WAITERS_AGAIN_MS);
	return end;
}

void cell_waiters_round(struct dtss_node *n, struct dtss_time now)
{
	struct node_waiters *w = n->calls->waiters;

	if (now.mono_ns >= w->poll_ns) {
		w->poll_ns = DTSS_NEVER;
		for (struct dtss_guest *guest = n->guests->list; guest != NULL; guest = guest->next)
			if (guest->news & GUEST_NEWS_NO_ROOM)
				waiters_report_loss(guest);
	}
	if (now.mono_ns >= w->retry_ns) {
		memset(&w->failed, 0, sizeof w->failed);
		w->retry_ns = DTSS_NEVER;
		w->ask_ns = 0;
	}
	if (w->ask_ns != 0)
		return;
	w->ask_ns = DTSS_NEVER;
	for (size_t at = 0; at < w->count;)
		at = waiter_is_unasked(w, &w->all[at]) ? waiters_ask(n, now, w, at) : at + 1;
}

uint64_t cell_waiters_next_ns(const struct dtss_node *n)
{
	const struct node_waiters *w = n->calls->waiters;
	const uint64_t next = w->poll_ns < w->retry_ns ? w->poll_ns : w->retry_ns;

	return w->ask_ns < next ? w->ask_ns : next;
}

void cell_waiters_close(struct dtss_node *n)
{
	struct node_waiters *w = n->calls->waiters;

	if (w == NULL)
		return;
	for (struct dtss_guest *guest = n->guests->list; guest != NULL; guest = guest->next) {
		if (guest->watches)
			waiters_report_loss(guest);
		guest->finished = 0;
	}
	if (w->cap > 0)
		n->mem.release(n->mem.ctx, w->all, w->cap * sizeof *w->all);
	n->mem.release(n->mem.ctx, w, sizeof *w);
	n->calls->waiters = NULL;
}
