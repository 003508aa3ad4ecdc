/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/durable.h>
#include "core/driver.h"
#include "node/kernel/cluster/gate.h"
#include "node/kernel/node.h"

#define NODE_EVENTS_MIN 64

int node_event_room(struct dtss_node *n)
{
	size_t cap = n->event_cap != 0 ? n->event_cap * 2 : NODE_EVENTS_MIN;
	struct dtss_event *events;

	if (n->event_count < n->event_cap)
		return 1;
	if (n->events == NULL)
		events = n->mem.alloc(n->mem.ctx, cap * sizeof *events);
	else
		events = n->mem.realloc(n->mem.ctx, n->events, n->event_cap * sizeof *events, cap * sizeof *events);
	if (events == NULL)
		return 0;
	n->events = events;
	n->event_cap = cap;
	return 1;
}

static void node_action_send(struct dtss_node *n, const struct dtss_action *action)
{
	const char *worker = action->u.send.worker;
	int local = n->agent != NULL && strcmp(worker, n->cfg.worker) == 0;
	struct dtss_message message = *action->u.send.message;
	char token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1];

	if (message.type == DTSS_MESSAGE_ASSIGN) {
		/* compat 0.9: a leader of that release, which could take over during the attempt, copies no steps. */
		if (DTSS_ASSIGN_HISTORY(&message.u.assign) >= DTSS_HISTORY_CONTINUED &&
		    dtss_node_cluster_release(n) == GATE_LAST_RELEASE)
			DTSS_ASSIGN_HISTORY(&message.u.assign) = DTSS_HISTORY_COPY;
		message.u.assign.token = n->hooks->token(n, &message.u.assign, token);
		if (n->hooks->assign(n, worker, local, &message))
			return;
	}
	node_send(n, worker, local, &message); /* what is lost a heartbeat repairs */
}

/* Without room for an event they stay in the engine, and come the next time. */
int node_actions(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_action action;
	uint32_t calls = 0;
	int count = 0;

	while (n->sched != NULL) {
		if (!node_event_room(n)) {
			node_starve(n, now);
			break;
		}
		if (snapshot_actions(n->sched) == 0)
			break;
		memset(&action, 0, sizeof action);
		action.size = sizeof action;
		calls++;
		if (node_engine_next_action(n, &action) != 1)
			break;
		if (action.type == DTSS_ACTION_SEND) {
			node_action_send(n, &action);
		} else {
			n->events[n->event_count++] = action.u.event;
			n->hooks->event(n, &action.u.event);
		}
		count++;
	}
	if (calls > 0)
		node_engine_actions_taken(n, calls);
	return count > 0;
}

/* Any call can read from a link, so a client keeps its unread completions. */
void node_events_drop(struct dtss_node *n)
{
	if (n->wants_events == NODE_WANTS_COMPLETIONS && n->event_at < n->event_count) {
		if (n->event_count <= DTSS_EVENTS_MAX)
			return;
		n->completions_lost = 1;
	}
	n->event_count = 0;
	n->event_at = 0;
}

static inline int node_event_next(struct dtss_node *node, int wants, struct dtss_event *ret_event)
{
	DTSS_ASSERT(node != NULL && ret_event != NULL);
	DTSS_ASSERT(node->event_at <= node->event_count);
	if (node->cfg.wire != NULL && !node->wants_events) {
		node->wants_events = wants;
		node->dirty = 1;
	}
	if (node->cfg.wire != NULL && node->wants_events != wants)
		return DTSS_E_STATE;
	if (node->event_at == node->event_count || !node_is_own(node))
		return 0;
	*ret_event = node->events[node->event_at++];
	return 1;
}

int dtss_node_event(struct dtss_node *node, struct dtss_event *ret_event)
{
	return node_event_next(node, NODE_WANTS_EVENTS, ret_event);
}

int dtss_node_completion(struct dtss_node *node, dtss_task_id *ret_task)
{
	struct dtss_event event;
	int rc;

	do
		rc = node_event_next(node, NODE_WANTS_COMPLETIONS, &event);
	while (rc == 1 && (event.type != DTSS_EVENT_TASK || !dtss_task_state_terminal(event.to)));
	ret_task->v = rc == 1 ? event.task : 0;
	if (rc != 0 || !node->completions_lost)
		return rc;
	node->completions_lost = 0;
	return 1;
}
