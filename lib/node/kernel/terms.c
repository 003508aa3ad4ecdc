/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/text.h"
#include "codec/wire.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * The stored values:
 *
 *      TERMS_LONGEST   u64: the longest lease that a leader of this store has been ready to grant
 *      TERMS_STOPS     u64 lease_ms of the leader | for each attempt with a stop deadline: u64 task, u64 fence, u64 wait_ms
 */
#define TERMS_LONGEST "longest_lease_ms"
#define TERMS_STOPS "stop_deadlines"

#define TERMS_OWN_AGENT_MS 5000 /* A grant costs a commit, which shorter attempts are spared. */

int dtss_node_extend_leases(struct dtss_node *node, uint64_t long_job_ms, uint64_t away_ms)
{
	DTSS_ASSERT(node != NULL);
	if (long_job_ms > DTSS_DURATION_MS_MAX || away_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	node->terms.long_job_ms = long_job_ms;
	node->terms.away_ms = away_ms;
	return 0;
}

/* ---- extended leases ---- */

/* A worker uses nine tenths of a lease, so this gives it away_ms more than an ordinary one. Returns 0 if none is granted. */
static uint64_t terms_lease_ms(const struct dtss_node *n)
{
	const uint64_t away_ms = n->terms.away_ms;

	return away_ms ? node_earlier(away_ms + away_ms / 9 + config_lease_ms(&n->sched_cfg), DTSS_DURATION_MS_MAX) : 0;
}

static uint64_t terms_stored_longest_ms(const struct dtss_node *n)
{
	const void *data;
	size_t len;

	return value_get(n->sched, TERMS_LONGEST, &data, &len) == 0 && len == sizeof(uint64_t) ? wire_load64(data) : 0;
}

uint64_t node_terms_longest_lease_ms(const struct dtss_node *n)
{
	const uint64_t stored_ms = terms_stored_longest_ms(n);
	const uint64_t own_ms = n->terms.long_job_ms && n->terms.away_ms ? terms_lease_ms(n) :
									   config_lease_ms(&n->sched_cfg);

	return stored_ms > own_ms ? stored_ms : own_ms;
}

static int terms_may_grant(struct dtss_node *n)
{
	return n->terms.away_ms != 0 && n->state == DTSS_NODE_LEADING && !n->quiet && !n->leaving;
}

/* Returns 1 if the node may grant now. It first records the length, so that a restore of a later backup allows for it. */
static int terms_prepare_grant(struct dtss_node *n, struct dtss_time now)
{
	uint8_t bytes[sizeof(uint64_t)];

	if (!terms_may_grant(n))
		return 0;
	(void)wire_add64(bytes, terms_lease_ms(n));
	return terms_stored_longest_ms(n) >= terms_lease_ms(n) ||
	       node_engine_put(n, now, TERMS_LONGEST, bytes, sizeof bytes) == 0;
}

/*
 * Returns 1 if the attempt is to get an extended lease now. A grant to the node's own agent is not recorded for a restore, which
 * would then wait that long for every missing worker. No network separates that agent from a restored node on its machine.
 */
static int terms_decide_extension(struct dtss_node *n, struct dtss_time now, const char *worker,
				  const struct lease_view *view)
{
	const int is_long = n->terms.long_job_ms != 0 && view->age_ms >= n->terms.long_job_ms;
	const int is_own_agent = n->cluster == NULL && strcmp(worker, n->cfg.own_agent) == 0;

	if (!view->is_running || view->terms.lease_ms >= terms_lease_ms(n))
		return 0;
	if (is_long || view->has_no_requeue)
		return terms_prepare_grant(n, now);
	return is_own_agent && view->age_ms >= TERMS_OWN_AGENT_MS && terms_may_grant(n);
}

/* An attempt that has not started, or has ended, needs no terms. */
static int terms_apply_to(const struct dtss_held *held)
{
	return held->state == DTSS_ATTEMPT_RUNNING || held->state == DTSS_ATTEMPT_STOPPING;
}

size_t node_terms_room(const struct dtss_heartbeat *hb)
{
	size_t count = 0;

	for (size_t i = 0; i < hb->held_count; i++)
		count += (size_t)terms_apply_to(&hb->held[i]);
	return count > 0 && text_listed(hb->tags, hb->tag_count, DTSS_TAG_RELEASE "7") ? count : 0;
}

/* A response does not wait for a full disk, so it then has only terms that are durable. */
static void terms_add(const struct dtss_node *n, struct node_reply *reply, const struct lease_view *view)
{
	const int is_durable = view->terms_seq <= n->stored;

	if ((!view->terms.lease_ms && !view->terms.timeout_ms) || (!is_durable && n->state != DTSS_NODE_LEADING))
		return;
	reply->message.u.answer.release =
		DTSS_RELEASE; /* Terms count only with it, whatever other tags the worker has. */
	reply->terms[reply->message.u.answer.term_count++] = view->terms;
	if (!is_durable && reply->seq < view->terms_seq)
		reply->seq = view->terms_seq;
}

/* ---- stop deadlines ---- */

/*
 * A tenth is for clocks. A worker that has not acknowledged this leader may count with the longer lease of an earlier one, so
 * its deadline counts only from its next heartbeat.
 */
static void terms_note_stop(struct dtss_node *n, struct dtss_time now, const struct dtss_message *m, dtss_task_id id)
{
	const uint64_t stop_ms = DTSS_MESSAGE_STOP_MS(m);

	if (stop_ms == 0 || m->u.heartbeat.heartbeat.epoch != n->epoch)
		return;
	if (node_engine_stop_by(n, now, id, stop_ms + stop_ms / 10 + config_lease_ms(&n->sched_cfg)) == 0)
		n->terms.has_new_stops = 1;
}

void node_terms_flush(struct dtss_node *n, struct dtss_time now)
{
	struct wire_out size = { NULL, 0, sizeof(uint64_t) }, out = { 0 };

	if (!n->terms.has_new_stops || n->sched == NULL || n->quiet)
		return;
	lease_put_stops(n->sched, now, &size);
	out.buf = n->mem.alloc(n->mem.ctx, size.len);
	if (out.buf == NULL)
		return;
	out.cap = size.len;
	wire_put64(&out, config_lease_ms(&n->sched_cfg));
	lease_put_stops(n->sched, now, &out);
	n->terms.has_new_stops = node_engine_put(n, now, TERMS_STOPS, out.buf, out.len) == DTSS_E_NOMEM;
	n->mem.release(n->mem.ctx, out.buf, out.cap);
}

/* The waits start anew, because no clock tells how long ago they were stored. They hold only for the same lease_ms. */
int node_terms_lead(struct dtss_node *n, struct dtss_time now)
{
	const void *data;
	struct wire_in in;
	size_t len;

	n->terms.has_new_stops = 0;
	if (value_get(n->sched, TERMS_STOPS, &data, &len) != 0)
		return 0;
	in = wire_part(data, len);
	if (wire_get64(&in) != config_lease_ms(&n->sched_cfg))
		return node_engine_attach(n, now, TERMS_STOPS, NULL, 0);
	while (in.left > 0 && !in.failed) {
		const dtss_task_id id = { wire_get64(&in) };
		const uint64_t fence = wire_get64(&in), wait_ms = wire_get64(&in);

		if (!in.failed && dtss_sched_fence_live(n->sched, id, fence))
			(void)node_engine_stop_by(n, now, id, wait_ms); /* Without it, the leader waits longer. */
	}
	return 0;
}

/* ---- a heartbeat ---- */

void node_terms_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_message *m,
			  struct node_reply *reply)
{
	const struct dtss_heartbeat *hb = &m->u.heartbeat.heartbeat;
	const int takes_extension = !(hb->flags & DTSS_HEARTBEAT_NO_EXTENSION);
	struct lease_view view;

	if (n->terms.long_job_ms != 0)
		(void)terms_prepare_grant(n, now);
	for (size_t i = 0; reply->term_cap > 0 && i < hb->held_count; i++) {
		const struct dtss_held *held = &hb->held[i];

		if (!terms_apply_to(held) || !lease_get(n->sched, now, hb, held, &view))
			continue;
		terms_note_stop(n, now, m, held->task);
		if (takes_extension && terms_decide_extension(n, now, hb->name, &view) &&
		    node_engine_extend(n, now, held->task, terms_lease_ms(n)) == 0)
			(void)lease_get(n->sched, now, hb, held, &view);
		terms_add(n, reply, &view);
	}
}
