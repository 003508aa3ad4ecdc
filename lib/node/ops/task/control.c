/* SPDX-License-Identifier: MIT */
#include "node/kernel/cluster/gate.h"
#include "node/kernel/recall.h"
#include "node/ops/ops.h"
#include "node/ops/task/admission.h"
#include "node/ops/task/cascade.h"

/* The operations on one task. */

/* A bulk request for waiting tasks must not stop one that has started since it was selected. */
static int control_is_spared(struct dtss_node *n, const struct node_request *r)
{
	struct dtss_task_view view = { 0 };

	return OP_CONTROL(r).spared_states != 0 && dtss_sched_task_get(n->sched, r->task, &view) == 0 &&
	       OP_CONTROL(r).spared_states >> view.state & 1;
}

/* A bulk request selects unfinished tasks, so it does not mean the descendants of one that has just finished. */
static int control_may_cancel_descendants(const struct dtss_node *n, const struct node_request *r, int rc)
{
	const int is_bulk = r->whole != NULL && r->whole->answer.type == DTSS_REQUEST_MANY;

	return r->answer.type == DTSS_REQUEST_CANCEL && !is_bulk && (rc == DTSS_E_STATE || rc == DTSS_E_NOT_FOUND) &&
	       sched_problem_reason(n->sched) == DTSS_REASON_TASK_FINISHED;
}

static void control_apply(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_store_done *done)
{
	int stopping = 0, rc;

	(void)done;
	if (control_is_spared(n, r))
		rc = DTSS_E_STATE;
	else if (r->answer.type == DTSS_REQUEST_CANCEL)
		rc = node_engine_cancel(n, now, r->task, &stopping);
	else if (r->answer.type == DTSS_REQUEST_HOLD)
		rc = node_engine_hold(n, now, r->task);
	else if (r->answer.type == DTSS_REQUEST_TIMEOUT)
		rc = node_engine_timeout(n, now, r->task, OP_CONTROL(r).timeout_ms);
	else
		rc = node_engine_priority(n, now, r->task, OP_CONTROL(r).priority);
	if (stopping)
		r->answer.u.cancel.stopping = 1;
	if (control_may_cancel_descendants(n, r, rc))
		node_cascade_finished(n, now, r);
	else
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_stop(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	r->task = request->u.task;
	if (!node_array_reach(n, now, r, r->task))
		node_recall_then(n, now, r, control_apply);
}

/* To make a task run sooner or longer, the caller needs the rights to submit it now. Returns 1 if it has answered the request. */
static int control_refuse(struct dtss_node *n, struct node_request *r)
{
	struct dtss_task_view view = { 0 };
	const int rc = r->principal != NULL ? dtss_sched_task_get(n->sched, r->task, &view) : DTSS_E_NOT_FOUND;

	if (rc == 0 || rc == DTSS_E_NOT_FOUND)
		return rc == 0 && node_admit_refuse(n, r, r->principal, view.spec, ADMISSION_RIGHTS_ONLY, 0);
	node_answer(n, r, rc, 0);
	return 1;
}

void node_op_expedite(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	int rc;

	r->task = request->u.task;
	if (control_refuse(n, r))
		return;
	rc = (request->type == DTSS_REQUEST_RELEASE ? node_engine_release : node_engine_promote)(n, now, r->task);
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_priority(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	r->task = request->u.priority.task;
	OP_CONTROL(r).priority = request->u.priority.value;
	if (!control_refuse(n, r))
		node_recall_then(n, now, r, control_apply);
}

/* A prefetched task is recalled, so that its next assignment has the new limit, whichever worker holds it. */
void node_op_timeout(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	r->task = request->u.timeout.task;
	OP_CONTROL(r).timeout_ms = request->u.timeout.ms;
	if (!control_refuse(n, r))
		node_recall_then(n, now, r, control_apply);
}

void node_op_remove(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	(void)now;
	r->task = request->u.task;
	node_lookup(n, r);
}
