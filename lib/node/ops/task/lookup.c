/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/ops/deps/array.h"
#include "node/kernel/node.h"

/*
 * A task that the engine no longer holds is history, but its end may still be on the way to the store, which then knows
 * an older state of it. So the store is asked when it has everything that the engine has done so far. A quiet node has
 * done nothing since it loaded.
 */
void node_lookup(struct dtss_node *n, struct node_request *r)
{
	DTSS_ASSERT(n->sched != NULL);
	if (!n->quiet && node_engine_seq(n) > n->stored)
		node_hold(n, r, NODE_STAGE_TASK_STORED);
	else
		node_lookup_ask(n, r);
}

void node_lookup_ask(struct dtss_node *n, struct node_request *r)
{
	struct dtss_store_op op;
	int rc;

	memset(&op, 0, sizeof op);
	op.type = DTSS_STORE_GET;
	op.u.get.id = r->task.v;
	rc = node_store_submit(n, &op, &r->serial);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	r->retried = n->retried_count;
	r->stage = NODE_STAGE_TASK;
	r->seq = 0;
	node_queue_push(&n->asked, r);
}

static void node_lookup_unknown(struct dtss_node *n, struct node_request *r)
{
	struct dtss_problem problem;

	if (r->steps != NULL) { /* of the task whose place it took */
		node_steps_none(n, r);
		return;
	}
	problem.field = "id";
	problem.expected = "the ID of a task";
	problem.index = 0;
	node_answer_problem(n, r, DTSS_E_NOT_FOUND, &problem);
}

int node_found_read(struct dtss_node *n, struct node_found *found, const struct dtss_record *records, size_t count,
		    size_t *ret_used)
{
	int rc = dtss_task_view_decode(records, count, &n->mem, &found->view, ret_used);

	if (rc < 0)
		return rc;
	found->record = &records[0];
	found->links = record_links(records[0].data, records[0].len);
	(void)node_array_successor(n, found->view, &found->links);
	return 0;
}

void node_found_free(struct dtss_node *n, struct node_found *found)
{
	dtss_task_view_free(found->view, &n->mem);
}

static void node_lookup_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct node_found *found)
{
	r->links = found->links;
	switch (r->answer.type) {
	case DTSS_REQUEST_GET:
		node_get_task(n, r, found->view);
		break;
	case DTSS_REQUEST_EXPLAIN:
		node_explain_task(n, r, found->view);
		break;
	case DTSS_REQUEST_RETRY:
		if (!node_reopen_found(n, now, r, found))
			node_retry_task(n, now, r, found);
		break;
	case DTSS_REQUEST_REMOVE:
		(void)node_remove_found(n, now, r, found);
		break;
	default:
		DTSS_ASSERT(r->answer.type == DTSS_REQUEST_LOG_READ);
		node_log_task(n, r, found->view, 0);
	}
}

void node_lookup_done(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_store_done *done)
{
	struct node_found found;
	size_t used;
	int rc = done->result;

	if (node_once_begin(n, now, r, 1))
		return; /* the same came meanwhile, and was done */
	if (rc == DTSS_E_NOT_FOUND) {
		if (!node_reopen_found(n, now, r, NULL) && !node_remove_found(n, now, r, NULL))
			node_lookup_unknown(n, r);
		return;
	}
	if (rc == 0)
		rc = node_found_read(n, &found, done->u.rows.records, done->u.rows.count, &used);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	if (found.view->id.v == r->task.v)
		node_lookup_found(n, now, r, &found);
	else
		node_answer(n, r, DTSS_E_CORRUPT, 0); /* whole, and of another */
	node_found_free(n, &found);
}
