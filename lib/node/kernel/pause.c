/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/wire.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * S60: a restored store does not know the attempts that were granted after its backup, so it cannot count them against their
 * limits. The leader therefore assigns nothing until all of the following are true:
 *
 *      a heartbeat interval and PAUSE_RECONNECT_MS have passed     Agents that the backup lacks have called by then.
 *      every agent in the store has acknowledged this leader       This takes at most the longest lease.
 *      no agent runs an unknown attempt                            This takes at most DTSS_RESTORE_WAIT_MS_MAX.
 *
 * Every kind of restore makes the fencing tokens skip ahead, and a proven loss changes the identity. The value PAUSE_LINEAGE
 * has both as of the last restore that a leader has noticed. A store that was never restored lacks that value.
 */
#define PAUSE_LINEAGE "lineage"
#define PAUSE_RECONNECT_MS 3000 /* An agent without a scheduler tries again at least every 2 seconds. */
#define PAUSE_CHECK_MS 100

/* The types of node_engine_put() and node_engine_attach(). */
typedef int pause_writer(struct dtss_node *n, struct dtss_time now, const char *name, const void *data, size_t len);

static uint8_t pause_encode(uint32_t reasons)
{
	uint8_t stored = 0;

	if (reasons & DTSS_PAUSE_OPERATOR)
		stored |= PAUSE_OPERATOR;
	if (reasons & DTSS_PAUSE_RESTORE)
		stored |= PAUSE_RESTORE;
	return stored;
}

static int pause_store(struct dtss_node *n, struct dtss_time now, uint32_t reasons, pause_writer *write)
{
	const uint8_t byte = pause_encode(reasons);
	int rc;

	if (reasons == n->pause.reasons)
		return 0;
	rc = write(n, now, PAUSE_VALUE, reasons != 0 ? &byte : NULL, sizeof byte);
	if (rc < 0)
		return rc;
	n->pause.reasons = reasons;
	n->pause.seq = node_engine_seq(n);
	n->dirty = 1;
	return 0;
}

static uint32_t pause_read(const struct dtss_sched *s)
{
	const uint32_t stored = pause_reasons(s);
	uint32_t reasons = 0;

	if (stored & PAUSE_OPERATOR)
		reasons |= DTSS_PAUSE_OPERATOR;
	if (stored & PAUSE_RESTORE)
		reasons |= DTSS_PAUSE_RESTORE;
	return reasons;
}

/* An agent that never receives the response goes on calling, but it stops its attempts after a lease, as a silent one does. */
void node_pause_stranger(struct dtss_node *n, struct dtss_time now)
{
	if ((now.mono_ns - n->pause.since_ns) / NS_PER_MS < node_terms_longest_lease_ms(n))
		n->pause.listen_ns = node_ns_after(now, config_heartbeat_ms(&n->sched_cfg) + PAUSE_RECONNECT_MS);
}

/* A member that was running when the store's server failed over would have noticed a loss. Without one, nothing is unknown. */
static int pause_was_failover(const struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;

	return c != NULL && c->live_epoch != 0 && c->live_epoch < c->view.fork_epoch && c->view.lost == 0;
}

/* Returns the reasons to pause after a restore. S38: work on a store that has lost batches could repeat their tasks. */
static uint32_t pause_after_restore(const struct dtss_node *n)
{
	const int has_lost = n->cluster != NULL && n->cluster->view.lost != 0;

	if (has_lost && node_store_pauses_after_loss(n))
		return DTSS_PAUSE_RESTORE | DTSS_PAUSE_OPERATOR;
	return DTSS_PAUSE_RESTORE;
}

/* Returns 1 if the view that has been asked for may still show a loss that needs a pause. */
static int pause_awaits_view(const struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;

	return c != NULL && node_store_pauses_after_loss(n) && c->view.lost == 0 &&
	       c->read_serial <= c->standby.member_after;
}

/*
 * Starts the wait if the store was restored. A node that no agent can reach has nobody to wait for. While the view may be older
 * than the identity, the restore does not count as noticed, so that this leader or the next still pauses for a loss.
 */
static int pause_notice_restore(struct dtss_node *n, struct dtss_time now, pause_writer *write)
{
	const uint64_t skipped = contact_skipped_fences(n->sched);
	const int awaits_view = pause_awaits_view(n);
	uint8_t lineage[8 + DTSS_IDENTITY_LEN];
	const void *old;
	size_t len;
	int rc = 0;

	memcpy(wire_add64(lineage, skipped), n->store_info.identity, DTSS_IDENTITY_LEN);
	if (skipped != 0 && (value_get(n->sched, PAUSE_LINEAGE, &old, &len) != 0 || len != sizeof lineage ||
			     memcmp(old, lineage, len) != 0)) {
		if ((n->transport != NULL || n->cluster != NULL) && !pause_was_failover(n))
			rc = pause_store(n, now, n->pause.reasons | pause_after_restore(n), write);
		if (rc == 0 && !awaits_view)
			rc = write(n, now, PAUSE_LINEAGE, lineage, sizeof lineage);
	}
	n->pause.since_ns = now.mono_ns;
	node_pause_stranger(n, now);
	if (rc == 0 && !awaits_view)
		memcpy(n->pause.identity, n->store_info.identity, DTSS_IDENTITY_LEN);
	return rc;
}

int node_pause_lead(struct dtss_node *n, struct dtss_time now)
{
	int rc;

	n->pause = (struct node_pause){ .reasons = pause_read(n->sched) };
	rc = pause_store(n, now, n->pause.reasons | (n->cfg.paused ? DTSS_PAUSE_OPERATOR : 0), node_engine_attach);
	if (rc == 0)
		rc = pause_notice_restore(n, now, node_engine_attach);
	if (rc == 0 && n->cluster != NULL)
		n->cluster->live_epoch = n->epoch;
	return rc;
}

static int pause_wait_is_over(const struct dtss_node *n, struct dtss_time now)
{
	const struct node_pause *p = &n->pause;
	const uint64_t waited_ms = (now.mono_ns - p->since_ns) / NS_PER_MS, lease_ms = node_terms_longest_lease_ms(n);
	const int may_be_extended = lease_ms > config_lease_ms(&n->sched_cfg) && waited_ms < lease_ms;

	if (waited_ms >= DTSS_RESTORE_WAIT_MS_MAX && !may_be_extended)
		return 1;
	if (now.mono_ns < p->listen_ns || contact_has_strangers(n->sched))
		return 0;
	return waited_ms >= lease_ms || !contact_is_missing(n->sched, p->since_ns);
}

void node_pause_round(struct dtss_node *n, struct dtss_time now)
{
	struct node_pause *p = &n->pause;
	int rc = 0;

	/* Once the pause is in the store, the request for it is met. It must not return with a later failover. */
	if (n->cfg.paused && (n->sched == NULL || n->stored >= p->seq) && (dtss_node_paused(n) & DTSS_PAUSE_OPERATOR))
		n->cfg.paused = 0;
	if (n->sched == NULL || n->quiet || n->leaving)
		return;
	if (memcmp(p->identity, n->store_info.identity, DTSS_IDENTITY_LEN) != 0)
		rc = pause_notice_restore(n, now, node_engine_put);
	if (rc == 0 && now.mono_ns >= node_pause_next_ns(n)) {
		p->check_ns = node_ns_after(now, PAUSE_CHECK_MS);
		if (pause_wait_is_over(n, now))
			rc = pause_store(n, now, p->reasons & DTSS_PAUSE_OPERATOR, node_engine_put);
	}
	if (rc < 0)
		node_starve(n, now);
}

uint64_t node_pause_next_ns(const struct dtss_node *n)
{
	return n->pause.reasons & DTSS_PAUSE_RESTORE ? n->pause.check_ns : DTSS_NEVER;
}

uint32_t dtss_node_paused(const struct dtss_node *node)
{
	DTSS_ASSERT(node != NULL);
	if (node->sched != NULL)
		return node->pause.reasons;
	return node->cluster != NULL && node->cluster->standby.loaded ? pause_read(node->cluster->standby.sched) : 0;
}

int dtss_node_resume(struct dtss_node *node, struct dtss_time now)
{
	int rc;

	DTSS_ASSERT(node != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	node_enter(node);
	if (node->sched == NULL || node->leaving)
		return DTSS_E_NOT_LEADER;
	if (node->quiet)
		return DTSS_E_NOSPC;
	rc = pause_store(node, now, node->pause.reasons & DTSS_PAUSE_RESTORE, node_engine_put);
	if (rc < 0)
		return rc;
	node->cfg.paused = 0;
	return node->stored < node->pause.seq;
}
