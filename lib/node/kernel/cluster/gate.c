/* SPDX-License-Identifier: MIT */
#include "node/kernel/cluster/gate.h"
#include "codec/record.h"
#include "core/driver.h"
#include "node/kernel/node.h"

#if DTSS_RELEASE != 10
#error "give the new release a marker, here and in store/sqlite/sqlite_record.c"
#endif

#define GATE_VERSION "0.10"
#define GATE_MARKER RECORD_VALUE_RELEASE_10
#define GATE_LAST_VERSION "0.9"
#define GATE_LAST_MARKER RECORD_VALUE_RELEASE_9

/* compat 0.9: its leader uses the features of a release only if the store has that release's own marker. */
static const char *const gate_earlier_markers[] = { RECORD_VALUE_RELEASE_4, RECORD_VALUE_RELEASE_5,
						    RECORD_VALUE_RELEASE_6, RECORD_VALUE_RELEASE_7,
						    RECORD_VALUE_RELEASE_8, GATE_LAST_MARKER };

static int gate_has_marker(const struct dtss_sched *sched, const char *marker)
{
	const void *data;
	size_t len;

	return value_get(sched, marker, &data, &len) == 0;
}

static int gate_attach_marker(struct dtss_node *n, struct dtss_time now, const char *marker)
{
	return gate_has_marker(n->sched, marker) ? 0 : node_engine_attach(n, now, marker, "", 0);
}

/* The earlier markers lock out anything older than the last release, so only that release can delay the marker. */
static int gate_has_last_member(const struct node_cluster *c)
{
	for (size_t i = 0; i < c->view.member_count; i++)
		if (c->members[i].release == GATE_LAST_RELEASE)
			return 1;
	return 0;
}

uint32_t dtss_node_cluster_release(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	if (node->cluster == NULL || node->sched == NULL || node->state != DTSS_NODE_LEADING)
		return 0;
	return gate_has_marker(node->sched, GATE_MARKER) ? DTSS_RELEASE : GATE_LAST_RELEASE;
}

/* The caller may still fail, so the marker needs an event of its own to be stored. */
int node_gate_open_unshared(struct dtss_node *n, struct dtss_time now)
{
	if (n->cluster != NULL || gate_has_marker(n->sched, GATE_MARKER))
		return 0;
	return node_engine_put(n, now, GATE_MARKER, "", 0);
}

/* Returns 1 if it has answered r. A closed gate responds with error. */
static int gate_stop(struct dtss_node *n, struct dtss_time now, struct node_request *r, int error, const char *feature)
{
	if (gate_has_marker(n->sched, GATE_MARKER))
		return 0;
	if (n->cluster == NULL) {
		const int rc = node_gate_open_unshared(n, now);

		if (rc < 0)
			node_answer(n, r, rc, 0);
		return rc < 0;
	}
	if (gate_has_last_member(n->cluster))
		node_answer_error(n, r, error, feature,
				  "release " GATE_VERSION
				  " on every scheduler; finish upgrading the cluster (see dtss cluster status)");
	else
		node_answer_error(n, r, error, feature,
				  "a completed upgrade to " GATE_VERSION "; try again in 10 seconds");
	return 1;
}

int node_gate_refuse(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t release,
		     const char *feature)
{
	return release > GATE_LAST_RELEASE && gate_stop(n, now, r, DTSS_E_UNSUPPORTED, feature);
}

int node_gate_postpone(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *feature)
{
	return gate_stop(n, now, r, DTSS_E_BUSY, feature);
}

/* Returns the time since a member that is older than the last release has registered, or UINT64_MAX if there is none. */
static uint64_t gate_outdated_age_ms(const struct node_cluster *c)
{
	uint64_t age_ms = UINT64_MAX;

	for (size_t i = 0; i < c->view.member_count; i++)
		if (c->members[i].release < GATE_LAST_RELEASE && c->members[i].age_ms < age_ms)
			age_ms = c->members[i].age_ms;
	return age_ms;
}

int node_gate_may_lead(struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;
	const uint64_t age_ms = gate_outdated_age_ms(c);

	/* With the marker, such a member has only registered before it found that it cannot load the store. */
	if (age_ms >= GATE_SETTLE_MS || gate_has_marker(c->standby.sched, GATE_LAST_MARKER))
		return 1;
	if (age_ms + CLUSTER_MEMBER_MS < (c->read_ns - c->first_read_ns) / NS_PER_MS) { /* It has registered again. */
		n->problem = "a scheduler older than release " GATE_LAST_VERSION " uses this store; stop all such "
			     "schedulers and start this one again, or upgrade them to " GATE_LAST_VERSION " first";
		node_fail(n, DTSS_E_UNSUPPORTED);
	}
	return 0;
}

int node_gate_lead(struct dtss_node *n, struct dtss_time now, int is_new)
{
	const size_t count = sizeof gate_earlier_markers / sizeof gate_earlier_markers[0];
	int rc = 0;

	if (n->cluster == NULL)
		return 0;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = gate_attach_marker(n, now, gate_earlier_markers[i]);
	if (rc == 0 && is_new && !gate_has_last_member(n->cluster))
		rc = gate_attach_marker(n, now, GATE_MARKER);
	return rc;
}

void node_gate_view(struct dtss_node *n, struct dtss_time now)
{
	struct node_cluster *c = n->cluster;
	const int is_first = c->read_serial == 0;
	const int follows_outage = now.mono_ns > c->read_ns + CLUSTER_STALE_NS;

	if (is_first)
		c->first_read_ns = now.mono_ns;
	if (is_first || follows_outage || gate_has_last_member(c))
		c->upgraded_ns = node_ns_after(now, GATE_SETTLE_MS);
	if (n->sched == NULL || n->quiet || n->leaving || now.mono_ns < c->upgraded_ns)
		return;
	if (!gate_has_marker(n->sched, GATE_MARKER))
		(void)node_engine_put(n, now, GATE_MARKER, "", 0); /* After an error, the next view tries again. */
}
