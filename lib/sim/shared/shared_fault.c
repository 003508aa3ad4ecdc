/* SPDX-License-Identifier: MIT */
#include "node/kernel/node.h"
#include "sim/sim.h"

/*
 * The faults of a whole cluster. A gentle run has only failovers, firewalls and store outages. Each of them strikes a cluster
 * that has recovered from the previous one, so the run can demand more: no task restarts except behind the firewall (S36), a
 * leader returns promptly (L3), and its clock is not the odd one out (P11).
 */
#define GENTLE_SHARE 6
#define GENTLE_ORPHAN_MS 90000   /* longer than an outage and the recovery from it */
#define GENTLE_START_MS 10000    /* By then every agent has acknowledged every member. */
#define GENTLE_QUIET_MS 12000    /* Every agent has heard from the new leader after this time. */
#define GENTLE_HANDOVER_MS 1000  /* from a shutdown to the next leader */
#define GENTLE_FAILOVER_MS 2000  /* from the end of the term to the next leader */
#define GENTLE_RECONNECT_MS 7000 /* Added after an outage, for the node's backoff. */
#define SHARED_RESIGN_MS 5000    /* from a resignation to the next leader, even with wild clocks */
#define SHARED_DOWN_MS 30000
#define SHARED_ORPHAN_MS 36000 /* longer than the default lease */

static void shared_draw_gentle(struct sim *s)
{
	struct sim_faults *f = &s->faults;

	s->shared.gentle = 1;
	s->shared.quiet_ns = s->begin_ns + GENTLE_START_MS * SIM_MS;
	s->wild = s->permanent = 0;
	for (uint32_t i = 0; i < DTSS_SIM_FAULTS; i++)
		f->rate[i] = i == DTSS_SIM_FAULT_OUTAGE || i == DTSS_SIM_FAULT_FAILOVER ? 1000 : 0;
	s->sched_cfg.lease_ms = DTSS_LEASE_MS_DEFAULT;
	s->sched_cfg.suspicious_ms = s->sched_cfg.offline_ms = s->sched_cfg.start_confirm_ms = 0;
	s->sched_cfg.orphan_ms = GENTLE_ORPHAN_MS;
}

void shared_draw(struct sim *s)
{
	static const uint64_t leads_ms[] = { DTSS_LEAD_MS_DEFAULT, DTSS_LEAD_MS_DEFAULT, 2000, 1000 };
	static const uint64_t orphans_ms[] = { SIM_ORPHAN_MS, SHARED_ORPHAN_MS, SHARED_ORPHAN_MS, 0 };
	struct sim_shared *sh = &s->shared;

	sh->on = 1;
	s->sched_cfg.seed += s->sched_cfg.seed == 0; /* Without a seed, the names of the nodes are random. */
	sh->lead_ms = leads_ms[sim_choose(s, sizeof leads_ms / sizeof *leads_ms)];
	draw_rates(s, SIM_FAULTS_SHARED, SIM_FAULTS_SHARED_END);
	if (!s->cfg.sched) {
		s->sched_cfg.orphan_ms = orphans_ms[sim_choose(s, sizeof orphans_ms / sizeof *orphans_ms)];
		if (sim_choose(s, GENTLE_SHARE) == GENTLE_SHARE - 1)
			shared_draw_gentle(s);
	}
	if (s->faults.rate[DTSS_SIM_FAULT_LOAD_SLOW] && !(s->cfg.faults_off >> DTSS_SIM_FAULT_LOAD_SLOW & 1))
		sh->load_ms = sim_choose(s, 2 * sh->lead_ms);
}

int shared_leader(const struct sim *s)
{
	for (uint32_t i = 0; i < s->scheduler_count; i++)
		if (scheduler_leads(s, i) && s->shared.connections[i].epoch == s->disk.epoch &&
		    s->schedulers[i].paused_ns <= s->true_ns && !s->schedulers[i].leaves_ns)
			return (int)i;
	return -1;
}

int shared_is_handing_over(const struct sim *s)
{
	for (uint32_t i = 0; i < s->scheduler_count; i++) {
		const struct dtss_node *node = s->schedulers[i].node;
		const uint64_t resigned_ns = node ? node->cluster->skew.resigned_ns : 0;

		if (resigned_ns &&
		    clock_now(s, SIM_PLACE_SCHEDULERS + i).mono_ns - resigned_ns < SHARED_RESIGN_MS * SIM_MS)
			return 1;
	}
	return 0;
}

static int shared_is_whole(const struct sim *s)
{
	for (uint32_t i = 0; i < s->scheduler_count; i++)
		if (s->schedulers[i].state != DTSS_NODE_STANDBY && shared_leader(s) != (int)i)
			return 0;
	if (shared_leader(s) < 0 || s->schedulers[shared_leader(s)].node->cluster->skew.wrong)
		return 0; /* A leader with a wrong clock is about to resign. */
	return s->true_ns >= s->shared.quiet_ns;
}

/* In a gentle run a leader must exist at leader_ns. The fault is over at until_ns. */
static void shared_expect(struct sim *s, uint64_t leader_ns, uint64_t until_ns)
{
	if (!s->shared.gentle)
		return;
	agenda_add(s, agenda_item(s, SIM_ITEM_LEADER, SIM_PLACE_STORE, SIM_PLACE_STORE), leader_ns);
	s->shared.quiet_ns = (leader_ns > until_ns ? leader_ns : until_ns) + GENTLE_QUIET_MS * SIM_MS;
}

/* Most tasks are short. Half of the running ones are made to outlast the fault, so that it can do them harm. */
static void shared_prolong(struct sim *s, uint64_t ns)
{
	for (uint32_t i = 0; i < s->worker_count; i++)
		for (uint32_t n = 0; n < SIM_PROCS_MAX; n++) {
			struct sim_proc *p = &s->workers[i].procs[n];

			if (!p->end_ns || p->end_ns >= s->true_ns + ns || p->term_ns || !sim_choose(s, 2))
				continue;
			p->end_ns += ns;
			if (s->true_ns + s->longest_job_ns < p->end_ns) /* On a paused worker, end_ns can be past. */
				s->longest_job_ns = p->end_ns - s->true_ns;
		}
}

static void shared_outage(struct sim *s, uint64_t until_ns)
{
	struct sim_shared *sh = &s->shared;

	if (sh->down_ns > s->true_ns)
		return;
	sim_say(s, SIM_PLACE_STORE, "is down for %llu ms", (unsigned long long)((until_ns - s->true_ns) / SIM_MS));
	if (until_ns - s->true_ns > s->sched_cfg.lease_ms * SIM_MS)
		SOMETIMES(s, SIM_PROBE_OUTAGE_LONG);
	shared_prolong(s, until_ns - s->true_ns);
	sh->down_ns = until_ns;
	sh->outages++;
	shared_expect(s, until_ns + (sh->lead_ms + GENTLE_RECONNECT_MS) * SIM_MS, until_ns);
}

static void shared_cut(struct sim *s, uint32_t place, uint64_t until_ns)
{
	uint64_t ways = 1 + sim_choose(s, 3);
	uint32_t first = sim_choose(s, 2) ? 0 : SIM_PLACE_STORE;

	sim_say(s, place, "is cut off from %s", first ? "the store" : "everything");
	for (uint32_t i = first; i < SIM_PLACES; i++) {
		if (ways & 1)
			fault_cut_one(s, place, i, until_ns);
		if (ways & 2)
			fault_cut_one(s, i, place, until_ns);
	}
}

/* Only in a gentle run: if the standbys lose the store meanwhile, no agent can tell a firewall from a dead leader. */
static void shared_firewall(struct sim *s, uint32_t leader, uint64_t for_ns)
{
	struct sim_shared *sh = &s->shared;
	uint32_t place;

	sh->firewall_worker = (uint32_t)sim_choose(s, s->worker_count);
	sh->firewall_scheduler = leader;
	sh->firewall_ns = s->true_ns + s->sched_cfg.lease_ms * SIM_MS + for_ns;
	place = SIM_PLACE_WORKERS + sh->firewall_worker;
	sim_say(s, place, "a firewall rejects its connections to s%u", (unsigned)leader);
	fault_cut_one(s, place, SIM_PLACE_SCHEDULERS + leader, sh->firewall_ns);
	fault_cut_one(s, SIM_PLACE_SCHEDULERS + leader, place, sh->firewall_ns);
	shared_expect(s, s->true_ns, sh->firewall_ns);
}

void shared_failover(struct sim *s)
{
	uint64_t for_ns = (1000 + sim_choose(s, SHARED_DOWN_MS)) * SIM_MS;
	uint64_t within_ms = s->shared.lead_ms + GENTLE_FAILOVER_MS;
	int leader = shared_leader(s);

	if (leader < 0 || !s->faults_on)
		return;
	shared_prolong(s, (s->shared.lead_ms + s->sched_cfg.lease_ms) * SIM_MS);
	switch (sim_choose(s, s->shared.gentle ? 5 : 4)) {
	case 0:
		scheduler_crash(s, (uint32_t)leader, for_ns);
		break;
	case 1:
		scheduler_pause(s, (uint32_t)leader, for_ns);
		break;
	case 2:
		shared_cut(s, SIM_PLACE_SCHEDULERS + (uint32_t)leader, s->true_ns + for_ns);
		within_ms += s->shared.lead_ms; /* It may take a new epoch just as the link returns. */
		break;
	case 4:
		shared_firewall(s, (uint32_t)leader, for_ns);
		return;
	default:
		SOMETIMES(s, SIM_PROBE_HANDOVER);
		scheduler_close(s, (uint32_t)leader, for_ns);
		within_ms = GENTLE_HANDOVER_MS;
	}
	shared_expect(s, s->true_ns + within_ms * SIM_MS, s->true_ns + for_ns);
}

/* A member leaves for good, and one at an address that nobody knows joins. Often the leader fails just afterwards. */
static void shared_replace(struct sim *s)
{
	uint32_t index = (uint32_t)sim_choose(s, s->scheduler_count);
	uint64_t for_ns = 1 + sim_choose(s, sim_choose(s, 2) ? 1000 : SHARED_DOWN_MS) * SIM_MS;

	if (!(s->cfg.faults_off >> DTSS_SIM_FAULT_FAILOVER & 1) && sim_choose(s, 2))
		agenda_add(s, agenda_item(s, SIM_ITEM_FAILOVER, SIM_PLACE_STORE, SIM_PLACE_STORE),
			   s->true_ns + for_ns + sim_choose(s, 2000) * SIM_MS);
	s->schedulers[index].moves = 1;
	if (sim_choose(s, 2))
		scheduler_crash(s, index, for_ns);
	else
		scheduler_close(s, index, for_ns);
}

/*
 * S60: attempts that the replica lacks should still be running when it has a leader. Sometimes a worker is cut off too, and that
 * leader fails just after it has marked the worker offline.
 */
static void shared_lose_primary(struct sim *s)
{
	const enum shared_promotion before = s->shared.promotion;
	const uint64_t lease_ns = (s->sched_cfg.lease_ms + (draw_extends_leases(s) ? SIM_AWAY_MS : 0)) * SIM_MS;
	uint64_t leader_ns;

	shared_promote(s);
	if (s->shared.promotion == before)
		return;
	leader_ns = s->shared.down_ns + s->shared.lead_ms * SIM_MS;
	shared_prolong(s, leader_ns - s->true_ns + lease_ns);
	if (s->cfg.faults_off >> DTSS_SIM_FAULT_FAILOVER & 1 || !sim_choose(s, 2))
		return;
	shared_cut(s, SIM_PLACE_WORKERS + (uint32_t)sim_choose(s, s->worker_count), leader_ns + lease_ns);
	agenda_add(s, agenda_item(s, SIM_ITEM_FAILOVER, SIM_PLACE_STORE, SIM_PLACE_STORE),
		   leader_ns + s->judge.cfg.offline_ms * SIM_MS);
}

void shared_fault(struct sim *s, uint32_t class, uint64_t until_ns)
{
	if (s->shared.gentle && !shared_is_whole(s))
		return;
	if (class == DTSS_SIM_FAULT_OUTAGE)
		shared_outage(s, until_ns);
	else if (class == DTSS_SIM_FAULT_FAILOVER)
		shared_failover(s);
	else if (class == DTSS_SIM_FAULT_REPLACE)
		shared_replace(s);
	else
		shared_lose_primary(s);
}
