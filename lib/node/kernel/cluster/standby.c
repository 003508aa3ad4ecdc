/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * The warm standby: an engine that is loaded from a snapshot and then applies the leader's batches. One LOAD, FOLLOW or LEAD is
 * in flight at a time, and each round handles one, so that renewals and the program's own work go on in between.
 *
 * FOLLOW returns DTSS_E_AGAIN both at the head and without a connection. The standby therefore leads only when a MEMBER that
 * was sent after its LEAD shows that it has reached the head. No previous leader can move the head after that LEAD.
 */

/* The next step needs a view of the cluster that is newer than this moment. */
static void standby_await_view(struct dtss_node *n)
{
	n->cluster->standby.member_after = n->serial;
	n->cluster->due_ns = 0;
}

void node_standby_reset(struct dtss_node *n)
{
	struct node_standby *s = &n->cluster->standby;

	if (n->is_taking_over)
		n->is_taking_over = n->trace.on = 0;
	node_cluster_discard(n, s->sched);
	memset(s, 0, sizeof *s); /* The completion of an operation in flight is ignored. */
	standby_await_view(n);
}

static void standby_pause(struct dtss_node *n, struct dtss_time now)
{
	n->cluster->standby.due_ns = node_ns_after(now, CLUSTER_POLL_MS);
}

/* The engine is incomplete or wrong. */
static void standby_failed(struct dtss_node *n, struct dtss_time now, int error)
{
	if (node_error_final(error)) {
		node_fail(n, error);
		return;
	}
	if (error == DTSS_E_NOMEM)
		node_starve(n, now);
	if (n->error == DTSS_E_NOSPC) { /* It meant to lead on, so it has kept its clients. */
		n->error = error;
		node_dismiss_guests(n);
	}
	node_resign(n); /* A standby that is ready should not have to wait for this one. */
	node_standby_reset(n);
	standby_pause(n, now);
}

/* A failover of the storage server changes the stored counters without a batch, and may cut the log short. */
void node_standby_check(struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;
	const struct node_standby *s = &c->standby;

	if (s->sched != NULL && (s->fork_epoch != c->view.fork_epoch ||
				 memcmp(s->identity, n->store_info.identity, DTSS_IDENTITY_LEN) != 0))
		node_standby_reset(n);
}

static int standby_load(struct dtss_node *n)
{
	struct node_standby *s = &n->cluster->standby;
	struct dtss_store_op op = { .type = DTSS_STORE_LOAD };
	int rc;

	if (s->sched == NULL) {
		rc = dtss_sched_create(&s->sched, &n->sched_cfg, &n->mem);
		if (rc < 0)
			return rc;
		s->fork_epoch = n->cluster->view.fork_epoch;
		memcpy(s->identity, n->store_info.identity, DTSS_IDENTITY_LEN);
		op.u.load.first = 1;
	}
	return node_store_submit(n, &op, &s->serial);
}

static int standby_loaded(struct dtss_node *n, const struct dtss_store_done *done)
{
	struct node_standby *s = &n->cluster->standby;
	int rc = done->result;
	size_t i;

	for (i = 0; rc == 0 && i < done->u.rows.count; i++)
		rc = node_load_record(n, s->sched, done->u.rows.records[i].data, done->u.rows.records[i].len);
	s->loaded = rc == 0 && done->u.rows.next == 0;
	return rc;
}

static int standby_follow(struct dtss_node *n)
{
	struct node_standby *s = &n->cluster->standby;
	struct dtss_store_op op = { .type = DTSS_STORE_FOLLOW };

	op.u.follow.seq = snapshot_seq(s->sched);
	return node_store_submit(n, &op, &s->serial);
}

static void standby_announce(struct dtss_node *n)
{
	if (n->state != DTSS_NODE_STANDBY)
		n->cluster->due_ns = 0;
	n->state = DTSS_NODE_STANDBY;
	n->error = 0;
	n->backoff_ms = 0;
	n->wake_ns = DTSS_NEVER;
}

static void standby_followed(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_standby *s = &n->cluster->standby;
	int rc = done->result;

	if (rc < 0 && rc != DTSS_E_COMPACTED && !node_error_final(rc)) {
		s->idle = n->epoch == 0 && snapshot_seq(s->sched) >= n->cluster->view.seq;
		if (!s->idle)
			standby_pause(n, now);
		return;
	}
	if (rc == 0) {
		rc = dtss_sched_apply(s->sched, done->u.batch);
		if (rc == 0 || rc == DTSS_E_NOMEM) /* A batch that could not be applied is still evidence of a loss. */
			node_member_reached(n, done->u.batch->epoch, done->u.batch->last_seq);
		/* The batch continues another history than the engine's. If the store is damaged, loading will tell. */
		rc = rc == DTSS_E_CORRUPT ? DTSS_E_COMPACTED : rc;
	}
	if (rc == DTSS_E_COMPACTED && n->epoch != 0) {
		node_standby_reset(n); /* After a fork all standbys load again, so this one keeps the lease. */
		standby_pause(n, now);
	} else if (rc < 0) {
		standby_failed(n, now, rc);
	} else {
		s->followed = 1;
		if (n->epoch == 0)
			standby_announce(n);
	}
}

void node_standby_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_standby *s = &n->cluster->standby;
	int rc;

	s->serial = 0;
	if (s->loaded) {
		standby_followed(n, now, done);
		return;
	}
	rc = standby_loaded(n, done);
	if (rc < 0)
		standby_failed(n, now, rc);
}

void node_standby_led(struct dtss_node *n, struct dtss_time now, int result)
{
	if (result == 0) {
		standby_await_view(n);
		return;
	}
	if (result == DTSS_E_NOT_LEADER)
		standby_announce(n);
	standby_pause(n, now);
}

static void standby_promote(struct dtss_node *n, struct dtss_time now)
{
	struct node_standby *s = &n->cluster->standby;
	const int followed = s->followed, rc = node_promote(n, now, s->sched);

	if (rc == 1)
		return;
	s->sched = NULL;
	node_standby_reset(n);
	if (rc < 0) /* Only a fresh snapshot proves that the store is damaged. */
		standby_failed(n, now, rc == DTSS_E_CORRUPT && followed ? DTSS_E_COMPACTED : rc);
}

static void standby_try_to_lead(struct dtss_node *n, struct dtss_time now)
{
	if (node_gate_may_lead(n) && !node_skew_defers(n))
		(void)node_lead(n, now); /* It handles its own errors. */
	else if (n->state != DTSS_NODE_FAILED)
		node_standby_led(n, now, DTSS_E_NOT_LEADER);
}

uint64_t node_standby_next_ns(const struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;

	if (n->sched != NULL || n->leaving || c->standby.serial != 0 || n->lead_serial != 0)
		return DTSS_NEVER;
	if (c->read_serial <= c->standby.member_after || !c->shown)
		return DTSS_NEVER;
	/* After a failed write the node backs off. With a full disk it loads at once, to renew the leases of tasks. */
	return n->wake_ns != DTSS_NEVER && n->error != DTSS_E_NOSPC ? DTSS_NEVER : c->standby.due_ns;
}

int node_standby_round(struct dtss_node *n, struct dtss_time now)
{
	struct node_standby *s = &n->cluster->standby;
	uint64_t head = n->cluster->view.seq;
	int rc = 0, idle = s->idle;

	if (now.mono_ns < node_standby_next_ns(n))
		return 0;
	s->idle = 0;
	if (!s->loaded)
		rc = standby_load(n);
	else if (n->epoch != 0 && snapshot_seq(s->sched) == head)
		standby_promote(n, now);
	else if (n->epoch != 0 && (snapshot_seq(s->sched) > head || n->is_taking_over))
		rc = DTSS_E_COMPACTED; /* The store has lost batches, or another node has led meanwhile. */
	else if (n->epoch == 0 && idle)
		standby_try_to_lead(n, now);
	else
		rc = standby_follow(n);
	if (rc < 0)
		standby_failed(n, now, rc == DTSS_E_FULL ? DTSS_E_AGAIN : rc);
	return 1;
}
