/* SPDX-License-Identifier: MIT */
#include "codec/spec_flow.h"
#include "node/ops/ops.h"

#define PENDING_AGAIN_MS 1000 /* after an error */

void node_pending_wake(struct dtss_node *n, uint64_t mono_ns)
{
	struct node_pending *p = &n->ops->pending;

	if (p->wake_ns == 0 || mono_ns < p->wake_ns)
		p->wake_ns = mono_ns;
}

static void pending_answered(struct dtss_node *n, struct node_request *r)
{
	n->ops->pending.worker = NULL;
	n->dirty = 1;
	if (r->answer.result < 0)
		node_pending_wake(n, n->awake_ns + PENDING_AGAIN_MS * NS_PER_MS);
}

void node_pending_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, const uint8_t *data,
			 size_t len)
{
	const uint64_t task = n->ops->pending.task.v;
	char name[PENDING_NAME_MAX];

	/* Another engine may have given the ID to another task. */
	node_answer(n, r,
		    task == 0 || n->quiet ? DTSS_E_AGAIN : node_engine_put(n, now, pending_name(name, task), data, len),
		    0);
}

static int pending_may_work(const struct dtss_node *n)
{
	return n->ops->pending.worker == NULL && n->state == DTSS_NODE_LEADING && !n->quiet && !n->leaving &&
	       !n->starved;
}

uint64_t node_pending_next_ns(const struct dtss_node *n)
{
	const struct node_pending *p = &n->ops->pending;

	if (!pending_may_work(n))
		return DTSS_NEVER;
	if (p->is_in_pass || p->changes != pending_changes(n->sched))
		return 0;
	return p->wake_ns != 0 ? p->wake_ns : DTSS_NEVER;
}

void node_pending_forget(struct dtss_node *n)
{
	n->ops->pending = (struct node_pending){ .worker = n->ops->pending.worker };
}

static void pending_look(struct dtss_node *n, struct node_request *r)
{
	struct dtss_task_view view = { 0 };
	struct record_links links;
	const int rc = dtss_sched_task_get(n->sched, n->ops->pending.task, &view);

	(void)retry_links(n->sched, n->ops->pending.task, &links);
	if (rc < 0 || links.flow & FLOW_NEEDS_RUN || spec_items_source(view.spec) == NULL)
		node_answer(n, r, rc, 0);
	else
		node_items_read(n, r, spec_items_source(view.spec)->task);
}

int node_pending_work(struct dtss_node *n, struct dtss_time now)
{
	struct node_pending *p = &n->ops->pending;

	if (now.mono_ns < node_pending_next_ns(n))
		return 0;
	if (!p->is_in_pass)
		*p = (struct node_pending){ .changes = pending_changes(n->sched) };
	p->task = pending_next(n->sched, &p->at);
	p->is_in_pass = p->task.v != 0;
	if (!p->is_in_pass)
		return 1;
	p->worker = node_request_new(n, 0, DTSS_REQUEST_LOG_READ);
	if (p->worker == NULL) {
		node_pending_wake(n, node_ns_after(now, PENDING_AGAIN_MS));
		node_starve(n, now);
		return 0;
	}
	p->worker->waited = NODE_GIVEN_UP;
	p->worker->cleanup = pending_answered;
	pending_look(n, p->worker);
	return 1;
}
