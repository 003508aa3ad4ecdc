/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "node/cells/relay.h"

/* Holds another cell's RELAY_AWAIT until one of its tasks finishes. */

static size_t await_count(const struct node_request *r)
{
	return OP_RELAY(r).body.len / 8;
}

static uint64_t await_id(const struct node_request *r, size_t i)
{
	return wire_load64((const uint8_t *)OP_RELAY(r).body.data + 8 * i);
}

static int await_has(const struct node_request *r, uint64_t task)
{
	size_t low = 0, high = await_count(r);

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (await_id(r, middle) < task)
			low = middle + 1;
		else
			high = middle;
	}
	return low < await_count(r) && await_id(r, low) == task;
}

/* Without memory, node_answer() fails the request, and the other cell repeats it. */
static void await_add(struct node_request *r, uint64_t task, uint32_t state)
{
	const size_t cap = await_count(r) * AWAIT_RECORD;

	if (r->answer.u.log.data == NULL)
		r->answer.u.log.data = keep_take(&r->keep, cap);
	if (r->answer.u.log.data == NULL || r->answer.u.log.len == cap)
		return;
	(void)wire_add8(wire_add64((uint8_t *)(uintptr_t)r->answer.u.log.data + r->answer.u.log.len, task), state);
	r->answer.u.log.len += AWAIT_RECORD;
}

static void await_release(struct dtss_node *n, const struct dtss_guest *guest)
{
	for (struct node_request *r = n->calls->awaits.head, *next; r != NULL; r = next) {
		next = r->next;
		if (r->sender.guest == guest) {
			node_queue_remove(r);
			node_answer(n, r, 0, 0);
		}
	}
}

void cell_await_begin(struct dtss_node *n, struct node_request *r, uint32_t kind)
{
	if (kind == RELAY_AWAIT_ANEW)
		await_release(n, r->sender.guest);
	for (size_t i = 0; i < await_count(r); i++) {
		struct dtss_task_view view = { 0 };

		if (dtss_sched_task_get(n->sched, (dtss_task_id){ await_id(r, i) }, &view) < 0)
			await_add(r, await_id(r, i), 0);
		else if (dtss_task_state_terminal(view.state))
			await_add(r, await_id(r, i), view.state);
	}
	OP_RELAY(r).examined = n->stored;
	if (r->answer.u.log.len > 0 || r->keep.failed)
		node_answer(n, r, 0, node_engine_seq(n));
	else
		node_queue_push(&n->calls->awaits, r);
}

static void await_examine(const struct dtss_node *n, struct node_request *r)
{
	size_t at = n->event_count;

	while (at > 0 && n->events[at - 1].seq > OP_RELAY(r).examined)
		at--;
	for (; at < n->event_count && n->events[at].seq == OP_RELAY(r).examined + 1; at++) {
		const struct dtss_event *event = &n->events[at];

		OP_RELAY(r).examined++;
		if (event->type == DTSS_EVENT_TASK && dtss_task_state_terminal(event->to) && await_has(r, event->task))
			await_add(r, event->task, event->to);
	}
}

/* A request that has missed an event returns empty. The other cell repeats it, and its tasks are then looked up again. */
int cell_await_round(struct dtss_node *n)
{
	int count = 0;

	for (struct node_request *r = n->calls->awaits.head, *next; r != NULL; r = next) {
		next = r->next;
		await_examine(n, r);
		if (r->answer.u.log.len == 0 && !r->keep.failed && OP_RELAY(r).examined == n->stored &&
		    n->sched != NULL && !r->sender.guest->closed)
			continue;
		node_queue_remove(r);
		node_answer(n, r, n->sched != NULL ? 0 : DTSS_E_NOT_LEADER, 0);
		count++;
	}
	return count > 0;
}
