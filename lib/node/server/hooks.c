/* SPDX-License-Identifier: MIT */
#include "node/server/declared.h"

/* What the kernel asks of the links that the node serves. */

static int server_send(struct dtss_node *n, const char *worker, const struct dtss_message *message)
{
	struct dtss_guest *guest = node_guest_route(n, worker, message);

	if (guest == NULL)
		return 0;
	if (message->type == DTSS_MESSAGE_ASSIGN)
		(void)node_guest_assign(guest, message);
	else if (message->type == DTSS_MESSAGE_STOP)
		(void)node_guest_stop(guest, message);
	else
		(void)node_guest_send(guest, message);
	return 1;
}

/* Queued assignments are sorted by now, because the engine has no further action. */
static int server_round(struct dtss_node *n, int had_actions)
{
	node_guest_assigns_release(n);
	for (struct dtss_guest *guest = n->guests->ready; had_actions && guest != NULL; guest = guest->next_ready)
		node_guest_assigns_flush(guest);
	return node_guests_tell(n);
}

static void server_recall(struct dtss_node *n)
{
	struct dtss_message recall = { .size = sizeof recall, .type = DTSS_MESSAGE_ANSWER };
	struct dtss_guest *guest;

	recall.u.answer.result = DTSS_E_AGAIN;
	for (guest = n->guests->list; guest != NULL; guest = guest->next) {
		recall.u.answer.incarnation = guest->incarnation;
		if (guest->incarnation != 0 && !guest->broken)
			(void)node_guest_send(guest, &recall); /* Without it the worker has its lease. */
	}
}

static void server_disconnect(struct dtss_node *n)
{
	struct dtss_guest *guest;

	for (guest = n->guests->list; guest != NULL; guest = guest->next) {
		guest->broken = 1;
		node_guest_ready(guest);
	}
}

void node_server_attach(struct dtss_node *n)
{
	static const struct server_hooks hooks = { server_send,        node_guest_agent_moved, server_round,
						   server_recall,      server_disconnect,      node_guests_close,
						   node_declared_note, node_declared_settle };

	if (n->server == NULL)
		n->guests->matched_seq = n->stored;
	n->server = &hooks;
}
