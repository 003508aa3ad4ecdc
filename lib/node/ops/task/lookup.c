/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "node/ops/ops.h"

static node_resume lookup_resume;

/* A task that the store has as finished can change only by a request that has not been acknowledged yet. */
static void lookup_early(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	if (done->result == 0 && done->u.rows.count > 0 && done->u.rows.records[0].flags & DTSS_RECORD_DONE)
		lookup_resume(n, now, r, done);
	else if (!node_hold_unless_stored(n, r, lookup_resume))
		node_lookup_ask(n, r);
}

/*
 * A task that the engine no longer holds is history, but its end may still be on the way to the store, which then knows
 * an older state of it. So the store is asked when it has everything that the engine has done so far.
 * On a remote store, that wait would cost each of many reads a commit, so a request that only reads first tries without it.
 */
void node_lookup(struct dtss_node *n, struct node_request *r)
{
	const int only_reads = r->answer.type == DTSS_REQUEST_GET || r->answer.type == DTSS_REQUEST_LOG_READ;

	DTSS_ASSERT(n->sched != NULL);
	if (only_reads && node_store_is_remote(n) && node_engine_seq(n) > n->stored)
		node_ask_task(n, r, r->task.v, lookup_early);
	else if (!node_hold_unless_stored(n, r, lookup_resume))
		node_lookup_ask(n, r);
}

void node_ask_task(struct dtss_node *n, struct node_request *r, uint64_t task, node_resume *resume)
{
	struct dtss_store_op op = { .type = DTSS_STORE_GET };

	op.u.get.id = task;
	r->seq = 0;
	node_store_ask(n, r, &op, resume);
}

void node_lookup_ask(struct dtss_node *n, struct node_request *r)
{
	r->retried = n->ops->retried_count;
	node_ask_task(n, r, r->task.v, lookup_resume);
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

int node_found_each(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *page, uint64_t after,
		    node_found_visit *visit)
{
	struct node_found found;
	size_t used = 0;
	int rc = page->result;

	for (size_t at = 0; rc == 0 && at < page->u.rows.count; at += used) {
		rc = node_found_read(n, &found, page->u.rows.records + at, page->u.rows.count - at, &used);
		if (rc < 0)
			return rc;
		rc = visit(n, r, &found);
		node_found_free(n, &found);
	}
	return rc == 0 && page->u.rows.next != 0 && page->u.rows.next <= after ? DTSS_E_CORRUPT : rc;
}

int node_found_task(struct dtss_node *n, uint64_t task, const struct dtss_store_done *done, struct node_found *ret)
{
	size_t used;
	int rc = done->result < 0 ? done->result :
				    node_found_read(n, ret, done->u.rows.records, done->u.rows.count, &used);

	if (rc < 0 || ret->view->id.v == task)
		return rc;
	node_found_free(n, ret);
	return DTSS_E_CORRUPT;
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
		node_explain_task(n, now, r, found->view);
		break;
	case DTSS_REQUEST_RETRY:
		node_retry_task(n, now, r, found);
		break;
	case DTSS_REQUEST_REMOVE:
		(void)node_remove_found(n, now, r, found);
		break;
	case DTSS_REQUEST_LOG_APPEND:
		node_steps_task(n, r, found->view, 0);
		break;
	default:
		DTSS_ASSERT(r->answer.type == DTSS_REQUEST_LOG_READ);
		node_log_task(n, r, found->view, 0);
	}
}

/* The task of the request exists, but r->task, which has replaced it, does not. */
static void lookup_refuse_removed_retry(struct dtss_node *n, struct node_request *r)
{
	char expected[sizeof r->expected];

	(void)snprintf(expected, sizeof expected,
		       "a retry that still exists, but task %llu has been removed; submit the task again",
		       (unsigned long long)r->task.v);
	node_answer_error(n, r, DTSS_E_NOT_FOUND, "retried_by", expected);
}

static void lookup_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_store_done *done)
{
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_lookup_ask(n, r);
		return;
	}
	if (node_once_begin(n, now, r, 1))
		return; /* the same came meanwhile, and was done */
	rc = node_found_task(n, r->task.v, done, &found);
	if (rc == 0) {
		node_lookup_found(n, now, r, &found);
		node_found_free(n, &found);
	} else if (done->result != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
	} else if (node_steps_is_searching(r)) {
		node_steps_none(n, r); /* The task whose place it took has been removed. */
	} else if (r->answer.type == DTSS_REQUEST_RETRY && OP_RETRY(r).known) {
		lookup_refuse_removed_retry(n, r);
	} else if (!node_remove_found(n, now, r, NULL)) {
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "id", "the ID of a task");
	}
}
