/* SPDX-License-Identifier: MIT */
#include "agent/tune.h"
#include "codec/wire.h"
#include "link/tcp_state.h"
#include "node/client/linked.h"

/*
 * Detects a connection that stays open although it is useless: its leader is frozen or unreachable, or a NAT has forgotten it.
 * That matters if another scheduler can take over, or if the program has leases to lose. The probe is a watch frame that the
 * scheduler answers at once. Its token is 0, which no request has, so the response is dropped.
 */

#define LINKED_SILENCE_SHARE 4    /* A worker dials again after this part of a lease, and probes after half of that. */
#define LINKED_BYTES_PER_MS_MIN 1 /* The slowest line that counts as working; dtssd has the same limit for HTTP. */
#define LINKED_RECHECK_MS 100     /* between two checks of a connection that may still be sending */

/* The table of a program's own wire may end before the optional operations. */
#define LINKED_HAS(ops, name)                                                                                          \
	((ops)->size >= offsetof(struct dtss_wire_ops, name) + sizeof(ops)->name && (ops)->name != NULL)

uint32_t node_linked_reason(const struct node_linked *l)
{
	if (l->wire == NULL || l->state == LINKED_HERE)
		return DTSS_REASON_NONE;
	return LINKED_HAS(l->wire->ops, reason) ? l->wire->ops->reason(l->wire) : DTSS_REASON_NONE;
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

/*
 * Returns how long a worker bears silence for the sake of its leases, or 0 if that limit does not apply. A worker stops its
 * jobs after half a lease at the earliest, so a new connection has another quarter to renew them.
 */
static uint64_t linked_lease_silence_ms(const struct dtss_node *n)
{
	const struct node_linked *l = n->linked;
	uint64_t ms;

	if (n->agent == NULL || !l->is_tcp || l->state != LINKED_HERE)
		return 0;
	ms = agent_held_lease_ms(n->agent) / LINKED_SILENCE_SHARE;
	return ms >= LINK_SILENCE_MS && node_linked_can_fail_over(l) ? 0 : ms;
}

/*
 * Returns 1 if the probe may still be queued behind requests on a slow line, which a new connection would have to send again.
 * Socket buffers and proxies hide their progress, so they get the time of the slowest line, unless TCP itself has stalled.
 */
static int linked_may_be_sending(const struct dtss_node *n, struct dtss_time now, uint64_t response_ms)
{
	const struct node_linked *l = n->linked;
	uint64_t bytes = 0;

	for (const struct node_request *r = n->asked.head; r != l->unsent; r = r->next)
		bytes += r->link.frame_len;
	return now.mono_ns < l->probed_ns + (response_ms + bytes / LINKED_BYTES_PER_MS_MIN) * NS_PER_MS &&
	       !link_tcp_is_stalled(l->wire->ops->fd(l->wire));
}

uint64_t node_linked_probe_ns(const struct dtss_node *n)
{
	const struct node_linked *l = n->linked;
	const uint64_t lease_silence_ms = linked_lease_silence_ms(n);

	if (l->state == LINKED_AWAY || (lease_silence_ms == 0 && !node_linked_can_fail_over(l)))
		return DTSS_NEVER;
	if (l->silent_ns != 0)
		return l->silent_ns;
	return l->heard_ns + (lease_silence_ms != 0 ? lease_silence_ms / 2 : LINK_PROBE_MS) * NS_PER_MS;
}

/* The limit counts from the probe, because the program may not have called the node for a long time. */
int node_linked_probe(struct dtss_node *n, struct dtss_time now)
{
	struct node_linked *l = n->linked;
	const uint64_t lease_silence_ms = linked_lease_silence_ms(n);
	const uint64_t response_ms = lease_silence_ms != 0 ? lease_silence_ms / 2 : LINK_SILENCE_MS - LINK_PROBE_MS;
	uint8_t frame[WIRE_HEADER + 8 + 8 + 4];

	if (now.mono_ns < node_linked_probe_ns(n))
		return 0;
	if (l->silent_ns == 0) {
		l->probed_ns = now.mono_ns;
		l->silent_ns = node_ns_after(now, response_ms);
		return link_stream_add(&l->out, frame, link_watch_encode(0, LINK_WATCH_NOW, 0, frame, sizeof frame));
	}
	if (lease_silence_ms == 0 || !linked_may_be_sending(n, now, response_ms))
		return DTSS_E_NOT_LEADER;
	l->silent_ns = node_ns_after(now, LINKED_RECHECK_MS);
	return 0;
}
