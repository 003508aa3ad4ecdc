/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/durable.h>
#include "agent/tune.h"
#include "node/worker/local.h"
#include "node/worker/tune.h"

static void node_take_fill(const struct node_taken *taken, uint32_t stop, struct dtss_work *ret_work)
{
	memset(ret_work, 0, sizeof *ret_work);
	ret_work->task = taken->task;
	ret_work->fence = taken->fence;
	ret_work->attempt = taken->attempt;
	ret_work->stop = stop;
	ret_work->spec = &taken->spec;
}

/* An attempt whose work is done needs no slot while the program stores its result, so a prefetched one can start. */
static void node_take_prefetched(struct dtss_node *n, struct dtss_time now)
{
	uint32_t busy = 0;

	if (n->local->fresh != NULL || dtss_private_prefetched(n) == 0)
		return;
	(void)node_local_actions(n, now); /* The agent may have filled the slot already. */
	for (const struct node_taken *taken = n->local->first; taken != NULL; taken = taken->next)
		busy += taken->state == NODE_TAKEN_GIVEN && !taken->returned;
	if (busy < n->cfg.slots)
		dtss_private_pull(n, now);
}

/* What has to be stopped comes before what is new. */
static int node_take_one(struct dtss_node *n, struct dtss_time now, struct dtss_work *ret_work)
{
	struct node_taken *taken = node_taken_next_stop(n);

	if (taken != NULL) {
		node_take_fill(taken, 1, ret_work);
		return 1;
	}
	node_take_prefetched(n, now);
	while ((taken = n->local->fresh) != NULL) {
		int rc = dtss_agent_started(n->agent, now, taken->fence);

		if (rc == 0) {
			node_taken_give(n, taken);
			node_take_fill(taken, 0, ret_work);
			return 1;
		}
		if (rc != DTSS_E_NOT_FOUND && rc != DTSS_E_STATE)
			return rc;
		node_taken_free(n, taken); /* taken away before the program saw it */
	}
	return 0;
}

int dtss_node_take(struct dtss_node *node, struct dtss_time now, struct dtss_work *ret_work)
{
	int i, rc = 0, more = 1;

	DTSS_ASSERT(ret_work != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	node_enter(node);
	node_events_drop(node);
	if (node->state == DTSS_NODE_FAILED)
		return node->error;
	if (node->local->stale)
		return DTSS_E_STALE;
	if (node->local->denied || node_linked_denied(node->linked, now, DTSS_LINK_PATIENCE_MS))
		return DTSS_E_DENIED;
	if (node->agent == NULL) {
		if (node->sched == NULL && node->linked->state != LINKED_HERE)
			return 0;
		rc = node_local_open(node, now);
	}
	for (i = 0; i < DTSS_NODE_PUMP_MAX && rc == 0 && more; i++) {
		rc = node_take_one(node, now, ret_work);
		if (rc == 0)
			more = node_round(node, now);
	}
	if (rc == DTSS_E_NOMEM)
		node_starve(node, now);
	node_rest(node, rc == 1 || more);
	return rc;
}

int dtss_node_stopping(const struct dtss_node *node, uint64_t fence)
{
	struct node_taken *taken;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	taken = node->forked ? NULL : node_taken_find(node, fence);
	if (taken == NULL || taken->state == NODE_TAKEN_NEW)
		return DTSS_E_NOT_FOUND;
	taken->stop_polled = taken->stop != NODE_STOP_NONE;
	return taken->stop_polled;
}

const char *dtss_node_work_token(const struct dtss_node *node, uint64_t fence)
{
	const struct node_taken *taken = node_is_own(node) && !node->forked ? node_taken_find(node, fence) : NULL;

	return taken != NULL ? taken->token : NULL;
}

int dtss_node_work_has_alternative(const struct dtss_node *node, uint64_t fence)
{
	return node_is_own(node) && !node->forked && node->agent != NULL && agent_has_alternative(node->agent, fence);
}

uint32_t dtss_node_work_history(const struct dtss_node *node, uint64_t fence)
{
	if (!node_is_own(node) || node->forked || node->agent == NULL)
		return DTSS_HISTORY_COPY;
	return agent_history(node->agent, fence);
}

int dtss_node_stop_by(struct dtss_node *node, struct dtss_time now, uint64_t stop_ms)
{
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (stop_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	node_enter(node);
	node->dirty = 1;
	if (node->agent != NULL)
		agent_stop_by(node->agent, now, stop_ms);
	return 0;
}

int dtss_node_slots(struct dtss_node *node, struct dtss_time now, uint32_t slots)
{
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (slots > DTSS_WORKER_TASKS_MAX)
		return DTSS_E_TOO_BIG;
	node_enter(node);
	node->cfg.slots = slots;
	node->dirty = 1;
	return node->agent != NULL ? dtss_agent_resize(node->agent, now, slots) : 0;
}
