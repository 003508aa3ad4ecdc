/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "sim/sim.h"

/*
 * How an agent finds the leader of a cluster. While a heartbeat is unanswered, it asks every address that it knows whether
 * that scheduler leads. It knows the addresses from when it started, and those in the leader's member list.
 *
 *      SEEK (a timer) ──► QUESTION to each address ──► VERDICT: "I lead", "I do not lead, but X does", or a refusal
 */
#define SEEK_MS_MAX 1000
#define SEEK_PER_LEASE 8

/* A URL has the form http://s1-7, for address 7 of scheduler 1. */
struct sim_address shared_address(const char *url)
{
	struct sim_address a = { (uint32_t)(url[8] - '0'), (uint32_t)strtoul(url + 10, NULL, 10) };

	DTSS_ASSERT(a.scheduler < SIM_SCHEDULERS_MAX);
	return a;
}

void shared_agent_configure(struct sim *s, uint32_t worker)
{
	for (uint32_t i = 0; i < s->scheduler_count; i++)
		s->workers[worker].addresses[i] = s->schedulers[i].address;
}

static void agent_seek_later(struct sim *s, uint32_t worker)
{
	uint64_t ms = s->sched_cfg.lease_ms / SEEK_PER_LEASE;
	uint32_t place = SIM_PLACE_WORKERS + worker;

	s->workers[worker].seek_ns = s->true_ns + (ms < SEEK_MS_MAX ? ms + 1 : SEEK_MS_MAX) * SIM_MS;
	agenda_add(s, agenda_item(s, SIM_ITEM_SEEK, place, place), s->workers[worker].seek_ns);
}

int shared_agent_sends(struct sim *s, uint32_t worker)
{
	struct sim_worker *w = &s->workers[worker];

	if (!s->faults_on)
		shared_agent_configure(s, worker); /* The operator has updated the list at last. */
	if (w->unanswered == 1 || w->seek_ns < s->true_ns)
		agent_seek_later(s, worker);
	return w->addresses[w->scheduler] == s->schedulers[w->scheduler].address;
}

static int agent_is_rejected(const struct sim *s, uint32_t worker, uint32_t scheduler)
{
	return s->faults_on && s->true_ns < s->shared.firewall_ns && worker == s->shared.firewall_worker &&
	       scheduler == s->shared.firewall_scheduler;
}

static void agent_ask(struct sim *s, uint32_t worker, struct sim_address address)
{
	struct sim_question q = { .address = address, .incarnation = s->workers[worker].incarnation };
	uint32_t place = SIM_PLACE_WORKERS + worker;

	q.asked_ns = clock_now(s, place).mono_ns;
	q.asked_true_ns = s->true_ns;
	q.response = SIM_FIREWALL;
	if (agent_is_rejected(s, worker, address.scheduler))
		net_question(s, SIM_ITEM_VERDICT, place, place, &q);
	else
		net_question(s, SIM_ITEM_QUESTION, place, SIM_PLACE_SCHEDULERS + address.scheduler, &q);
}

static void agent_seek(struct sim *s, uint32_t worker)
{
	struct sim_worker *w = &s->workers[worker];
	const char *url;

	if (!w->agent || w->unanswered == 0 || w->seek_ns != s->true_ns)
		return;
	agent_seek_later(s, worker);
	if (w->paused_ns > s->true_ns)
		return;
	for (uint32_t i = 0; i < s->scheduler_count; i++)
		agent_ask(s, worker, (struct sim_address){ i, w->addresses[i] });
	for (size_t i = 0; (url = dtss_agent_member(w->agent, i)) != NULL; i++)
		if (shared_address(url).number != w->addresses[shared_address(url).scheduler])
			agent_ask(s, worker, shared_address(url));
}

/* Like dtssd, a standby names the leader that it read last, unless it has lost its store. */
static void agent_name_leader(struct sim *s, uint32_t scheduler, struct sim_question *q)
{
	const struct sim_scheduler *sc = &s->schedulers[scheduler];
	struct dtss_cluster cluster = { .size = sizeof cluster };

	if (s->shared.connections[scheduler].broken || dtss_node_cluster(sc->node, &cluster, NULL) != 0)
		return;
	for (size_t i = 0; i < cluster.member_count; i++)
		if (cluster.members[i].leader && strcmp(cluster.members[i].url, sc->url) != 0)
			snprintf(q->leader, sizeof q->leader, "%s", cluster.members[i].url);
}

/* A scheduler that is frozen is silent. One that has an engine may renew leases, so it does not deny. */
static void agent_question(struct sim *s, const struct sim_item *item)
{
	struct sim_question q = item->question;
	const struct sim_scheduler *sc = &s->schedulers[q.address.scheduler];
	int listens = sc->node && sc->address == q.address.number;

	if (listens && sc->paused_ns > s->true_ns)
		return;
	if (!listens) {
		q.response = SIM_REFUSES;
	} else if (dtss_node_sched(sc->node) != NULL) {
		q.response = SIM_LEADS;
	} else {
		q.response = SIM_STANDS_BY;
		agent_name_leader(s, q.address.scheduler, &q);
	}
	net_question(s, SIM_ITEM_VERDICT, item->to, item->from, &q);
}

/* The agent cannot tell a firewall from a refusal, but the checker knows that it proves nothing. */
static void agent_denied(struct sim *s, uint32_t worker, const struct sim_question *q)
{
	const struct dtss_time now = clock_now(s, SIM_PLACE_WORKERS + worker);
	struct dtss_agent *agent = s->workers[worker].agent;
	const int ignores_name = !s->shared.gentle && worker % 2 == 0; /* It calls dtss_agent_not_leader(). */
	const char *url;

	if (q->response == SIM_FIREWALL)
		SOMETIMES(s, SIM_PROBE_FIREWALL);
	else
		judge_denied(s, worker, q->address, q->asked_true_ns);
	for (size_t i = 0; (url = dtss_agent_member(agent, i)) != NULL; i++) {
		if (shared_address(url).scheduler != q->address.scheduler ||
		    shared_address(url).number != q->address.number)
			continue;
		if (q->response == SIM_STANDS_BY && !ignores_name)
			dtss_agent_standby(agent, now, url, q->leader[0] ? q->leader : NULL, q->asked_ns);
		else
			dtss_agent_not_leader(agent, now, url, q->asked_ns);
	}
}

static void agent_verdict(struct sim *s, uint32_t worker, const struct sim_question *q)
{
	struct sim_worker *w = &s->workers[worker];

	if (!w->agent || w->paused_ns > s->true_ns || w->incarnation != q->incarnation)
		return;
	if (q->response != SIM_LEADS) {
		agent_denied(s, worker, q);
	} else if (w->unanswered > 0 && q->asked_true_ns >= w->sent_true) {
		if (w->scheduler != q->address.scheduler)
			sim_say(s, SIM_PLACE_WORKERS + worker, "switches to s%u", (unsigned)q->address.scheduler);
		w->scheduler = q->address.scheduler;
		w->addresses[w->scheduler] = q->address.number;
		dtss_agent_again(w->agent, clock_now(s, SIM_PLACE_WORKERS + worker));
	}
	worker_wake(s, worker);
}

void shared_agent_item(struct sim *s, const struct sim_item *item)
{
	if (item->type == SIM_ITEM_SEEK)
		agent_seek(s, item->to - SIM_PLACE_WORKERS);
	else if (item->type == SIM_ITEM_QUESTION)
		agent_question(s, item);
	else
		agent_verdict(s, item->to - SIM_PLACE_WORKERS, &item->question);
}
