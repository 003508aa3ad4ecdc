/* SPDX-License-Identifier: MIT */
#include "node/kernel/node.h"

/*
 * S29: called much later than it asked for, the node stood still: its process was stopped, its machine suspended, or a disk
 * held it up. Others were not silent meanwhile, and the engine is told so before it looks at the time.
 *
 *      call ── asks for the next one at T ── T ──────── late ──────── call
 *                                            └─ from here on it stood ─┘
 */
void node_sleep(struct dtss_node *n)
{
	n->asleep_ns = dtss_node_next_ns(n);
}

void node_awake(struct dtss_node *n, struct dtss_time now)
{
	uint64_t since_ns = n->asleep_ns > n->awake_ns ? n->asleep_ns : n->awake_ns;

	if (n->sched != NULL && now.mono_ns > since_ns && now.mono_ns - since_ns >= NODE_STANDSTILL_MS * NS_PER_MS) {
		n->stood_ns += now.mono_ns - since_ns;
		node_engine_standstill(n, now, now.mono_ns - since_ns);
	}
	n->awake_ns = now.mono_ns;
	n->asleep_ns = DTSS_NEVER; /* until this call has come to its end */
}

uint64_t dtss_node_stood_ns(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	return node->stood_ns;
}
