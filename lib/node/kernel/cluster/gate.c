/* SPDX-License-Identifier: MIT */
#include "node/kernel/cluster/gate.h"
#include "codec/record.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/* Each release that adds stored data needs a marker with an extension bit of its own. */
#if DTSS_RELEASE != 4
#error "add a marker for the new release beside RECORD_VALUE_RELEASE_4"
#endif

static uint32_t gate_lowest_member(const struct node_cluster *c)
{
	uint32_t lowest = DTSS_RELEASE;
	size_t i;

	for (i = 0; i < c->view.member_count; i++)
		if (c->members[i].release < lowest)
			lowest = c->members[i].release;
	return lowest;
}

int node_gate_pass(const struct dtss_node *n)
{
	const void *data;
	size_t len;

	return n->cluster == NULL || value_get(n->sched, RECORD_VALUE_RELEASE_4, &data, &len) == 0;
}

uint32_t node_gate_release(const struct dtss_node *n)
{
	uint32_t lowest;

	if (node_gate_pass(n))
		return DTSS_RELEASE;
	lowest = gate_lowest_member(n->cluster);
	return lowest < DTSS_RELEASE ? lowest : DTSS_RELEASE - 1;
}

int node_gate_refuse(struct dtss_node *n, struct node_request *r, const char *feature)
{
	if (node_gate_pass(n))
		return 0;
	node_answer_error(
		n, r, DTSS_E_UNSUPPORTED, feature,
		gate_lowest_member(n->cluster) < DTSS_RELEASE ?
			"release 0.4 on every scheduler; finish upgrading the cluster (see dtss cluster status)" :
			"a completed upgrade to 0.4; try again in 10 seconds");
	return 1;
}

int node_gate_new_store(struct dtss_node *n, struct dtss_time now)
{
	if (n->cluster == NULL || gate_lowest_member(n->cluster) < DTSS_RELEASE)
		return 0;
	return node_engine_attach(n, now, RECORD_VALUE_RELEASE_4, "", 0);
}

void node_gate_view(struct dtss_node *n, struct dtss_time now)
{
	struct node_cluster *c = n->cluster;

	if (c->upgraded_ns == 0 || gate_lowest_member(c) < DTSS_RELEASE || now.mono_ns > c->read_ns + CLUSTER_STALE_NS)
		c->upgraded_ns = node_ns_after(now, GATE_SETTLE_MS);
	if (n->sched == NULL || n->quiet || n->leaving || now.mono_ns < c->upgraded_ns || node_gate_pass(n))
		return;
	(void)node_engine_put(n, now, RECORD_VALUE_RELEASE_4, "", 0); /* The next view tries again after an error. */
}
