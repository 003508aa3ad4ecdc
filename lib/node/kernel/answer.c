/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/cut.h"
#include "codec/request_types.h"
#include "core/driver.h"
#include "node/kernel/node.h"
#include "node/kernel/recall.h"

/* Every request gets exactly one answer, and not before what it rests on is stored. */

void node_answer_ready(struct dtss_node *n, struct node_request *r)
{
	if (node_recall_delays(n, r))
		return;
	if (r->whole != NULL)
		node_queue_push(&n->parts, r);
	else if (r->sender.deliver != NULL)
		r->sender.deliver(n, r);
	else if (r->waited == NODE_GIVEN_UP)
		node_request_free(n, r);
	else
		node_queue_push(r->waited ? &n->waited : &n->ready, r);
}

void node_answer(struct dtss_node *n, struct node_request *r, int result, uint64_t seq)
{
	DTSS_ASSERT(r->queue == NULL);
	if (result < 0 && r->once != NULL)
		node_once_refused(n, r, result);
	r->resume = NULL;
	r->seq = seq;
	r->answer.result = result < 0     ? result :
			   r->keep.failed ? DTSS_E_NOMEM :
					    0; /* Only queries copy after the fact. */
	n->hooks->respond(n, r, result);
	if (r->seq > n->stored)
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
	r->reason = DTSS_REASON_NONE;
}

void node_answer_problem(struct dtss_node *n, struct node_request *r, int result, const struct dtss_problem *problem)
{
	DTSS_ASSERT(result < 0);
	node_answer_words(r, problem);
	node_answer(n, r, result, 0);
}

void node_answer_error(struct dtss_node *n, struct node_request *r, int result, const char *field, const char *expected)
{
	node_answer_because(n, r, result, DTSS_REASON_NONE, field, expected);
}

void node_answer_because(struct dtss_node *n, struct node_request *r, int result, uint32_t reason, const char *field,
			 const char *expected)
{
	DTSS_ASSERT(result < 0);
	node_answer_words(r, &(struct dtss_problem){ field, expected, 0 });
	r->reason = reason;
	node_answer(n, r, result, 0);
}

void node_answer_like(struct dtss_node *n, struct node_request *r, int result, const struct node_request *failed)
{
	DTSS_ASSERT(result < 0);
	node_answer_words(r, &failed->answer.problem);
	r->reason = failed->reason;
	node_answer(n, r, result, 0);
}

void node_answer_invalid(struct dtss_node *n, struct node_request *r, const char *field, const char *expected)
{
	node_answer_error(n, r, DTSS_E_INVALID, field, expected);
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
		r->reason = sched_problem_reason(n->sched);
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

void node_hold(struct dtss_node *n, struct node_request *r, node_resume *resume)
{
	r->resume = resume;
	r->seq = node_engine_seq(n);
	DTSS_ASSERT(resume != NULL && r->seq > n->stored);
	node_queue_push_by_seq(&n->held, r);
}

/* A quiet node has done nothing since it loaded. */
int node_hold_unless_stored(struct dtss_node *n, struct node_request *r, node_resume *resume)
{
	if (n->quiet || node_engine_seq(n) <= n->stored)
		return 0;
	node_hold(n, r, resume);
	return 1;
}

int node_answers_release(struct dtss_node *n, struct dtss_time now)
{
	int count = 0;

	while (n->held.head != NULL && n->held.head->seq <= n->stored) {
		struct node_request *r = n->held.head;

		node_queue_remove(r);
		count++;
		if (r->resume == NULL)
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
		r->reason = DTSS_REASON_NONE;
		/* After a failed sync, the next process may still find the commit. */
		node_answer(n, r,
			    error == DTSS_E_IO && request_is(r->answer.type, REQUEST_ONCE) ? DTSS_E_UNKNOWN : error, 0);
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
