/* SPDX-License-Identifier: MIT */
#include "node/kernel/recall.h"
#include "codec/prefetch.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * S53: only its worker knows whether a prefetched task has started. An operation on one task therefore waits for the worker's
 * report. An operation on an array, a queue or a worker is applied at once, the engine recalls the tasks, and the response waits.
 */
static void recall_wait(struct dtss_node *n, struct node_request *r, uint64_t now_ns)
{
	r->recall_until_ns = now_ns + PREFETCH_RECALL_MS * NS_PER_MS;
	node_queue_push(&n->recalling, r);
}

void node_recall_then(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *operation)
{
	const int rc = node_engine_recall(n, now, r->task);

	if (rc == DTSS_E_STATE) {
		operation(n, now, r, NULL);
	} else if (rc < 0) {
		node_answer(n, r, rc, 0);
	} else {
		r->resume = operation;
		recall_wait(n, r, now.mono_ns);
	}
}

static int recall_stops_tasks(uint32_t type)
{
	return type == DTSS_REQUEST_CANCEL || type == DTSS_REQUEST_HOLD || type == DTSS_REQUEST_MANY ||
	       type == DTSS_REQUEST_QUEUE_SET || type == DTSS_REQUEST_CORDON || type == DTSS_REQUEST_DRAIN;
}

/* S81: a cancellation is acknowledged after the sweep. A node that does not tick assigns no task either, so it does not wait. */
static int recall_awaits_sweep(const struct dtss_node *n, const struct node_request *r)
{
	const int cancels = r->answer.type == DTSS_REQUEST_CANCEL || r->answer.type == DTSS_REQUEST_MANY;

	return cancels && n->sched != NULL && !n->quiet && !n->leaving && cascade_is_sweeping(n->sched);
}

int node_recall_delays(struct dtss_node *n, struct node_request *r)
{
	if (!recall_stops_tasks(r->answer.type) || r->answer.result != 0 || r->recall_until_ns != 0 ||
	    n->sched == NULL || r->whole != NULL)
		return 0;
	if (!recall_awaits_sweep(n, r) && !prefetch_any_stopped(n->sched, n->awake_ns))
		return 0;
	recall_wait(n, r, n->awake_ns);
	return 1;
}

int node_recall_round(struct dtss_node *n, struct dtss_time now)
{
	const int any_stopped = n->sched != NULL && prefetch_any_stopped(n->sched, now.mono_ns);
	int more = 0;

	for (struct node_request *r = n->recalling.head, *next; r != NULL; r = next) {
		next = r->next;
		if (r->resume == NULL && recall_awaits_sweep(n, r))
			continue;
		if (n->sched != NULL && now.mono_ns < r->recall_until_ns &&
		    (r->resume != NULL ? prefetch_holds(n->sched, r->task) : any_stopped))
			continue;
		more = 1;
		node_queue_remove(r);
		if (r->resume == NULL)
			node_answer_ready(n, r);
		else if (node_refusal(n, r->answer.type) != 0 || !node_once_begin(n, now, r, 1))
			node_request_resume(n, now, r, NULL);
	}
	return more;
}

uint64_t node_recall_next_ns(const struct dtss_node *n)
{
	return n->sched != NULL ? n->recalling.head->recall_until_ns : 0;
}
