/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "agent/tune.h"
#include "codec/outcome.h"
#include "codec/spec_flow.h"
#include "node/worker/local.h"
#include "node/worker/tune.h"

/* A transient outcome replaces a timeout; see agent/ended.c. Any other stop replaces the outcome, and its circumstance too. */
static void node_finish_transient(const struct node_taken *taken, struct dtss_typed_outcome *outcome)
{
	if (outcome->cause == DTSS_CAUSE_RELEASED && outcome_is_outage(outcome->circumstance) &&
	    taken->stop != NODE_STOP_NONE && (!taken->timed_out || taken->cancelled))
		*outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED };
}

int dtss_private_work_done(struct dtss_node *node, uint64_t fence, uint64_t mono_ns)
{
	struct node_taken *taken = node_is_own(node) && !node->forked ? node_taken_find(node, fence) : NULL;

	if (taken == NULL || taken->state != NODE_TAKEN_GIVEN || taken->stop_polled)
		return 0;
	taken->returned = 1;
	return agent_work_done_at(node->agent, fence, mono_ns) && taken->stop == NODE_STOP_NONE;
}

/* A program that has received a stop request from dtss_node_take() may have ended the work early. */
void dtss_node_work_done(struct dtss_node *node, uint64_t fence)
{
	const struct node_taken *taken = node_is_own(node) ? node_taken_find(node, fence) : NULL;

	if (taken != NULL && taken->stop != NODE_STOP_TOLD)
		(void)dtss_private_work_done(node, fence, 0);
}

/* Before any tick: what comes late is not too late while nobody else has the task. */
static int node_finish_report(struct dtss_node *n, struct dtss_time now, struct node_taken *taken,
			      struct dtss_typed_outcome o)
{
	int rc;

	if (outcome_control(&o, NULL) == DTSS_CONTROL_SNOOZE && taken->stored)
		o.has_stored = 1;
	node_finish_transient(taken, &o);
	if (outcome_is_plain(&o) && !taken->stored &&
	    (spec_has_condition(&taken->spec) || taken->spec.check_every_ms != 0))
		o.circumstance = DTSS_CIRCUMSTANCE_SILENT_CHECK;
	if ((taken->returned || (taken->stop == NODE_STOP_UNTOLD && !taken->stop_polled)) &&
	    o.cause == DTSS_CAUSE_EXIT && o.exit_code == 0)
		dtss_agent_not_interrupted(n->agent, taken->fence);
	rc = agent_ended(n->agent, now, taken->fence, o);
	if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_STATE) {
		taken->state = NODE_TAKEN_ACKED; /* the agent gave it up meanwhile */
		taken->result = DTSS_E_FENCED;
		return 0;
	}
	if (rc < 0)
		return rc;
	taken->state = NODE_TAKEN_ENDED;
	taken->cause = o.cause;
	taken->exit_code = o.exit_code;
	return 0;
}

/* With another store, the scheduler would ignore the report. */
void dtss_private_succeed(struct dtss_node *n, struct dtss_time now, uint64_t fence)
{
	static const struct dtss_typed_outcome success = { .cause = DTSS_CAUSE_EXIT,
							   .circumstance = DTSS_CIRCUMSTANCE_PROVISIONAL };
	struct node_taken *taken = node_taken_find(n, fence);

	if (n->linked->state != LINKED_HERE || strcmp(n->linked->store, "sqlite") != 0 || taken == NULL ||
	    taken->state != NODE_TAKEN_GIVEN || taken->stop != NODE_STOP_NONE)
		return;
	(void)node_linked_put(n); /* The result must arrive first. */
	taken->provisional = node_finish_report(n, now, taken, success) == 0;
}

/* Did the attempt end as it was reported here? */
static int node_finish_is_ours(const struct node_taken *taken, const struct dtss_task_view *view)
{
	size_t i;

	for (i = 0; i < view->attempt_count; i++) {
		const struct dtss_attempt_view *attempt = &view->attempts[i];

		if (attempt->fence == taken->fence)
			return attempt->state == DTSS_ATTEMPT_ENDED && attempt->outcome.cause == taken->cause &&
			       attempt->outcome.exit_code == taken->exit_code;
	}
	return 0;
}

/*
 * A commit may have been stored although its answer was lost. Then the report comes again, to a task that has ended by
 * it, and is refused as stale. So a refusal is checked against what is stored.
 */
static int node_finish_refused(struct dtss_node *n, struct dtss_time now, const struct node_taken *taken)
{
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET, .u.task = taken->task };
	struct node_request *r;
	int rc = node_call(n, now, &request, &r);

	if (rc != 0)
		return rc == DTSS_E_NOT_FOUND ? DTSS_E_FENCED : rc;
	rc = node_finish_is_ours(taken, r->answer.u.task) ? 0 : DTSS_E_FENCED;
	node_request_free(n, r);
	return rc;
}

/* The node calls this when it frees the request of node_end_refused(), whose token is the attempt's fencing token. */
static void node_end_checked(struct dtss_node *n, struct node_request *r)
{
	struct node_taken *taken = node_taken_find(n, r->answer.token);

	if (taken == NULL)
		return;
	if (r->answer.result != 0)
		taken->check_result = r->answer.result == DTSS_E_NOT_FOUND ? DTSS_E_FENCED : r->answer.result;
	else if (r->answer.u.task == NULL) /* The node is closing, and has dropped the request. */
		taken->check_result = DTSS_E_UNKNOWN;
	else
		taken->check_result = node_finish_is_ours(taken, r->answer.u.task) ? 0 : DTSS_E_FENCED;
	taken->check = NODE_CHECK_ANSWERED;
	n->local->news = 1;
}

/* Like node_finish_refused(), but returns DTSS_E_AGAIN instead of waiting for a scheduler, which may have gone silent. */
static int node_end_refused(struct dtss_node *n, struct dtss_time now, struct node_taken *taken)
{
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_GET, .u.task = taken->task };

	if (taken->check == NODE_CHECK_NONE) {
		struct node_request *r = node_request_new(n, taken->fence, request.type);

		if (r == NULL)
			return DTSS_E_NOMEM;
		r->waited = NODE_GIVEN_UP;
		r->cleanup = node_end_checked;
		taken->check = NODE_CHECK_ASKED;
		node_request_begin(n, now, r, &request);
		n->dirty = 1;
	}
	if (taken->check == NODE_CHECK_ASKED)
		return DTSS_E_AGAIN;
	taken->check = NODE_CHECK_NONE; /* After an error, the next call asks again. */
	return taken->check_result;
}

/* Reported at the first call; its entry stays until that is acknowledged, whatever the rounds do. */
static int node_finish_begin(struct dtss_node *n, struct dtss_time now, uint64_t fence,
			     const struct dtss_outcome *outcome, struct node_taken **ret_taken)
{
	struct dtss_typed_outcome o = { .cause = DTSS_CAUSE_EXIT };
	struct node_taken *taken;

	node_enter(n);
	node_events_drop(n);
	taken = node_taken_find(n, fence);
	if (taken == NULL || taken->state == NODE_TAKEN_NEW)
		return DTSS_E_NOT_FOUND;
	*ret_taken = taken;
	if (taken->provisional && taken->state == NODE_TAKEN_ENDED) {
		dtss_private_amend(n->agent, now, fence, outcome);
		taken->exit_code = outcome->exit_code;
		taken->provisional = 0;
	}
	if (outcome != NULL)
		(void)outcome_unpack(outcome, &o, NULL);
	return taken->state == NODE_TAKEN_GIVEN ? node_finish_report(n, now, taken, o) : 0;
}

static int node_finish_done(struct dtss_node *n, struct dtss_time now, struct node_taken *taken, int may_wait)
{
	int rc = taken->result;

	if (rc == DTSS_E_FENCED)
		rc = may_wait ? node_finish_refused(n, now, taken) : node_end_refused(n, now, taken);
	if (rc != 0 && rc != DTSS_E_FENCED)
		return rc; /* it can be finished again */
	node_taken_free(n, taken);
	return rc;
}

int dtss_node_finish(struct dtss_node *node, struct dtss_time now, uint64_t fence, const struct dtss_outcome *outcome)
{
	struct node_patience p = node_patience(node, now);
	struct node_taken *taken;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	rc = node_finish_begin(node, now, fence, outcome, &taken);
	if (rc < 0)
		return rc;
	while (taken->state != NODE_TAKEN_ACKED && node_patient(node, &p))
		;
	node->dirty = 1;
	if (taken->state != NODE_TAKEN_ACKED)
		return node->state == DTSS_NODE_FAILED ? node->error : DTSS_E_UNKNOWN;
	return node_finish_done(node, p.now, taken, 1);
}

int dtss_private_end_is_pending(const struct dtss_node *n, uint64_t fence)
{
	const struct node_taken *taken = node_taken_find(n, fence);

	if (taken == NULL || n->state == DTSS_NODE_FAILED)
		return 0;
	return taken->state == NODE_TAKEN_ENDED && taken->polled && !taken->provisional;
}

int dtss_node_end(struct dtss_node *node, struct dtss_time now, uint64_t fence, const struct dtss_outcome *outcome)
{
	struct node_taken *taken;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	rc = node_finish_begin(node, now, fence, outcome, &taken);
	if (rc < 0)
		return rc;
	if (!taken->polled)
		node->dirty = 1; /* Only the first call leaves a report to send. */
	taken->polled = 1;
	if (taken->state != NODE_TAKEN_ACKED)
		return node->state == DTSS_NODE_FAILED ? node->error : DTSS_E_AGAIN;
	return node_finish_done(node, now, taken, node->cfg.wire == NULL);
}
