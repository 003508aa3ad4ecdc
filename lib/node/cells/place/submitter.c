/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include "core/driver.h"
#include "node/ops/task/submitter.h"

/* The cell that creates a task checks its submitter, because only that cell recognizes a repeated request. */

struct dtss_submitter cell_submitter_for(const struct dtss_node *n, const struct node_request *r, uint32_t cell)
{
	const struct dtss_submitter *submitter = &OP_SUBMIT(r).submitter;

	/* An attempt that runs here would pass the check, so the other cell need not ask for it. */
	if (cell != cell_self(n) && attempt_is_wanted(n->sched, submitter->task, submitter->fence))
		return (struct dtss_submitter){ 0 };
	return *submitter;
}

int cell_submitter_forward(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_request *request)
{
	const uint32_t cell = (uint32_t)DTSS_TASK_CELL(request->submitter.task.v);
	struct dtss_request routed = *request;

	if (cell == cell_self(n) || !cell_set_has(&n->cells->members, cell))
		return 0;
	routed.once = r->once;
	cell_forward(n, now, r, cell, &routed, 0);
	return 1;
}

/* A cell that fails to respond gives no proof, and its outage must not stop the submissions to another cell. */
static void submitter_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_store_done *done)
{
	struct node_request *part = r->cell.call->parts;
	struct dtss_task_links links = { .size = sizeof links };
	const struct dtss_task_view *task = NULL;

	(void)done;
	if (part->answer.result == 0) {
		(void)node_answer_links(n, part, 0, &links);
		task = keep_task(&r->keep, part->answer.u.task);
	}
	cell_detour_end(n, r);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		submitter_found(n, now, r, task, &(struct record_links){ .successor = links.retried_by.v });
}

/* node_request_resume() records the request's actor on the tasks that it creates. */
static void submitter_answered(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       struct node_request *part)
{
	const int refusal = node_refusal(n, r->answer.type);

	(void)part;
	if (refusal != 0) {
		cell_detour_end(n, r);
		node_answer(n, r, refusal, 0);
		return;
	}
	r->resume = submitter_resume;
	node_request_resume(n, now, r, NULL);
}

int cell_submitter_look_up(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request get = { .type = DTSS_REQUEST_GET, .u.task = OP_SUBMIT(r).submitter.task };
	const uint32_t cell = (uint32_t)DTSS_TASK_CELL(get.u.task.v);

	if (cell == cell_self(n))
		return 0;
	if (cell_peer_problem(n, cell) != NULL) {
		submitter_found(n, now, r, NULL, NULL);
	} else if (cell_detour_begin(n, r) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else if (cell_ask(n, now, r, cell, &get, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, submitter_answered) == NULL) {
		cell_detour_end(n, r);
		node_answer(n, r, DTSS_E_NOMEM, 0);
	}
	return 1;
}
