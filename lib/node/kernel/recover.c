/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Leading, loading, and what follows when a write goes wrong. Memory is ahead of the disk then, and nothing of it can be
 * taken back: the engine is thrown away and made again from what is really stored.
 *
 * A full disk must not kill running work. So the node loads again at once and leads on, but quiet: heartbeats renew
 * leases, which needs no write; their reports stay with the agents, and no clock ticks, so that nothing is begun that
 * could not be stored. In a while it writes again, and either that works, or it goes round.
 */

void node_init(struct dtss_node *n, const struct dtss_node_config *cfg, const struct dtss_mem *mem)
{
	n->mem = *mem;
	n->cfg = *cfg;
	n->cfg.release = cfg->release != 0 ? cfg->release : DTSS_RELEASE;
	n->store = cfg->store;
	n->transport = cfg->transport;
	n->state = DTSS_NODE_LOADING;
	n->wake_ns = DTSS_NEVER;
	n->started_ns = DTSS_NEVER;
	node_renew_forget(n);
	keep_init(&n->keep, &n->mem);
}

/* Nothing that a second try could change. */
int node_error_final(int error)
{
	switch (error) {
	case DTSS_E_IO:
	case DTSS_E_CORRUPT:
	case DTSS_E_VERSION:
	case DTSS_E_NOT_OURS:
	case DTSS_E_REPLACED:
	case DTSS_E_CELL:
	case DTSS_E_FULL:
	case DTSS_E_INVALID:
	case DTSS_E_UNSUPPORTED:
	case DTSS_E_BUG:
		return 1;
	default:
		return 0;
	}
}

/* What those are told whose work may or may not have been stored. */
static int recover_answer(int error)
{
	return error == DTSS_E_NOSPC || node_error_final(error) ? error : DTSS_E_UNKNOWN;
}

int node_load_record(struct dtss_node *n, struct dtss_sched *sched, const void *record, size_t len)
{
	struct dtss_problem problem;
	int rc = dtss_sched_load(sched, record, len);

	if (rc == DTSS_E_CELL) {
		dtss_sched_problem(sched, &problem);
		n->store_cell = (uint32_t)problem.index;
	}
	return rc;
}

static int recover_stream(struct dtss_node *n, struct dtss_sched *s)
{
	const void *data;
	size_t len;
	int rc, failed = 0;

	/* to its end in any case: the next load begins anew only then */
	while ((rc = n->store->ops->load(n->store, &data, &len)) == 1) {
		if (failed == 0)
			failed = node_load_record(n, s, data, len);
	}
	return failed < 0 ? failed : rc;
}

static int recover_start(struct dtss_node *n, struct dtss_time now, struct dtss_sched *sched)
{
	const int empty = snapshot_seq(sched) == 0;
	int rc;

	DTSS_ASSERT(n->sched == NULL && n->epoch > 0);
	n->sched = sched;
	rc = node_engine_lead(n, now);
	if (rc == 1)
		n->sched = NULL; /* No request may see the engine yet. */
	if (rc == 0)
		rc = node_gate_lead(n, now, empty);
	if (rc == 0)
		rc = n->hooks->lead(n, now);
	if (rc == 0) {
		n->stored = node_engine_seq(n); /* that it leads is an event too, but no answer rests on it */
		rc = node_pause_lead(n, now);
	}
	if (rc == 0)
		rc = node_grace_lead(n, now);
	if (rc == 0)
		rc = node_lease_change(n, now);
	if (rc == 0)
		rc = node_terms_lead(n, now);
	if (rc < 0) {
		node_engine_destroy(n);
		return rc;
	}
	n->started_ns = now.mono_ns;
	return n->is_taking_over != 0;
}

/* An engine that leads with the node's epoch, from what is stored. */
static int recover_engine(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_sched *sched;
	int rc = dtss_sched_create(&sched, &n->sched_cfg, &n->mem);

	if (rc < 0)
		return rc;
	rc = recover_stream(n, sched);
	if (rc == 0)
		return recover_start(n, now, sched);
	dtss_sched_destroy(sched);
	return rc;
}

static void recover_running(struct dtss_node *n, uint32_t quiet)
{
	n->quiet = quiet;
	if (quiet)
		return;
	n->state = DTSS_NODE_LEADING;
	n->error = 0;
	n->dirty = 1;
}

int node_promote(struct dtss_node *n, struct dtss_time now, struct dtss_sched *sched)
{
	int rc = recover_start(n, now, sched);

	if (rc == 0)
		recover_running(n, n->wake_ns != DTSS_NEVER); /* Only a full disk lets it lead while it backs off. */
	return rc;
}

static void recover_answer_asked(struct dtss_node *n, int error)
{
	while (n->asked.head != NULL) {
		struct node_request *r = n->asked.head;

		node_queue_remove(r);
		node_answer(n, r, error, 0);
	}
}

void node_dismiss_guests(struct dtss_node *n)
{
	if (n->server != NULL)
		n->server->disconnect(n);
}

static void recover_failed(struct dtss_node *n, int error)
{
	n->state = DTSS_NODE_FAILED;
	n->error = error;
	n->wake_ns = DTSS_NEVER;
	if (n->cluster != NULL) {
		node_resign(n);
		node_standby_reset(n);
	}
	recover_answer_asked(n, error);
}

static void recover_later(struct dtss_node *n, struct dtss_time now, int error)
{
	n->backoff_ms = n->backoff_ms == 0 ? NODE_BACKOFF_MS_MIN : n->backoff_ms * 2;
	if (n->backoff_ms > NODE_BACKOFF_MS_MAX)
		n->backoff_ms = NODE_BACKOFF_MS_MAX;
	n->state = DTSS_NODE_RECOVERING;
	n->error = error;
	n->wake_ns = node_ns_after(now, n->backoff_ms);
}

static void recover_begin(struct dtss_node *n, struct dtss_time now, uint32_t quiet)
{
	int rc = recover_engine(n, now);

	if (rc < 0) {
		if (node_error_final(rc))
			recover_failed(n, rc);
		else
			recover_later(n, now, rc);
		return;
	}
	recover_running(n, quiet);
}

int node_lead(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LEAD };
	int rc;

	DTSS_ASSERT(n->sched == NULL && n->lead_serial == 0);
	op.u.lead.holder = n->cfg.holder;
	op.u.lead.ttl_ms = n->term_ms = node_renew_term_ms(n);
	op.u.lead.event_bytes = n->cfg.event_bytes;
	if (n->cluster != NULL) {
		op.seen_epoch = n->cluster->seen_epoch;
		op.seen_seq = n->cluster->seen_seq;
	}
	n->lead_sent_ns = now.mono_ns;
	rc = node_store_submit(n, &op, &n->lead_serial);
	if (rc < 0 && n->cluster != NULL)
		node_standby_led(n, now, rc);
	else if (rc < 0)
		recover_later(n, now, rc);
	return rc;
}

void node_led(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	DTSS_ASSERT(n->sched == NULL);
	n->lead_serial = 0;
	if (n->state == DTSS_NODE_FAILED)
		return;
	if (done->result < 0 && n->cluster != NULL && !node_error_final(done->result)) {
		node_standby_led(n, now, done->result);
	} else if (done->result == DTSS_E_NOT_LEADER) {
		n->state = DTSS_NODE_STANDBY;
		n->error = 0;
		n->wake_ns = node_ns_after(now, NODE_STANDBY_MS);
	} else if (done->result < 0 && node_error_final(done->result)) {
		recover_failed(n, done->result);
	} else if (done->result < 0) {
		recover_later(n, now, done->result);
	} else if (done->u.epoch == 0) {
		recover_failed(n, DTSS_E_CORRUPT); /* no store ever gave such an epoch */
	} else {
		n->epoch = done->u.epoch;
		node_renewed(n, n->lead_sent_ns);
		if (n->cluster != NULL)
			node_standby_led(n, now, 0);
		else if (now.mono_ns >= n->lead_until_ns)
			node_recover(n, now, DTSS_E_EPOCH); /* The term is already over, so another node may lead. */
		else
			recover_begin(n, now, 0); /* loaded after the epoch was taken: nobody else has written since */
	}
}

int node_wake(struct dtss_node *n, struct dtss_time now)
{
	if (now.mono_ns < n->wake_ns)
		return 0;
	n->wake_ns = DTSS_NEVER;
	if (n->leaving)
		return 0;
	DTSS_ASSERT(n->state == DTSS_NODE_STANDBY || n->state == DTSS_NODE_RECOVERING);
	if (n->sched != NULL) {
		DTSS_ASSERT(n->quiet);
		n->quiet = 0;
	} else if (n->cluster != NULL) {
		return 1; /* The standby goes on. */
	} else if (n->state == DTSS_NODE_STANDBY || n->epoch == 0) {
		(void)node_lead(n, now); /* the state says what came of it */
	} else {
		recover_begin(n, now, 0);
	}
	return 1;
}

/* Memory is ahead of the store, so the engine goes, and with it every response that rests on it. */
static void recover_discard(struct dtss_node *n, int error)
{
	node_engine_destroy(n);
	n->torn = 0;
	n->away_ms = 0;
	n->quiet = 0;
	n->commit_serial = 0;
	n->started_ns = DTSS_NEVER;
	node_answers_fail(n, recover_answer(error));
	node_replies_drop(n);
	if (n->cluster == NULL || error == DTSS_E_NOSPC)
		return;
	/* Clients should look for the next leader now, and not wait for a store that may be silent. */
	recover_answer_asked(n, recover_answer(error));
	node_dismiss_guests(n);
}

void node_fail(struct dtss_node *n, int error)
{
	recover_discard(n, error);
	recover_failed(n, error);
}

void node_recover(struct dtss_node *n, struct dtss_time now, int error)
{
	DTSS_ASSERT(error < 0);
	if (node_error_final(error)) {
		node_fail(n, error);
		return;
	}
	if (n->cluster != NULL && (n->sched != NULL || n->is_taking_over)) {
		if (error != DTSS_E_NOSPC)
			node_resign(n); /* A warm standby leads sooner than this node has loaded again. */
		node_standby_reset(n);
	}
	recover_discard(n, error);
	/* An abandoned commit may still arrive. Only a new epoch keeps it from overwriting later ones. */
	if (error == DTSS_E_EPOCH || error == DTSS_E_UNKNOWN)
		node_renew_forget(n);
	recover_later(n, now, error);
	if (error == DTSS_E_NOSPC && n->cluster == NULL)
		recover_begin(n, now, 1);
}

void node_settled(struct dtss_node *n)
{
	DTSS_ASSERT(n->sched != NULL && !n->quiet);
	n->state = DTSS_NODE_LEADING;
	n->error = 0;
	n->wake_ns = DTSS_NEVER;
}
