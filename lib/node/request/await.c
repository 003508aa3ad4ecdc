/* SPDX-License-Identifier: MIT */
#include "node/node.h"

/* Requests of the node's own calls, whose answers are not handed out. */

struct node_request *node_await_new(struct dtss_node *n, uint32_t type)
{
	struct node_request *r = node_request_new(n, 0, type);

	if (r != NULL)
		r->waited = NODE_WAITED;
	return r;
}

struct node_patience node_patience(const struct dtss_node *n, struct dtss_time now)
{
	struct node_patience p;

	(void)n;
	p.now = now;
	p.until_ns = node_ns_after(now, DTSS_LINK_PATIENCE_MS);
	p.rounds = DTSS_NODE_PUMP_MAX;
	return p;
}

/* What leads a store by itself never waits. Over a link it takes as long as it takes. */
int node_patient(struct dtss_node *n, struct node_patience *p)
{
	struct dtss_wire *wire = n->linked.wire;
	uint64_t next;
	int more;

	n->linked.will_wait = 1;
	more = node_round(n, p->now);
	n->linked.will_wait = 0;
	if (wire == NULL || wire->ops->wait == NULL)
		return p->rounds-- > 1;
	if (more)
		return 1;
	if (p->now.mono_ns >= p->until_ns || n->linked.replaced)
		return 0;
	next = node_due_ns(n);
	node_linked_wait(n, next < p->until_ns ? next : p->until_ns, &p->now);
	return 1;
}

int node_await(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_patience p = node_patience(n, now);

	DTSS_ASSERT(r->waited == NODE_WAITED);
	while (r->queue != &n->waited && node_patient(n, &p))
		;
	n->dirty = 1;
	if (r->queue != &n->waited) {
		r->waited = NODE_GIVEN_UP;
		return 0;
	}
	node_queue_remove(r);
	return 1;
}
