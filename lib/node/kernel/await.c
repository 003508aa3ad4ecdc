/* SPDX-License-Identifier: MIT */
#include "node/kernel/node.h"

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

	p.now = now;
	p.until_ns = node_ns_after(now, n->cfg.wire != NULL ? DTSS_LINK_PATIENCE_MS : DTSS_NODE_WAIT_MS);
	p.real_ns = 0;
	p.rounds = DTSS_NODE_PUMP_MAX;
	return p;
}

#ifdef DTSS_WITHOUT_OS
/* The C library alone cannot wait on a descriptor. */
int node_posix_wait(struct dtss_node *n, struct node_patience *p, uint64_t until_ns, int transport)
{
	(void)n;
	(void)p;
	(void)until_ns;
	(void)transport;
	return 0;
}
#endif

/* A store without a descriptor has its answers at the next poll, so rounds are counted in place of time. */
static int await_store(struct dtss_node *n, struct node_patience *p, uint64_t until_ns, int transport)
{
	if (p->now.mono_ns >= p->until_ns)
		return 0;
	if (node_posix_wait(n, p, until_ns < p->until_ns ? until_ns : p->until_ns, transport)) {
		p->rounds = DTSS_NODE_PUMP_MAX;
		return 1;
	}
	return p->rounds-- > 1;
}

int node_store_wait(struct dtss_node *n, struct node_patience *p)
{
	return await_store(n, p, p->until_ns, 0);
}

/* Waiting does not help a node that has failed or has been replaced, nor one whose disk is full. */
static int await_hopeless(const struct dtss_node *n)
{
	return n->state == DTSS_NODE_FAILED || n->state == DTSS_NODE_STANDBY || n->error == DTSS_E_NOSPC;
}

/* One round, and then a wait for the store or the link. Returns 0 when the caller should give up. */
int node_patient(struct dtss_node *n, struct node_patience *p)
{
	struct dtss_wire *wire = n->cfg.wire;
	uint64_t next;
	int more;

	n->will_wait = 1;
	more = node_round(n, p->now);
	n->will_wait = 0;
	if (wire == NULL && !await_hopeless(n))
		return await_store(n, p, more ? 0 : node_due_ns(n), 1);
	if (wire == NULL || wire->ops->wait == NULL)
		return p->rounds-- > 1;
	if (more)
		return 1;
	if (p->now.mono_ns >= p->until_ns || n->state == DTSS_NODE_FAILED)
		return 0;
	next = node_due_ns(n);
	n->client->wait(n, next < p->until_ns ? next : p->until_ns, &p->now);
	return 1;
}

struct dtss_time node_await_role(struct dtss_node *n, struct dtss_time now)
{
	struct node_patience p = node_patience(n, now);

	if (n->cfg.wire != NULL || (n->cluster == NULL && n->store->ops->fd(n->store) < 0))
		return now;
	while (n->sched == NULL && !n->leaving && !await_hopeless(n)) {
		if (n->cluster != NULL)
			n->cluster->shown = 1;
		if (!node_patient(n, &p))
			break;
	}
	return p.now;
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

int node_call(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request,
	      struct node_request **ret_request)
{
	struct node_request *r = node_await_new(n, request->type);
	int result;

	if (r == NULL)
		return DTSS_E_NOMEM;
	r->once = node_once_keep(&r->keep, request->once);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		node_request_begin(n, now, r, request);
	if (!node_await(n, now, r))
		return DTSS_E_UNKNOWN;
	result = r->answer.result;
	if (result == 0 && ret_request != NULL)
		*ret_request = r;
	else
		node_request_free(n, r);
	return result;
}
