/* SPDX-License-Identifier: MIT */
#include "node/ops/flow/after_run.h"

#define PENDING_ROUND_MAX 256 /* tasks that one round looks at */

void node_pending_wake(struct dtss_node *n, uint64_t mono_ns)
{
	struct node_pending *p = &n->ops->pending;

	if (p->wake_ns == 0 || mono_ns < p->wake_ns)
		p->wake_ns = mono_ns;
}

static void pending_request_done(struct dtss_node *n, struct node_request *r)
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
	const int64_t wall_ns = (int64_t)(n->awake_ns + n->wall_offset);
	uint64_t next = p->wake_ns != 0 ? p->wake_ns : DTSS_NEVER;

	if (!pending_may_work(n))
		return DTSS_NEVER;
	if (p->is_in_pass || p->changes != pending_changes(n->sched))
		return 0;
	if (p->give_up_ns != 0)
		next = p->give_up_ns > wall_ns ? node_earlier(next, (uint64_t)p->give_up_ns - n->wall_offset) : 0;
	return next;
}

void node_pending_forget(struct dtss_node *n)
{
	struct node_pending *p = &n->ops->pending;

	after_run_sweep(n, 1);
	*p = (struct node_pending){ .worker = p->worker, .waits.reads = p->waits.reads };
}

static int pending_look(struct dtss_node *n, struct dtss_time now)
{
	struct node_pending *p = &n->ops->pending;
	struct dtss_task_view view = { 0 };
	struct record_links links;
	const int rc = dtss_sched_task_get(n->sched, p->task, &view);

	if (rc < 0)
		return rc;
	(void)retry_links(n->sched, p->task, &links);
	if (links.flow & FLOW_NEEDS_RUN && view.spec->after_run != NULL)
		return after_run_look(n, now, &view, links.pending_ns);
	if (spec_items_source(view.spec) == NULL)
		return 0;
	p->worker = node_request_new(n, 0, DTSS_REQUEST_LOG_READ);
	if (p->worker == NULL)
		return DTSS_E_NOMEM;
	p->worker->waited = NODE_GIVEN_UP;
	p->worker->cleanup = pending_request_done;
	node_items_read(n, p->worker, view.spec);
	return 0;
}

int node_pending_work(struct dtss_node *n, struct dtss_time now)
{
	struct node_pending *p = &n->ops->pending;

	if (now.mono_ns < node_pending_next_ns(n))
		return 0;
	if (!p->is_in_pass)
		*p = (struct node_pending){ .changes = pending_changes(n->sched), .is_in_pass = 1, .waits = p->waits };
	for (int i = 0; i < PENDING_ROUND_MAX && p->is_in_pass && pending_may_work(n); i++) {
		int rc = 0;

		p->task = pending_next(n->sched, 0, &p->at);
		p->is_in_pass = p->task.v != 0;
		if (p->is_in_pass)
			rc = pending_look(n, now);
		else
			after_run_sweep(n, 0);
		if (rc < 0)
			node_pending_wake(n, node_ns_after(now, PENDING_AGAIN_MS));
		if (rc == DTSS_E_NOMEM)
			node_starve(n, now);
	}
	return 1;
}
