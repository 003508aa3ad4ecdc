/* SPDX-License-Identifier: MIT */
#include "node/kernel/cluster/gate.h"
#include "node/ops/ops.h"

/* The operations on one task. */

void node_op_cancel(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	int stopping = 0, rc;

	r->task = request->u.task;
	rc = node_engine_cancel(n, now, r->task, &stopping);
	r->answer.u.cancel.stopping = stopping != 0;
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_hold(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	const int rc = node_engine_hold(n, now, request->u.task);

	r->task = request->u.task;
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_release(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	const int rc = node_engine_release(n, now, request->u.task);

	r->task = request->u.task;
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_priority(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	int rc;

	if (node_gate_refuse(n, r, 5, "priority"))
		return;
	r->task = request->u.priority.task;
	rc = node_engine_priority(n, now, r->task, request->u.priority.value);
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_remove(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	(void)now;
	r->task = request->u.task;
	node_lookup(n, r);
}
