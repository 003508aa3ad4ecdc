/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "link/legacy.h"
#include "node/client/linked.h"

/*
 * Detects a leader that is frozen or unreachable while its connection stays open. The probe is a watch frame that every
 * scheduler since 0.2 answers at once. Its token is 0, which no request has, so the response is dropped.
 */

/* A wire that was written for 0.2 has a shorter table. */
#define LINKED_HAS(ops, name)                                                                                          \
	((ops)->size >= offsetof(struct dtss_wire_ops, name) + sizeof(ops)->name && (ops)->name != NULL)

uint32_t node_linked_reason(const struct node_linked *l)
{
	if (l->wire == NULL || l->state == LINKED_HERE)
		return DTSS_REASON_NONE;
	return LINKED_HAS(l->wire->ops, reason) ? l->wire->ops->reason(l->wire) :
						  link_legacy_dial_reason(node_linked_why(l));
}

int node_linked_can_fail_over(const struct node_linked *l)
{
	const struct dtss_wire_ops *ops = l->wire->ops;

	return l->peer || (LINKED_HAS(ops, can_fail_over) && ops->can_fail_over(l->wire));
}

/* Running attempts go on while no member leads; see dtss_agent_member(3). */
void node_linked_members(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_wire *wire = n->linked->wire;
	uint64_t denied_ns[DTSS_MEMBERS_MAX];
	const char *urls[DTSS_MEMBERS_MAX];
	size_t count = 0, i;

	if (n->agent == NULL || !LINKED_HAS(wire->ops, members))
		return;
	while (count < DTSS_MEMBERS_MAX && (urls[count] = dtss_agent_member(n->agent, count)) != NULL)
		count++;
	if (count > 0)
		wire->ops->members(wire, urls, count, denied_ns);
	for (i = 0; i < count; i++)
		if (denied_ns[i] != 0)
			dtss_agent_not_leader(n->agent, now, urls[i], denied_ns[i]);
}

void node_linked_heard(struct node_linked *l, struct dtss_time now)
{
	l->heard_ns = now.mono_ns;
	if (l->state == LINKED_HERE)
		l->silent_ns = 0;
}

uint64_t node_linked_probe_ns(const struct node_linked *l)
{
	if (l->state == LINKED_AWAY || !node_linked_can_fail_over(l))
		return DTSS_NEVER;
	return l->silent_ns != 0 ? l->silent_ns : l->heard_ns + LINK_PROBE_MS * NS_PER_MS;
}

/* The limit counts from the probe, because the program may not have called the node for a long time. */
int node_linked_probe(struct node_linked *l, struct dtss_time now)
{
	uint8_t frame[WIRE_HEADER + 8 + 8 + 4];

	if (now.mono_ns < node_linked_probe_ns(l))
		return 0;
	if (l->silent_ns != 0)
		return DTSS_E_NOT_LEADER;
	l->silent_ns = node_ns_after(now, LINK_SILENCE_MS - LINK_PROBE_MS);
	return link_stream_add(&l->out, frame, link_watch_encode(0, LINK_WATCH_NOW, 0, frame, sizeof frame));
}
