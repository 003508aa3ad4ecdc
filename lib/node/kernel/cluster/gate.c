/* SPDX-License-Identifier: MIT */
#include "node/kernel/cluster/gate.h"
#include "codec/record.h"
#include "core/driver.h"
#include "node/kernel/node.h"

#define GATE(marker, version)                                                                                          \
	{                                                                                                              \
		marker,                                                                                                \
			"release " version                                                                             \
			" on every scheduler; finish upgrading the cluster (see dtss cluster status)",                 \
			"a completed upgrade to " version "; try again in 10 seconds"                                  \
	}

/* One row for each release from GATE_FIRST_RELEASE on. Each marker has an extension bit of its own. */
static const struct gate {
	const char *marker;
	const char *if_mixed;    /* what a refused request needs while an older member is registered */
	const char *if_settling; /* and after the last one has left */
} gates[] = { GATE(RECORD_VALUE_RELEASE_4, "0.4"), GATE(RECORD_VALUE_RELEASE_5, "0.5"),
	      GATE(RECORD_VALUE_RELEASE_6, "0.6"), GATE(RECORD_VALUE_RELEASE_7, "0.7"),
	      GATE(RECORD_VALUE_RELEASE_8, "0.8"), GATE(RECORD_VALUE_RELEASE_9, "0.9"),
	      GATE(RECORD_VALUE_RELEASE_10, "0.10") };

#if DTSS_RELEASE != 10
#error "add a row for the new release to gates"
#endif

static const struct gate *gate_row(uint32_t release)
{
	DTSS_ASSERT(release >= GATE_FIRST_RELEASE && release <= DTSS_RELEASE);
	return &gates[release - GATE_FIRST_RELEASE];
}

static uint32_t gate_lowest_member(const struct node_cluster *c)
{
	uint32_t lowest = DTSS_RELEASE;
	size_t i;

	for (i = 0; i < c->view.member_count; i++)
		if (c->members[i].release < lowest)
			lowest = c->members[i].release;
	return lowest;
}

int node_gate_pass(const struct dtss_node *n, uint32_t release)
{
	const void *data;
	size_t len;

	return n->cluster == NULL || value_get(n->sched, gate_row(release)->marker, &data, &len) == 0;
}

uint32_t node_gate_release(const struct dtss_node *n)
{
	uint32_t release, lowest;

	for (release = DTSS_RELEASE; release >= GATE_FIRST_RELEASE; release--)
		if (node_gate_pass(n, release))
			return release;
	lowest = gate_lowest_member(n->cluster);
	return lowest < release ? lowest : release;
}

uint32_t dtss_node_cluster_release(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	return node->cluster != NULL && node->sched != NULL && node->state == DTSS_NODE_LEADING ?
		       node_gate_release(node) :
		       0;
}

int node_gate_refuse(struct dtss_node *n, struct node_request *r, uint32_t release, const char *feature)
{
	const struct gate *gate = gate_row(release);

	if (node_gate_pass(n, release))
		return 0;
	node_answer_error(n, r, DTSS_E_UNSUPPORTED, feature,
			  gate_lowest_member(n->cluster) < release ? gate->if_mixed : gate->if_settling);
	return 1;
}

int node_gate_new_store(struct dtss_node *n, struct dtss_time now)
{
	const uint32_t lowest = n->cluster != NULL ? gate_lowest_member(n->cluster) : 0;
	uint32_t release;
	int rc = 0;

	for (release = GATE_FIRST_RELEASE; rc == 0 && release <= lowest; release++)
		rc = node_engine_attach(n, now, gate_row(release)->marker, "", 0);
	return rc;
}

void node_gate_view(struct dtss_node *n, struct dtss_time now)
{
	struct node_cluster *c = n->cluster;
	const uint32_t lowest = gate_lowest_member(c);
	uint32_t release;

	if (lowest != c->lowest_release || now.mono_ns > c->read_ns + CLUSTER_STALE_NS)
		c->upgraded_ns = node_ns_after(now, GATE_SETTLE_MS);
	c->lowest_release = lowest;
	if (n->sched == NULL || n->quiet || n->leaving || now.mono_ns < c->upgraded_ns)
		return;
	for (release = GATE_FIRST_RELEASE; release <= lowest; release++)
		if (!node_gate_pass(n, release) && node_engine_put(n, now, gate_row(release)->marker, "", 0) != 0)
			return; /* The next view tries again. */
}
