/* SPDX-License-Identifier: MIT */
#include "node/kernel/node.h"
#include "sim/checker/judge_impl.h"

/* The checks that only a cluster on a shared store has: S7 for output, S20 for standbys, P11 for clocks, and S36. */

void judge_appended(struct sim *s, uint32_t scheduler, uint64_t epoch)
{
	if (epoch != s->disk.epoch)
		sim_violate(s, "S7", "a former leader wrote output, a result or a step", scheduler, epoch);
}

/* A node ignores the response to an operation that it has abandoned. */
void judge_witnessed(struct sim *s, uint32_t scheduler, uint64_t token, const struct dtss_batch *b)
{
	const struct dtss_node *node = s->schedulers[scheduler].node;
	struct shared_connection *c = &s->shared.connections[scheduler];

	if (!node || (token != node->commit_serial && token != node->cluster->standby.serial))
		return;
	if ((s->shared.promotion != SHARED_FORKED || b->epoch < s->shared.fork.fork_epoch) &&
	    c->witnessed_seq < b->last_seq)
		c->witnessed_seq = b->last_seq;
}

/* S29: leases and silences count from the end of a takeover, although its event has the time of the beginning. */
void judge_takeover(struct sim *s, uint32_t scheduler)
{
	const struct dtss_node *node = s->schedulers[scheduler].node;
	const uint64_t began_ns = s->judge.takeover_ns[scheduler];

	s->judge.takeover_ns[scheduler] = node && node->is_taking_over ? node->takeover.mono_ns : 0;
	if (!began_ns || s->judge.takeover_ns[scheduler])
		return;
	if (node && node->sched && node->takeover.mono_ns == began_ns) {
		SOMETIMES(s, SIM_PROBE_TAKEOVER_SLICED);
		s->judge.took[scheduler] = (struct judge_stood){ node->awake_ns - began_ns, node->awake_ns };
	} else {
		SOMETIMES(s, SIM_PROBE_TAKEOVER_ABANDONED);
	}
}

/* The leader is at rest. A standby's engine is not public, so this reads it from the node. */
void judge_standbys(struct sim *s, const struct dtss_sched *leader)
{
	for (uint32_t i = 0; i < s->scheduler_count; i++) {
		const struct dtss_node *node = s->schedulers[i].node;
		uint64_t *compared_seq = &s->judge.standby_seq[i];

		if (!node || node->is_taking_over || !node->cluster->standby.loaded ||
		    *compared_seq == s->judge.last_seq || s->shared.connections[i].witnessed_seq != s->judge.last_seq)
			continue;
		*compared_seq = s->judge.last_seq;
		SOMETIMES(s, SIM_PROBE_STANDBY_COMPARED);
		if (dtss_sched_digest(node->cluster->standby.sched) != dtss_sched_digest(leader))
			sim_violate(s, "S20", "the states of the leader and a standby differ", s->judge.last_seq, i);
	}
}

/* An agent that states no release gets no grace period, so an outage does stop its tasks. So does a firewall. */
void judge_restarted(struct sim *s, uint32_t worker, uint64_t task)
{
	if (s->shared.firewall_ns && worker == s->shared.firewall_worker &&
	    s->true_ns < s->shared.firewall_ns + s->sched_cfg.lease_ms * NS_PER_MS)
		return;
	if (s->shared.gentle && !(s->shared.outages && worker_release(s, worker) == 0))
		sim_violate(s, "S36", "a failover or a store outage stopped a healthy task", task, worker);
}

static uint64_t cluster_skew_s(const struct sim *s, uint32_t a, uint32_t b)
{
	const int64_t ns = s->clocks[SIM_PLACE_SCHEDULERS + a % 3].wall_offset_ns -
			   s->clocks[SIM_PLACE_SCHEDULERS + b % 3].wall_offset_ns;

	return (uint64_t)(ns < 0 ? -ns : ns) / SIM_S;
}

/* The members measure clocks only to the second, so differences near the limit are not judged. */
void judge_leader_clock(struct sim *s, uint32_t leader)
{
	for (uint32_t i = 0; s->scheduler_count == 3 && i < 3; i++) {
		if (cluster_skew_s(s, i + 1, i + 2) > DTSS_CLOCK_SKEW_S_MAX - 2 ||
		    cluster_skew_s(s, i, i + 1) < DTSS_CLOCK_SKEW_S_MAX + 2 ||
		    cluster_skew_s(s, i, i + 2) < DTSS_CLOCK_SKEW_S_MAX + 2)
			continue;
		SOMETIMES(s, SIM_PROBE_CLOCK_OUTVOTED);
		if (i == leader)
			sim_violate(s, "P11", "a scheduler with a wrong clock leads although another can", leader,
				    cluster_skew_s(s, i, i + 1));
	}
}

static uint64_t *cluster_denial(struct judge_absent *a, struct sim_address address)
{
	return &a->denials_ns[address.scheduler][address.number % JUDGE_ADDRESSES_MAX];
}

/* X6: denials renew a lease from the oldest one of a complete round, and only within the grace period. */
void judge_denied(struct sim *s, uint32_t worker, struct sim_address address, uint64_t asked_ns)
{
	struct sim_worker *w = &s->workers[worker];
	struct judge_absent *a = &w->absent;
	uint64_t from_ns = a->grace_ns;
	const char *url;

	if (*cluster_denial(a, address) < asked_ns)
		*cluster_denial(a, address) = asked_ns;
	for (size_t i = 0; (url = dtss_agent_member(w->agent, i)) != NULL; i++)
		if (from_ns > *cluster_denial(a, shared_address(url)))
			from_ns = *cluster_denial(a, shared_address(url));
	if (a->denied_ns < from_ns)
		a->denied_ns = from_ns;
}
