/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/server/guest.h"

/*
 * An agent brings its own name and incarnation, so its link begins with a heartbeat instead of HELLO, and the engine decides
 * between two agents of one name. The node only has to know the way to each incarnation: the link or the transport that its
 * newest heartbeat came by. A link that has lost this role is closed, since its other end may be long gone.
 */

struct agent_key {
	const char *name;
	uint64_t incarnation;
};

static int guest_agent_is(const void *item, const void *key)
{
	const struct dtss_guest *guest = item;
	const struct agent_key *k = key;

	return guest->incarnation == k->incarnation && strcmp(guest->worker, k->name) == 0;
}

static struct dtss_guest *guest_agent_find(const struct dtss_node *n, const char *name, uint64_t incarnation)
{
	const struct agent_key key = { name, incarnation };

	if (n->guests->agents.count == 0)
		return NULL;
	return map_find(&n->guests->agents, node_guest_hash(n, name), guest_agent_is, &key);
}

void node_guest_agent_moved(struct dtss_node *n, const struct dtss_heartbeat *hb)
{
	struct dtss_guest *old = guest_agent_find(n, hb->name, hb->incarnation);

	if (old == NULL || old->heartbeat >= hb->number)
		return;
	node_guest_unname(old);
	old->broken = 1;
	node_guest_ready(old);
}

static int guest_agent_enter(struct dtss_guest *guest, const struct dtss_heartbeat *hb)
{
	struct dtss_node *n = guest->node;
	size_t len = strlen(hb->name);

	DTSS_ASSERT(guest->client[0] == '\0' && guest->worker[0] == '\0');
	if (len == 0 || len > DTSS_NAME_LEN_MAX || hb->kind != DTSS_WORKER_AGENT)
		return DTSS_E_CORRUPT;
	if (map_reserve(&n->guests->agents, &n->mem, 1) < 0)
		return DTSS_E_NOMEM;
	node_guest_agent_moved(n, hb);
	if (guest_agent_find(n, hb->name, hb->incarnation) != NULL)
		return DTSS_E_STALE; /* The agent gave this link up before its first heartbeat arrived. */
	if (n->guests->agents.count >= DTSS_GUESTS_MAX)
		return DTSS_E_FULL;
	memcpy(guest->worker, hb->name, len + 1);
	guest->incarnation = hb->incarnation;
	guest->agent = 1;
	map_insert(&n->guests->agents, node_guest_hash(n, guest->worker), guest);
	return 0;
}

int node_guest_agent_heard(struct dtss_guest *guest, const struct dtss_heartbeat *hb)
{
	const struct agent_key key = { hb->name, hb->incarnation };

	if (guest->broken)
		return DTSS_E_STALE;
	guest->heartbeat = hb->number;
	if (!guest->agent)
		return guest_agent_enter(guest, hb);
	return guest_agent_is(guest, &key) ? 0 : DTSS_E_CORRUPT;
}

struct dtss_guest *node_guest_route(struct dtss_node *n, const char *worker, const struct dtss_message *message)
{
	uint64_t incarnation = message->type == DTSS_MESSAGE_ANSWER ? message->u.answer.incarnation :
			       message->type == DTSS_MESSAGE_ASSIGN ? message->u.assign.incarnation :
								      message->u.stop.incarnation;
	const struct agent_key key = { worker, incarnation };
	struct dtss_guest *program = n->guests->routed;

	if (program != NULL && guest_agent_is(program, &key))
		return program;
	program = n->guests->routed = node_guest_find(n, worker);
	if (program != NULL && program->incarnation == incarnation)
		return program;
	return guest_agent_find(n, worker, incarnation);
}
