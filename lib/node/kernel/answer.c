/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/answer.h"
#include "codec/cut.h"
#include "codec/progress.h"
#include "core/driver.h"
#include "node/access/access.h"
#include "node/cells/call.h"
#include "node/kernel/node.h"

/* Every request gets exactly one answer, and not before what it rests on is stored. */

static void node_answer_ready(struct dtss_node *n, struct node_request *r)
{
	if (r->whole != NULL)
		node_queue_push(&n->parts, r);
	else if (r->part != NULL)
		node_part_answered(r);
	else if (r->guest != NULL)
		node_guest_answer(n, r);
	else if (r->waited == NODE_WATCHED)
		node_linked_events(n, r);
	else if (r->waited == NODE_GIVEN_UP)
		node_request_free(n, r);
	else
		node_queue_push(r->waited ? &n->waited : &n->ready, r);
}

void node_answer(struct dtss_node *n, struct node_request *r, int result, uint64_t seq)
{
	DTSS_ASSERT(r->queue == NULL);
	if (r->call == NULL) /* The cells that execute its parts audit and filter them. */
		node_audit_end(n, r, result);
	r->stage = NODE_STAGE_ANSWER;
	r->seq = seq;
	if (r->keep.failed && result >= 0)
		result = DTSS_E_NOMEM; /* only queries make copies after the fact */
	r->answer.result = result < 0 ? result : 0;
	if (r->principal != NULL && result >= 0 && r->call == NULL)
		node_access_response(n, r);
	if (seq > n->stored)
		node_queue_push_by_seq(&n->held, r);
	else
		node_answer_ready(n, r);
}

/* The engine's words last only until its next call. */
void node_answer_words(struct node_request *r, const struct dtss_problem *problem)
{
	cut_text(r->field, sizeof r->field, problem->field != NULL ? problem->field : "");
	cut_text(r->expected, sizeof r->expected, problem->expected != NULL ? problem->expected : "");
	r->answer.problem.field = r->field;
	r->answer.problem.expected = r->expected;
	r->answer.problem.index = problem->index;
}

void node_answer_problem(struct dtss_node *n, struct node_request *r, int result, const struct dtss_problem *problem)
{
	DTSS_ASSERT(result < 0);
	node_answer_words(r, problem);
	node_answer(n, r, result, 0);
}

void node_answer_invalid(struct dtss_node *n, struct node_request *r, const char *field, const char *expected)
{
	struct dtss_problem problem;

	problem.field = field;
	problem.expected = expected;
	problem.index = 0;
	node_answer_problem(n, r, DTSS_E_INVALID, &problem);
}

/* A refusal rests on what was seen as much as a success does: the key that is taken may not be stored yet. */
void node_answer_engine(struct dtss_node *n, struct node_request *r, int result, uint64_t seq)
{
	struct dtss_problem problem;

	DTSS_ASSERT(n->sched != NULL);
	switch (result) {
	case DTSS_E_INVALID:
	case DTSS_E_TOO_BIG:
	case DTSS_E_FULL:
	case DTSS_E_CONFLICT:
	case DTSS_E_REUSED:
	case DTSS_E_NOT_FOUND:
	case DTSS_E_STATE:
		dtss_sched_problem(n->sched, &problem);
		node_answer_words(r, &problem);
		break;
	default:
		break;
	}
	if (result >= 0 && r->once != NULL && r->once->part == ONCE_RECEIPT) {
		node_receipt_end(n, r);
		seq = node_engine_seq(n); /* The receipt is new even when its tasks are known. */
	} else if (result >= 0 && r->once != NULL) {
		node_once_end(n, r);
	}
	node_answer(n, r, result, seq);
}

/* Everything that the engine has done so far is to be stored first; then it goes on at stage. */
void node_hold(struct dtss_node *n, struct node_request *r, uint32_t stage)
{
	DTSS_ASSERT(stage != NODE_STAGE_ANSWER);
	r->stage = stage;
	r->seq = node_engine_seq(n);
	DTSS_ASSERT(r->seq > n->stored);
	node_queue_push_by_seq(&n->held, r);
}

int node_answers_release(struct dtss_node *n, struct dtss_time now)
{
	int count = 0;

	while (n->held.head != NULL && n->held.head->seq <= n->stored) {
		struct node_request *r = n->held.head;

		node_queue_remove(r);
		count++;
		if (r->stage == NODE_STAGE_ANSWER)
			node_answer_ready(n, r);
		else
			node_request_resume(n, now, r, NULL);
	}
	return count > 0;
}

static void node_answer_fail(struct dtss_node *n, struct node_queue *queue, int error)
{
	struct node_request *r, *next;

	for (r = queue->head; r != NULL; r = next) {
		next = r->next;
		if (r->seq <= n->stored)
			continue;
		node_queue_remove(r);
		memset(&r->answer.problem, 0, sizeof r->answer.problem);
		node_answer(n, r, error, 0);
	}
}

void node_answers_fail(struct dtss_node *n, int error)
{
	DTSS_ASSERT(error < 0);
	node_answer_fail(n, &n->held, error);
	node_answer_fail(n, &n->asked, error);
	DTSS_ASSERT(n->held.head == NULL || n->held.head->seq <= n->stored);
}

int dtss_node_answer(struct dtss_node *node, struct dtss_answer *ret_answer)
{
	struct node_request *r;

	DTSS_ASSERT(ret_answer != NULL);
	if (!node_is_own(node))
		return 0;
	node_enter(node);
	r = node->ready.head;
	if (r == NULL)
		return 0;
	node_queue_remove(r);
	*ret_answer = r->answer;
	node->given = r;
	return 1;
}

/* The engine is ahead of the store while a batch is under way: then it may know what a crash would undo. */
const struct dtss_task_view *dtss_node_answer_task(struct dtss_node *node, size_t i)
{
	const struct dtss_answer *answer;

	if (!node_is_own(node) || node->given == NULL || node->sched == NULL)
		return NULL;
	answer = &node->given->answer;
	if (answer->type != DTSS_REQUEST_SUBMIT || answer->result != 0)
		return NULL;
	DTSS_ASSERT(i < answer->u.submit.count);
	if (dtss_sched_task_get(node->sched, answer->u.submit.ids[i], &node->view) != 0 ||
	    dtss_sched_seq(node->sched) > node->stored)
		return NULL;
	if (!dtss_principal_may_task(node->given->principal, DTSS_RIGHT_READ, &node->view))
		return NULL;
	return &node->view;
}

/* Of a SUBMIT the engine may still know; it is ahead of the store as above. */
static int answer_links(struct dtss_node *n, const struct node_request *r, size_t i, struct record_links *ret_links)
{
	const struct dtss_answer *a = &r->answer;

	if (a->result != 0)
		return DTSS_E_NOT_FOUND;
	if ((a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND) && i < a->u.list.count)
		*ret_links = *keep_links(a->u.list.tasks[i]);
	else if (a->type == DTSS_REQUEST_SUBMIT && i < a->u.submit.count && n->sched != NULL)
		(void)retry_links(n->sched, a->u.submit.ids[i], ret_links);
	else if (i == 0 && (a->type == DTSS_REQUEST_GET || a->type == DTSS_REQUEST_EXPLAIN))
		*ret_links = r->links;
	else if (i == 0 && a->type == DTSS_REQUEST_RETRY)
		memset(ret_links, 0, sizeof *ret_links); /* it is the newest */
	else
		return DTSS_E_NOT_FOUND;
	return 0;
}

size_t node_answer_tasks(const struct node_request *r)
{
	const struct dtss_answer *a = &r->answer;

	if (a->result != 0)
		return 0;
	switch (a->type) {
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_FIND:
		return a->u.list.count;
	case DTSS_REQUEST_SUBMIT:
		return a->u.submit.count;
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_RETRY:
		return 1;
	default:
		return 0;
	}
}

/* Progress is not durable, so it is looked up when the response is handed out. */
static void answer_progress(const struct dtss_node *n, const struct dtss_answer *a, size_t i, struct dtss_progress *ret)
{
	const int is_list = a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND;
	const struct dtss_task_view *task = is_list                     ? a->u.list.tasks[i] :
					    a->type == DTSS_REQUEST_GET ? a->u.task :
									  NULL;
	const struct progress *found = NULL;

	if (task != NULL && task->attempt_count > 0 && n->sched != NULL)
		found = progress_get(n->sched, task->id, task->attempts[task->attempt_count - 1].fence);
	if (found != NULL)
		*ret = (struct dtss_progress){ found->done, found->total, found->message };
}

int node_answer_links(struct dtss_node *n, const struct node_request *r, size_t i, struct dtss_task_links *ret_links)
{
	struct dtss_task_links links;
	struct record_links found;
	size_t size = ret_links->size;
	int rc;

	if (r->call != NULL && r->call->adopted != NULL)
		return node_answer_links(n, r->call->adopted, i, ret_links);
	if (r->call != NULL) {
		struct answer_held merged = { .answer = r->answer };

		merged.links = r->result != NULL ? r->result->links : NULL;
		merged.link_count = r->result != NULL ? r->result->link_count : 0;
		return answer_task_links(&merged, i, ret_links);
	}
	if (r->held != NULL)
		return answer_task_links(r->held, i, ret_links);
	rc = answer_links(n, r, i, &found);
	if (rc < 0)
		return rc;
	memset(&links, 0, sizeof links);
	links.retried_by.v = found.successor;
	links.culprit.v = found.culprit;
	links.known = r->known;
	links.size = size;
	links.indices.count = found.array.count;
	links.indices.begun = found.array.begun;
	links.indices.succeeded = found.array.succeeded;
	links.indices.failed = found.array.failed;
	links.indices.cancelled = found.array.cancelled;
	links.indices.skipped = found.array.skipped;
	links.snoozes = found.snoozes;
	answer_progress(n, &r->answer, i, &links.progress);
	memcpy(ret_links, &links, size < sizeof links ? size : sizeof links);
	return 0;
}

int dtss_node_answer_links(struct dtss_node *node, size_t i, struct dtss_task_links *ret_links)
{
	DTSS_ASSERT(ret_links->size >= sizeof ret_links->size);
	if (!node_is_own(node) || node->given == NULL)
		return DTSS_E_NOT_FOUND;
	return node_answer_links(node, node->given, i, ret_links);
}

struct dtss_answer_cells node_answer_cells(const struct node_request *r)
{
	if (r->result != NULL)
		return r->result->cells;
	if (r->call != NULL && r->call->adopted != NULL)
		return node_answer_cells(r->call->adopted);
	return r->held != NULL ? r->held->cells : (struct dtss_answer_cells){ 0 };
}

void dtss_node_answer_cells(struct dtss_node *node, struct dtss_answer_cells *ret_cells)
{
	struct dtss_answer_cells cells = { 0 };

	DTSS_ASSERT(ret_cells->size >= sizeof ret_cells->size);
	if (node_is_own(node) && node->given != NULL)
		cells = node_answer_cells(node->given);
	cells.size = ret_cells->size;
	memcpy(ret_cells, &cells, cells.size < sizeof cells ? cells.size : sizeof cells);
}
