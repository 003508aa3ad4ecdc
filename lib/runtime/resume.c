/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "base/units.h"
#include "runtime/impl.h"

/*
 * A node fails for good when its store gets a new identity, so the hub opens another node on the same wire. That is safe only
 * if the program's task IDs and fencing tokens are not issued again. A store that skips them after a failover also sets its
 * epoch to the time in microseconds, whereas an election adds 1 and a new store starts at 1.
 */

#define RESUME_EPOCH_JUMP 100000
#define RESUME_AGAIN_MS 1000

static struct dtss_node_info resume_info(struct dtss_node *node)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(node, &info);
	return info;
}

void hub_resume_enable(struct hub *h, const struct hub_config *cfg)
{
	pthread_mutex_lock(&h->lock);
	h->resume.wire = cfg->wire;
	h->resume.epoch = resume_info(h->node).epoch;
	(void)snprintf(h->resume.worker, sizeof h->resume.worker, "%s", cfg->worker);
	pthread_mutex_unlock(&h->lock);
}

/* The new node does not know the running attempts, so their handlers are told to stop and their outcomes are dropped. */
static void resume_with(struct hub *h, struct dtss_node *node, struct dtss_time now)
{
	struct dtss_answer answer = { .size = sizeof answer };

	while (dtss_node_answer(h->node, &answer) == 1)
		if (answer.result != DTSS_E_REPLACED)
			hub_answered(h, &answer);
	hub_asks_drop(h, DTSS_E_UNKNOWN);
	dtss_node_close(h->node);
	h->node = node;
	h->take_error = 0;
	h->resume.epoch = resume_info(node).epoch;
	h->resume.stale_fence = h->resume.last_fence;
	h->abandoned = h->resume.stale = h->resume.held;
	hub_advertise(h, now);
	hub_report_process(h);
	(void)hub_resize(h, now); /* The count has been accepted before. */
	hub_waiters_wake(h);
	hub_poke(h);
}

static void resume_keep_open(struct dtss_wire *wire)
{
	(void)wire;
}

uint64_t hub_turn_resume(struct hub *h, struct dtss_time *now)
{
	struct dtss_wire *wire = h->resume.wire;
	const struct dtss_wire_ops *ops;
	struct dtss_wire_ops borrowed;
	struct dtss_node *node;
	int rc;

	if (wire == NULL || resume_info(h->node).state != DTSS_NODE_FAILED)
		return DTSS_NEVER;
	if (now->mono_ns < h->resume.again_ns)
		return h->resume.again_ns;
	ops = wire->ops;
	borrowed = *ops;
	borrowed.close = resume_keep_open; /* One of the two nodes is closed here, and the other keeps the wire. */
	wire->ops = &borrowed;
	rc = hub_open_node(h, &(struct hub_config){ .wire = wire, .worker = h->resume.worker }, &node, NULL);
	*now = dtss_now();
	if (rc == 0 && resume_info(node).epoch >= h->resume.epoch + RESUME_EPOCH_JUMP) {
		resume_with(h, node, *now);
	} else {
		dtss_node_close(node);
		ops->hang_up(wire);
		h->resume.wire = rc < 0 && rc != DTSS_E_FAILED && rc != DTSS_E_REPLACED ? wire : NULL;
		h->resume.again_ns = now->mono_ns + RESUME_AGAIN_MS * NS_PER_MS;
	}
	wire->ops = ops;
	return 0;
}
