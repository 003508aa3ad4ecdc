/* SPDX-License-Identifier: MIT */
#include "node/kernel/catch_up.h"
#include "node/kernel/node.h"

#define CATCH_UP_POLL_MS                                                                                               \
	10 /* The server reports its progress when it steps the node, so its reader need not wake it. */

void dtss_node_outboxes_read(struct dtss_node *node, struct dtss_time now, uint64_t read_ns)
{
	DTSS_ASSERT(node != NULL);
	if (read_ns == DTSS_NEVER)
		node->outboxes.patient_until_ns = 0;
	else if (read_ns != node->outboxes.read_ns || node->outboxes.patient_until_ns == 0 || node->sched == NULL)
		node->outboxes.patient_until_ns = node_ns_after(now, DTSS_OUTBOX_LAG_MS_MAX);
	node->outboxes.read_ns = read_ns;
}

int node_outboxes_lag(const struct dtss_node *n, struct dtss_time now, uint64_t needed_ns)
{
	return n->outboxes.read_ns <= needed_ns && now.mono_ns < n->outboxes.patient_until_ns;
}

void node_catch_up_then(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint64_t needed_ns,
			node_resume *resume)
{
	r->catch_up.needed_ns = needed_ns;
	r->catch_up.until_ns = node_ns_after(now, DTSS_OUTBOX_WAIT_MS);
	r->resume = resume;
	node_queue_push(&n->catching_up, r);
}

static int catch_up_must_wait(const struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	return n->sched != NULL && now.mono_ns < r->catch_up.until_ns &&
	       node_outboxes_lag(n, now, r->catch_up.needed_ns);
}

int node_catch_up_round(struct dtss_node *n, struct dtss_time now)
{
	int more = 0;

	for (struct node_request *r = n->catching_up.head, *next; r != NULL; r = next) {
		next = r->next;
		if (catch_up_must_wait(n, now, r))
			continue;
		more = 1;
		node_queue_remove(r);
		/* A copy of the request may have been executed meanwhile. */
		if (node_refusal(n, r->answer.type) != 0 || !node_once_begin(n, now, r, 1))
			node_request_resume(n, now, r, NULL);
	}
	return more;
}

uint64_t node_catch_up_next_ns(const struct dtss_node *n)
{
	return n->mono_ns + CATCH_UP_POLL_MS * NS_PER_MS;
}
